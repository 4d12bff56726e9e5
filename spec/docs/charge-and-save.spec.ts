import { rejects } from 'node:assert/strict';
import { mock } from 'node:test';
import { expect } from 'chai';
import { MemoryStore } from '../../lib/index.js';
import { manualClock, withIdempotencyOverrides } from '../../lib/testing/index.js';
import { namedExamples } from './examples.js';
import { payments, type Order } from './given/orders.js';
import { provider } from './given/provider.js';
import { runExample } from './run-example.js';

interface Example {
  readonly Checkout: new (store: MemoryStore) => { place(order: Order): Promise<string> };
}

describe('the charge-and-save examples, if the response to the charge is lost', () => {
  let charges: number;

  function chargeAndLoseFirstResponse(): void {
    if (++charges === 1) throw new Error('timeout');
  }

  beforeEach(() => {
    charges = 0;
    const usedKeys = new Set<string | undefined>();
    mock.method(
      payments,
      'charge',
      async (_order: Order, request?: { idempotencyKey?: string }) => {
        const key = request?.idempotencyKey;
        const isDuplicate = key !== undefined && usedKeys.has(key);
        usedKeys.add(key);
        if (!isDuplicate) chargeAndLoseFirstResponse();
        return 'receipt';
      },
    );
    mock.method(provider, 'createCharge', async () => {
      chargeAndLoseFirstResponse();
      return { id: 'ch_1' };
    });
    mock.method(provider, 'findCharge', async () => (charges > 0 ? { id: 'ch_1' } : undefined));
  });
  afterEach(() => mock.restoreAll());

  for (const name of ['charge-and-put', 'charge-and-insert']) {
    it(`end with one charge and one order in ${name}.ts`, async () => {
      const save = mock.fn();
      const store = new MemoryStore({ applyWrites: save, transaction: { query: save } });
      const clock = manualClock();
      const { exports } = await runExample(namedExamples.get(name)!, { load: require });
      const checkout = new (exports as Example).Checkout(store);
      const order = { id: 'o-1', amount: 500 };

      await withIdempotencyOverrides({ store, clock }, async () => {
        await rejects(checkout.place(order), /timeout/);
        await clock.advance(20_000);
        await checkout.place(order);
        await checkout.place(order);
      });

      expect({ charges, orders: save.mock.callCount() }).to.deep.equal({ charges: 1, orders: 1 });
    });
  }
});
