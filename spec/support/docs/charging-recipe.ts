/* The events that every recipe that charges a card must survive. */
import { expect } from 'chai';
import { MemoryStore } from '../../../lib/index.js';
import { manualClock, overrideIdempotency } from '../../../lib/testing/index.js';
import { mock } from '../mock.js';
import { FakeProvider } from './fake-provider.js';
import type { Edit } from './run-guide-example.js';
import type { Order } from './sample-app/orders.js';

/** Starts a recipe. Resolves to a function that sends it an order, with its ID as the key. */
type StartRecipe = (...edits: Edit[]) => Promise<(order: Order) => Promise<unknown>>;

export const WITHOUT_DOWNSTREAM_KEY: Edit = [', { idempotencyKey }', ''];

export const WITH_DEFAULT_TTL: Edit = [/ttl: [\d_ *]+,?/g, ''];

const HOUR_MS = 3_600_000;
const FIRST = { id: 'o-1', amount: 5 };
const SECOND = { id: 'o-2', amount: 5 };

/** Gives each spec of the enclosing suite its own provider, store and clock. */
function useFixture() {
  const fixture = { provider: new FakeProvider(), clock: manualClock() };
  let restore: () => void;
  beforeEach(() => {
    fixture.provider = new FakeProvider().install();
    fixture.clock = manualClock();
    const store = new MemoryStore({ applyWrites: () => undefined });
    restore = overrideIdempotency({ store, clock: fixture.clock });
  });
  afterEach(() => {
    restore();
    mock.restoreAll();
  });
  return fixture;
}

export function describeProviderTimeout(start: StartRecipe): void {
  describe('if the provider charges but times out, and a retry and a second order follow', () => {
    const fixture = useFixture();

    async function listCharges(...edits: Edit[]): Promise<string[]> {
      const send = await start(...edits);
      fixture.provider.loseNextResponse();
      // Some recipes throw the timeout, and others respond with it.
      await Promise.allSettled([send(FIRST)]);
      await send(FIRST);
      await send(SECOND);
      expect(fixture.provider.requests, 'runs').to.equal(3);
      return fixture.provider.charges.map(({ reference }) => reference);
    }

    it('charges each order once', async () => {
      expect(await listCharges()).to.deep.equal(['o-1', 'o-2']);
    });

    it('charges the first order twice without the downstream key', async () => {
      expect(await listCharges(WITHOUT_DOWNSTREAM_KEY)).to.deep.equal(['o-1', 'o-1', 'o-2']);
    });
  });
}

/** For recipes whose key is an order ID, which must keep their results for 14 days. */
export function describeLateDuplicate(start: StartRecipe, delayHours: number): void {
  describe('if a duplicate of a success comes late, and the provider forgets keys after a day', () => {
    const fixture = useFixture();

    async function listCharges(hours: number, ...edits: Edit[]): Promise<string[]> {
      const { provider, clock } = fixture;
      const send = await start(...edits);
      await send(FIRST);
      await clock.advance(hours * HOUR_MS);
      if (hours >= 24) provider.forgetKeys();
      await send(FIRST);
      await send(SECOND);
      return provider.charges.map(({ reference }) => reference);
    }

    for (const hours of [delayHours, 14 * 24 - 1]) {
      it(`charges each order once after ${hours} hours`, async () => {
        expect(await listCharges(hours)).to.deep.equal(['o-1', 'o-2']);
      });
    }

    it(`charges the first order twice after ${delayHours} hours with the default \`ttl\``, async () => {
      expect(await listCharges(delayHours, WITH_DEFAULT_TTL)).to.deep.equal(['o-1', 'o-1', 'o-2']);
    });
  });
}

export function describeHourlyResend(start: StartRecipe): void {
  describe('if a client resends its key hourly, and the provider remembers it for a day', () => {
    const fixture = useFixture();

    async function resend(...edits: Edit[]) {
      const { provider, clock } = fixture;
      const send = await start(...edits);
      for (let hour = 0; hour <= 24; hour++) {
        if (hour === 24) provider.forgetKeys();
        await send(FIRST);
        await clock.advance(3_601_000);
      }
      return { runs: provider.requests, charges: provider.charges.length };
    }

    it('runs once', async () => {
      expect(await resend()).to.deep.equal({ runs: 1, charges: 1 });
    });

    it('places 25 orders for two charges with the default `ttl`', async () => {
      expect(await resend(WITH_DEFAULT_TTL)).to.deep.equal({ runs: 25, charges: 2 });
    });
  });
}
