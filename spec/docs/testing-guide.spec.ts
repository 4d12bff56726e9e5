import { rejects } from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import { makeIdempotent, MemoryStore } from '../../lib/index.js';
import { checkRetries, manualClock, withIdempotencyOverrides } from '../../lib/testing/index.js';
import { runGuideExample, type Edit } from '../support/docs/run-guide-example.js';
import { mock } from '../support/mock.js';

const OPTIONS = { namespace: 'pay', key: () => 'o-1' };

describe('testing.md', () => {
  it('the checkRetries example finds the double charge if `pay` passes no key', async () => {
    const run = (...edits: Edit[]) =>
      runGuideExample('testing.md', 'checkRetries', { load: require, edits });

    await run();
    await rejects(run(['(order.cents, key)', '(order.cents)']), /lost response.*crash/s);
  });

  it('create your service inside `call`', async () => {
    /** Only the service's memory keeps it from charging twice. */
    function createService(charge: () => Promise<unknown>) {
      let hasCharged = false;
      return makeIdempotent(async () => {
        if (hasCharged) return;
        hasCharged = true;
        await charge();
      }, OPTIONS);
    }
    const check = (where: 'inside' | 'outside') =>
      checkRetries(
        (effect) => {
          let charges = 0;
          const charge = effect('charge', () => ++charges);
          const call = where === 'inside' ? () => createService(charge)() : createService(charge);
          return { call, state: () => charges };
        },
        { skip: ['charge: failure', 'charge: lost response'] },
      );

    await rejects(check('inside'), /charge: crash/);
    await check('outside');
  });

  it('make a fake deduplicate only if the real system does', async () => {
    const check = (deduplicates: boolean) =>
      checkRetries((effect) => {
        let charges = 0;
        const charge = effect('charge', () => (charges = deduplicates ? 1 : charges + 1));
        return { call: makeIdempotent(() => charge(), OPTIONS), state: () => charges };
      });

    await rejects(check(false), /charge: crash/);
    await check(true);
  });

  it('wrap the lookup of `recover` in an effect that the method does not call', async () => {
    const check = (lookupName: string) =>
      checkRetries((effect) => {
        let charges = 0;
        const charge = effect('provider', () => ++charges);
        const lookUp = effect(lookupName, () => charges > 0 && { result: charges });
        // The bug to find: a failed lookup counts as "not charged".
        const recover = () => lookUp().catch(() => undefined);
        return {
          call: makeIdempotent(() => charge(), { ...OPTIONS, recover }),
          state: () => charges,
        };
      });

    await rejects(check('lookup'), /lookup: failure/);
    await check('provider');
  });

  it('give all services one instance of the store', async () => {
    async function countCharges(stores: readonly MemoryStore[]): Promise<number> {
      let charges = 0;
      for (const store of stores) {
        await makeIdempotent(async () => ++charges, { ...OPTIONS, store })();
      }
      return charges;
    }
    const store = new MemoryStore();

    expect(await countCharges([store, store])).to.equal(1);
    expect(await countCharges([new MemoryStore(), new MemoryStore()]), 'control').to.equal(2);
  });

  it('add a manual clock if a stub of setTimeout calls back at once', async () => {
    // A user's stub has no such limit, so the control would hang.
    const MAX_TIMERS = 1000;
    async function countTimers(overrides: object): Promise<number> {
      let timers = 0;
      const pay = makeIdempotent(async () => {
        await new Promise((resolve) => setTimeout(resolve, 60_000));
        await setImmediate();
      }, OPTIONS);
      mock.method(globalThis, 'setTimeout', (callback: () => void) => {
        if (++timers < MAX_TIMERS) callback();
      });
      await withIdempotencyOverrides({ store: new MemoryStore(), ...overrides }, pay).finally(
        mock.restoreAll,
      );
      return timers;
    }

    expect(await countTimers({ clock: manualClock() })).to.equal(1);
    expect(await countTimers({}), 'control').to.be.at.least(MAX_TIMERS);
  });
});
