/** Compiled with both decorator dialects and both module formats. */
import assert from 'node:assert/strict';
import { Idempotent, IdempotencyStoreError, MemoryStore } from 'mayfly-idempotency';
import { DynamoDBStore } from 'mayfly-idempotency/dynamodb';
import { withIdempotencyOverrides } from 'mayfly-idempotency/testing';

class OrderHandler {
  placed = 0;

  @Idempotent({ key: (e) => e.orderId, ttl: 3600, namespace: 'orders' })
  async place(event: { readonly orderId: string }): Promise<string> {
    this.placed += 1;
    return Promise.resolve(`${event.orderId} placed`);
  }
}

async function assertMethodRunsOnce(): Promise<void> {
  const handler = new OrderHandler();
  await withIdempotencyOverrides({ store: new MemoryStore() }, async () => {
    assert.equal(await handler.place({ orderId: 'o-1' }), 'o-1 placed');
    assert.equal(await handler.place({ orderId: 'o-1' }), 'o-1 placed');
  });
  assert.equal(handler.placed, 1);
}

async function assertEntriesShareClasses(): Promise<void> {
  const missing = Object.assign(new Error('no table'), { name: 'ResourceNotFoundException' });
  const client = { send: () => Promise.reject(missing) };
  await assert.rejects(
    new DynamoDBStore({ table: 'orders', client }).get('o-1'),
    IdempotencyStoreError,
  );
}

void assertMethodRunsOnce().then(assertEntriesShareClasses);
