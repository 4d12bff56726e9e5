import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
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
