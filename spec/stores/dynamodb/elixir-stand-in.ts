/*
 * Reads and writes the same items as `Mayfly.Idempotency.run/3` in mayfly_aws 0.2.0:
 * https://github.com/bmalum/mayfly_aws/blob/ca408babb37c589d2ad93189c02a8ea4848b4d03/lib/mayfly/idempotency.ex
 */
import { hash, randomUUID } from 'node:crypto';
import {
  ConditionalCheckFailedException,
  DeleteItemCommand,
  PutItemCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { marshall } from '@aws-sdk/util-dynamodb';
import type { TableFixture } from './table-fixture.js';

/** Elixir's tuples, with strings for its atoms. */
export type Returned = readonly ['ok' | 'error', unknown];
export type ElixirOutcome = Returned | readonly ['ok', unknown, 'replayed'];

export interface ElixirOptions {
  /** In whole seconds. A negative value writes a record that has already expired. */
  readonly ttl?: number;
  /** In whole seconds. A negative value writes a claim that has already expired. */
  readonly inProgressTtl?: number;
}

/** The ID without `key:` or `key_fun:`. List the event's properties in alphabetical order. */
export function computeDefaultIdInElixir(event: object): string {
  return hash('sha256', JSON.stringify(event));
}

export async function runInElixir(
  fixture: TableFixture,
  id: string,
  work: () => Promise<Returned>,
  { ttl = 3600, inProgressTtl = 60 }: ElixirOptions = {},
): Promise<ElixirOutcome> {
  const { client } = fixture.running;
  const now = Math.floor(Date.now() / 1000);
  const token = randomUUID();
  const times = { expires_at: now + ttl, in_progress_until: now + inProgressTtl };

  const claim = new PutItemCommand({
    TableName: fixture.table,
    Item: marshall({ id, status: 'INPROGRESS', token, request_id: null, ...times }),
    ConditionExpression: [
      'attribute_not_exists(id)',
      ':now > expires_at',
      '(:now > in_progress_until AND #status = :running)',
    ].join(' OR '),
    ExpressionAttributeNames: { '#status': 'status' },
    ExpressionAttributeValues: marshall({ ':now': now, ':running': 'INPROGRESS' }),
  });
  if (!(await didApply(client.send(claim)))) return readOutcome(await fixture.getItem({ id }));

  const [tag, value] = await work();
  const ownItem = {
    TableName: fixture.table,
    Key: marshall({ id }),
    ConditionExpression: '#token = :mine',
  };
  if (tag === 'ok') {
    // Unlike this library, Elixir leaves `in_progress_until` in a completed item.
    const complete = new UpdateItemCommand({
      ...ownItem,
      UpdateExpression: 'SET #status = :completed, #result = :json',
      ExpressionAttributeNames: { '#token': 'token', '#status': 'status', '#result': 'result' },
      ExpressionAttributeValues: marshall({
        ':mine': token,
        ':completed': 'COMPLETED',
        ':json': JSON.stringify(value),
      }),
    });
    await didApply(client.send(complete));
  } else {
    const release = new DeleteItemCommand({
      ...ownItem,
      ExpressionAttributeNames: { '#token': 'token' },
      ExpressionAttributeValues: marshall({ ':mine': token }),
    });
    await didApply(client.send(release));
  }
  // The caller gets its own outcome even if another call has taken over.
  return [tag, value];
}

/** Throws if the result is not JSON, because Elixir ignores the `encoding` attribute. */
function readOutcome({ status, result }: Record<string, unknown> = {}): ElixirOutcome {
  if (status !== 'COMPLETED' || result === undefined) return ['error', 'in_progress'];
  const json = Buffer.from(result as string | Uint8Array).toString();
  return ['ok', JSON.parse(json, assertWellFormed), 'replayed'];
}

/** Elixir's JSON decoder is stricter than JavaScript's. */
function assertWellFormed(_name: string, value: unknown): unknown {
  if (typeof value === 'string' && !value.isWellFormed()) throw new SyntaxError('Lone surrogate');
  return value;
}

async function didApply(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (error instanceof ConditionalCheckFailedException) return false;
    throw error;
  }
}
