import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { makeIdempotent, MemoryStore, type IdempotencyStore } from '../../lib/index.js';
import { manualClock, withIdempotencyOverrides } from '../../lib/testing/index.js';
import { PaymentFixture } from '../core/engine/fixture.js';
import { captureWarnings } from '../support/capture-warnings.js';
import { findInlineCode } from '../support/docs/pages.js';
import { runEditedExample, runGuideExample } from '../support/docs/run-guide-example.js';
import { dropRequest, InterceptedStore } from '../support/intercepted-store.js';

describe('custom-stores.md: delete a record only after its `expiresAtMs`', () => {
  /** A charge times out, and a cleanup job runs before the retry. */
  async function countCharges(deleteAfter: 'expiresAtMs' | 'inProgressUntilMs'): Promise<number> {
    const store = new MemoryStore();
    const clock = manualClock();
    let charges = 0;
    const charge = async () => {
      if (++charges === 1) throw new Error('timeout');
      return 'receipt';
    };
    const pay = makeIdempotent(charge, {
      namespace: 'pay',
      key: () => 'o-1',
      recover: async () => (charges > 0 ? { result: 'receipt' } : undefined),
    });

    await withIdempotencyOverrides({ store, clock }, async () => {
      await rejects(pay(), /timeout/);
      await clock.advance(60_000);
      for (const record of store.records()) {
        if (record[deleteAfter]! < clock.now()) await store.delete(record.id, { force: true });
      }
      expect(await pay()).to.equal('receipt');
    });
    return charges;
  }

  it('lets `recover` find the charge', async () => {
    expect(await countCharges('expiresAtMs')).to.equal(1);
  });

  it('control: deleting it after its lease charges again', async () => {
    expect(await countCharges('inProgressUntilMs')).to.equal(2);
  });
});

describe("custom-stores.md: report the database's failures", () => {
  let fixture: PaymentFixture;
  let database: IdempotencyStore;

  beforeEach(async () => {
    type Exports = { MapStore: new () => IdempotencyStore };
    const { MapStore } = await runGuideExample<Exports>('custom-stores.md', 'class MapStore');
    [fixture, database] = [new PaymentFixture(), new MapStore()];
  });
  afterEach(() => fixture.close());

  describe("if the table is missing, with `onStoreUnavailable: 'run'`", () => {
    function payTwice(error: unknown): Promise<unknown[]> {
      const store = new InterceptedStore(database).always('claim', dropRequest(error));
      const pay = () => fixture.tryPay({ store, onStoreUnavailable: 'run' });
      return pay().then(async (first) => [first, await pay()]);
    }

    it('charges nothing with an error that is not `retryable`', async () => {
      const { error } = await runEditedExample<{ error: unknown }>(`
        import { IdempotencyStoreError } from 'mayfly-idempotency';
        const [reason, operation] = ['the table is missing', 'claim'];
        export const error = ${findInlineCode('custom-stores.md', 'new IdempotencyStoreError')};`);

      expect(await payTwice(error)).to.eql(['ERR_IDEMPOTENCY_STORE', 'ERR_IDEMPOTENCY_STORE']);
      expect(fixture.runs).to.equal(0);
    });

    it("control: runs every duplicate with the database's own error", async () => {
      expect(await payTwice(new Error('no such table'))).to.eql(['receipt 1', 'receipt 2']);
    });
  });

  describe('if `complete` rejects once, and another process gets a retry after the lease', () => {
    async function countCharges(rejection: unknown): Promise<number> {
      const failing = new InterceptedStore(database).next('complete', dropRequest(rejection));
      await captureWarnings(async () => {
        for (const store of [failing, new InterceptedStore(database)]) {
          await fixture.settleWithin(60_000, fixture.pay({ store }));
        }
      });
      return fixture.runs;
    }

    it('charges once with an `Error`', async () => {
      expect(await countCharges(new Error('connection reset'))).to.equal(1);
    });

    it('control: charges twice with a plain object', async () => {
      expect(await countCharges({ message: 'connection reset', code: '08006' })).to.equal(2);
    });
  });
});
