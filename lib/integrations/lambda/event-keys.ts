import { IdempotencyKeyError } from '../../core/errors.js';
import { escapePlaceholders } from '../../core/keys/key-validation.js';

// The parameter types list only the fields that are read, so `@types/aws-lambda` is not required.

/** A Lambda event with a `Records` array. */
export interface EventWithRecords<R> {
  readonly Records: readonly R[];
}

/**
 * Uses the ID of an SQS message as the idempotency key.
 *
 * The ID is stable across redeliveries. It changes if the producer sends the message again or you
 * redrive it from a dead-letter queue, so prefer `jsonBody` if the body has a business identifier.
 *
 * @see
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-queue-message-identifiers.html
 * @see
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-configure-dead-letter-queue-redrive.html
 * @example
 * `@Idempotent({ key: sqsMessageId, ttl: 14 * 24 * 3600 }) async ship(record: SQSRecord) { … }`
 */
export function sqsMessageId(record: { readonly messageId: string }): string {
  return record.messageId;
}

/** The fields of an SNS record that {@link snsMessageId} reads. */
export interface SnsRecord {
  readonly Sns: { readonly MessageId: string };
}

/**
 * Uses the ID of an SNS message as the idempotency key. Accepts a record or the whole event.
 *
 * @throws IdempotencyKeyError if the event does not have exactly one record.
 * @see https://docs.aws.amazon.com/sns/latest/dg/sns-message-and-json-formats.html
 * @example
 * `@Idempotent({ key: snsMessageId }) async handle(event: SNSEvent, context: Context) { … }`
 */
export function snsMessageId(event: SnsRecord | EventWithRecords<SnsRecord>): string {
  return getSingleRecord(event).Sns.MessageId;
}

/**
 * Uses the ID of an EventBridge event as the idempotency key. Each run of a scheduled rule has a
 * different ID.
 *
 * @see https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-events-structure.html
 * @example
 * `@Idempotent({ key: eventBridgeId }) async handle(event: EventBridgeEvent<'Paid', Order>) { … }`
 */
export function eventBridgeId(event: { readonly id: string }): string {
  return event.id;
}

/**
 * Uses the stream, shard and sequence number of a Kinesis record as the idempotency key. If the
 * producer sends the same data twice, Kinesis assigns two sequence numbers, so the method runs
 * twice.
 *
 * @see https://docs.aws.amazon.com/streams/latest/dev/kinesis-record-processor-duplicates.html
 * @example
 * `@Idempotent({ key: kinesisSequence }) async place(record: KinesisStreamRecord) { … }`
 */
export function kinesisSequence(record: {
  /** The shard ID and sequence number, such as `shardId-000000000003:4966…`. */
  readonly eventID: string;
  readonly eventSourceARN: string;
}): readonly string[] {
  return [escapePlaceholders(record.eventSourceARN), record.eventID];
}

/**
 * Uses the ID of a DynamoDB Streams record as the idempotency key. Each change to an item has a
 * different ID.
 *
 * @see https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_streams_Record.html
 * @example
 * `@Idempotent({ key: dynamodbStreamEventId }) async index(record: DynamoDBRecord) { … }`
 */
export function dynamodbStreamEventId(record: {
  readonly eventID?: string | undefined;
  readonly dynamodb?: object | undefined;
}): string | undefined {
  return record.eventID;
}

/** The fields of an S3 record that {@link s3Object} reads. */
export interface S3Record {
  readonly eventName: string;
  readonly responseElements?:
    { readonly 'x-amz-request-id'?: string | undefined } | null | undefined;
  readonly s3: {
    readonly bucket: { readonly name: string };
    readonly object: {
      readonly key: string;
      readonly versionId?: string | null | undefined;
      readonly sequencer?: string | undefined;
    };
  };
}

/**
 * Builds the idempotency key of an S3 notification. A duplicate notification gets the same
 * idempotency key, and a new upload of the same object gets a different one.
 *
 * It combines the event name, bucket, object key, version and `sequencer` (the value that S3 uses
 * to order changes to one object). If the event has no `sequencer`, the S3 request ID is used.
 *
 * Accepts the whole event or one entry of its `Records`. For S3 events that arrive through
 * EventBridge, use {@link eventBridgeId}.
 *
 * @throws IdempotencyKeyError if the event does not have exactly one record.
 * @see https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html
 * @see https://repost.aws/knowledge-center/s3-duplicate-sqs-messages
 * @example
 * `@Idempotent({ key: s3Object }) async importFile(record: S3EventRecord) { … }`
 */
export function s3Object(
  event: S3Record | EventWithRecords<S3Record>,
): readonly (string | undefined)[] {
  const { eventName, responseElements, s3 } = getSingleRecord(event);
  const { key, versionId, sequencer } = s3.object;
  return [
    eventName,
    escapePlaceholders(`${s3.bucket.name}/${key}`),
    versionId ? escapePlaceholders(versionId) : 'unversioned',
    sequencer ?? responseElements?.['x-amz-request-id'],
  ];
}

function getSingleRecord<R extends object>(event: R | EventWithRecords<R>): R {
  if (!('Records' in event)) return event;
  const [record] = event.Records;
  if (record !== undefined && event.Records.length === 1) return record;
  throw new IdempotencyKeyError(
    `The event has ${String(event.Records.length)} records, but a key identifies only one. Decorate a method that handles a single record.`,
  );
}
