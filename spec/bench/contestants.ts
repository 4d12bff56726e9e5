/* The implementations under comparison. Each one makes a handler idempotent. */
import { randomUUID } from 'node:crypto';
import {
  ConditionalCheckFailedException,
  PutItemCommand,
  UpdateItemCommand,
  type PutItemCommandInput,
  type UpdateItemCommandInput,
} from '@aws-sdk/client-dynamodb';
import type { IdempotencyStore } from '../../lib/index.js';
import { mayfly, powertools, steadykey, type Pool } from './packages.js';
import { recordRequests } from './recording.js';
import type { Table } from './servers.js';
import { createOrder, placeOrder, type Handler, type Order } from './workload.js';

/** Both libraries get a Lambda context, because Powertools logs a warning per call without one. */
const context = { getRemainingTimeInMillis: () => 30_000 };

/** The default timeout of our stores. */
const TIMEOUT_MS = 5000;

export function withMayfly(store: IdempotencyStore, handler = placeOrder): Handler {
  class Orders {
    @mayfly.Idempotent({ key: (order: Order) => order.orderId, namespace: 'orders', store })
    place(order: Order, _context: typeof context): Promise<unknown> {
      return handler(order);
    }
  }
  const orders = new Orders();
  return (order) => orders.place(order, context);
}

/** Protects a handler outside Lambda, where there is no deadline and leases are renewed. */
export function withMayflyOnServer(store: IdempotencyStore): Handler {
  const key = (order: Order): string => order.orderId;
  return mayfly.makeIdempotent(placeOrder, { key, namespace: 'orders', store });
}

/**
 * Uses the fastest settings of Powertools. Its decorator calls `makeIdempotent` on every call,
 * `throwOnNoIdempotencyKey` saves a JMESPath search, and SHA-256 is faster than its default, MD5.
 */
export function withPowertools(persistenceStore: object, handler = placeOrder): Handler {
  const place = powertools.makeIdempotent(handler, {
    persistenceStore,
    config: new powertools.IdempotencyConfig({
      eventKeyJmesPath: 'orderId',
      throwOnNoIdempotencyKey: true,
      hashFunction: 'sha256',
    }),
    keyPrefix: 'orders',
    dataIndexArgument: 0,
  });
  return (order) => place(order, context);
}

export type DynamoDBContestant = (table: Table, handler?: Handler) => Handler;

export const mayflyOnDynamoDB: DynamoDBContestant = (table, handler) =>
  withMayfly(new mayfly.DynamoDBStore(table), handler);

export const powertoolsOnDynamoDB: DynamoDBContestant = ({ table, client }, handler) =>
  withPowertools(
    new powertools.DynamoDBPersistenceLayer({ tableName: table, awsSdkV3Client: client }),
    handler,
  );

async function sendWithTimeout(
  send: (options: { abortSignal: AbortSignal }) => Promise<unknown>,
): Promise<void> {
  // Unlike AbortSignal.timeout(), this leaves no timer behind that could slow down the next turn.
  const controller = new AbortController();
  const timer = setTimeout(() => {
    controller.abort();
  }, TIMEOUT_MS);
  try {
    await send({ abortSignal: controller.signal });
  } finally {
    clearTimeout(timer);
  }
}

/** Sends the same requests as this package, with the same timeout, and does nothing else. */
export async function handWrittenOnDynamoDB(table: Table): Promise<Handler> {
  const { client } = table;
  const requests = await recordRequests(client, () => mayflyOnDynamoDB(table)(createOrder()));
  const [claim, completion] = requests.map(({ input }) => input) as [
    PutItemCommandInput,
    UpdateItemCommandInput,
  ];
  return async (order) => {
    const id = { S: `orders#${order.orderId}` };
    const token = { S: randomUUID() };
    const put = new PutItemCommand({ ...claim, Item: { ...claim.Item, id, claim_token: token } });
    try {
      await sendWithTimeout((options) => client.send(put, options));
    } catch (error) {
      if (!(error instanceof ConditionalCheckFailedException)) throw error;
      return JSON.parse(error.Item!['result']!.S!) as unknown;
    }
    const result = await placeOrder(order);
    const ExpressionAttributeValues = {
      ...completion.ExpressionAttributeValues,
      ':token': token,
      ':result': { S: JSON.stringify(result) },
    };
    const update = new UpdateItemCommand({ ...completion, Key: { id }, ExpressionAttributeValues });
    await sendWithTimeout((options) => client.send(update, options));
    return result;
  };
}

/** Hashes only the key, because the other contestants do not compare payloads either. */
export function steadykeyOnPostgres(pool: Pool): Handler {
  const store = new steadykey.PostgresIdempotencyStore(pool);
  const manager = new steadykey.IdempotencyManager(store, { defaultTtlSeconds: 3600 });
  return async (order) => {
    const options = { idempotencyKey: order.orderId };
    return (await manager.execute(order.orderId, () => placeOrder(order), options)).value;
  };
}

/** A typical helper with a lease, a token, a timeout and prepared statements. */
export async function handWrittenOnPostgres(pool: Pool): Promise<Handler> {
  await pool.query({
    text: `create table if not exists requests
             (id text primary key, token text, expires_at timestamptz, result text);
           create index if not exists requests_expiry on requests (expires_at)`,
  });
  const statements = {
    claim: `insert into requests values ($1, $2, now() + interval '30 s') on conflict (id)
            do update set token = $2, expires_at = excluded.expires_at, result = null
            where requests.expires_at < now()`,
    read: 'select result from requests where id = $1',
    complete: `update requests set result = $3, expires_at = now() + interval '1 h'
               where id = $1 and token = $2`,
  };
  const query = (name: keyof typeof statements, ...values: string[]) =>
    pool.query({
      name,
      text: statements[name],
      values,
      query_timeout: TIMEOUT_MS,
    });
  return async (order) => {
    const token = randomUUID();
    const { rowCount } = await query('claim', order.orderId, token);
    if (rowCount === 0) {
      const { rows } = await query('read', order.orderId);
      return JSON.parse(rows[0]!['result']!) as unknown;
    }
    const result = await placeOrder(order);
    await query('complete', order.orderId, token, JSON.stringify(result));
    return result;
  };
}
