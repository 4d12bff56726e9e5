import { rejects } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { makeIdempotent } from '../../../lib/index.js';
import { manualClock, withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { WITH_DEFAULT_TTL } from '../../support/docs/charging-recipe.js';
import { FakeProvider } from '../../support/docs/fake-provider.js';
import { loadCheckout } from '../../support/docs/load-checkout.js';
import type { Edit } from '../../support/docs/run-guide-example.js';
import { mock } from '../../support/mock.js';
import { TestDatabase } from './test-database.js';

describe('crash-recovery.md: an insert that fails after the charge, and a retry two hours later', () => {
  const db = new TestDatabase();
  afterEach(async () => {
    mock.restoreAll();
    await db.query('truncate orders, idempotency; alter table orders drop if exists charge_id');
  });

  async function retryAfterMigration(...edits: Edit[]) {
    const provider = new FakeProvider().install();
    const checkout = new (await loadCheckout('charge-and-insert', ...edits))(db.store());
    const placeAt = (nowMs: number) =>
      withIdempotencyOverrides({ clock: manualClock(nowMs) }, () =>
        checkout.place({ id: 'o-1', amount: 500 }),
      );

    await rejects(placeAt(Date.now()), /"charge_id" .* does not exist/);
    await db.query('alter table orders add charge_id text');
    await placeAt(Date.now() + 2 * 3600_000);
    return {
      charges: provider.charges.length,
      orders: await db.query('select charge_id from orders'),
    };
  }

  it('saves the order with the first charge', async () => {
    expect(await retryAfterMigration()).to.eql({ charges: 1, orders: [{ charge_id: 'ch_1' }] });
  });

  it('charges twice with the default `ttl`', async () => {
    const totals = await retryAfterMigration(WITH_DEFAULT_TTL);

    expect(totals).to.eql({ charges: 2, orders: [{ charge_id: 'ch_2' }] });
  });
});

describe('crash-recovery.md: a transactional method that cancels an order whose row it has locked', () => {
  const db = new TestDatabase();
  before(() =>
    db.query(`alter table orders add primary key (id), add is_cancelled boolean;
      create table cancellations (id text);
      create table linked_cancellations (id text references orders)`),
  );

  /** Ends a wait that has outlasted PostgreSQL's deadlock check, which runs after one second. */
  const CANCEL_HUNG_QUERIES = `select pg_cancel_backend(pid) from pg_stat_activity
    where datname = current_database() and wait_event_type = 'Lock'
    and now() - query_start > interval '1.5 seconds'`;

  async function sellOut(id: string, cancellationSql: string) {
    await db.query('insert into orders (id) values ($1)', id);
    const store = db.store();
    const seen = { hasHung: false, refunds: 0 };
    const options = { key: () => id, store };
    const refund = makeIdempotent(async () => ++seen.refunds, { ...options, namespace: 'refund' });
    async function cancel(): Promise<never> {
      const tx = store.transaction();
      await tx.query('select from orders where id = $1 for update', [id]);
      await db.query(cancellationSql, id);
      await refund();
      throw new Error('sold out');
    }
    const place = makeIdempotent(cancel, { ...options, namespace: 'place', transaction: true });

    const call = rejects(place(), /sold out|canceling statement/).then(() => 'ended');
    while ((await Promise.race([call, sleep(100)])) !== 'ended') {
      if ((await db.query(CANCEL_HUNG_QUERIES)).length > 0) seen.hasHung = true;
    }
    return seen;
  }

  it('refunds it with a separate table, whose row survives the rollback', async () => {
    const seen = await sellOut('o-1', 'insert into cancellations values ($1)');

    expect(seen).to.eql({ hasHung: false, refunds: 1 });
    expect(await db.query('select id from cancellations')).to.eql([{ id: 'o-1' }]);
  });

  for (const [where, sql] of Object.entries({
    "the order's row": 'update orders set is_cancelled = true where id = $1',
    'a table with a foreign key': 'insert into linked_cancellations values ($1)',
  })) {
    it(`control: hangs without a refund if it saves the cancellation in ${where}`, async () => {
      expect(await sellOut(where, sql)).to.eql({ hasHung: true, refunds: 0 });
    });
  }
});
