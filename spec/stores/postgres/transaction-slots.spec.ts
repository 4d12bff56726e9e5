import { expect } from 'chai';
import { IdempotencyStoreError, makeIdempotent } from '../../../lib/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { manualClock, withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { deferred } from '../../support/deferred.js';
import { expectRejection } from '../../support/expect-rejection.js';

describe('transactions on a pool of two', () => {
  it('leave one connection free, and lose no slot to a call that gave up', async () => {
    const [clock, finished] = [manualClock(), deferred()];
    const query = async () => [{ record: 'claimed' }];
    const client = { query, transaction: (work: (tx: object) => Promise<void>) => work({ query }) };
    const store = new PostgresStore({ client, clock, maxConcurrency: 2 });
    const started: string[] = [];
    const place = makeIdempotent(
      async (id: string) => {
        started.push(id);
        await finished.promise;
      },
      { namespace: 'orders', key: (id) => id, store, transaction: true },
    );

    await withIdempotencyOverrides({ clock }, async () => {
      const first = place('o-1');
      const second = expectRejection(place('o-2'), IdempotencyStoreError);
      await clock.advance(5000);
      expect(started).to.deep.equal(['o-1']);
      finished.resolve();
      await Promise.all([first, second]);

      void place('o-3');
      await clock.advance(0);
      expect(started).to.deep.equal(['o-1', 'o-3']);
    });
  });
});
