/**
 * The DynamoDB store and a helper that creates its table.
 *
 * @module mayfly-idempotency/dynamodb
 */
export {
  createIdempotencyTable,
  type CreateTableOptions,
  type CreateTableOutcome,
} from './create-table.js';
export { DynamoDBStore } from './dynamodb-store.js';
export {
  type AttributeNames,
  type DynamoDBClientLike,
  type DynamoDBStoreOptions,
  type SortKey,
  type TableLayoutOptions,
} from './options.js';
