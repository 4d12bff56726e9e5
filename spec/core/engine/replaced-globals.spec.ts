import crypto from 'node:crypto';
import { NestFactory } from '@nestjs/core';
import { expect } from 'chai';
import { IdempotencyModule } from '../../../lib/integrations/nestjs/index.js';
import { replayCache } from '../../../lib/stores/cache/index.js';
import { makeIdempotent, MemoryStore, systemClock } from '../../../lib/index.js';
import { checkRetries, manualClock } from '../../../lib/testing/index.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { PaymentFixture } from './fixture.js';

const DAY = new Date('2025-03-04');

/** Returns a restore function. */
function replaceDateNow(replacement: (() => unknown) | undefined): () => void {
  const { now } = Date;
  Date.now = replacement as typeof now;
  return () => (Date.now = now);
}

/** Each entry returns a restore function. */
type Replacements = Readonly<Record<string, () => () => void>>;

const dateMocks: Replacements = {
  "Date.now returns nothing, as after Jest's resetAllMocks": () => replaceDateNow(() => undefined),
  'Date.now returns a Date': () => replaceDateNow(() => DAY),
  'Date.now is missing, as under a spy on Date': () => {
    const native = globalThis.Date;
    globalThis.Date = function () {
      return DAY;
    } as unknown as DateConstructor;
    return () => (globalThis.Date = native);
  },
};

/** Globals that test runners and tracers replace. */
const replacements: Replacements = {
  'timers are numbers, as in jsdom and Electron': () => {
    const { setTimeout } = globalThis;
    const setNumericTimeout = (...args: Parameters<typeof setTimeout>) =>
      Number(setTimeout(...args));
    globalThis.setTimeout = setNumericTimeout as unknown as typeof setTimeout;
    return () => (globalThis.setTimeout = setTimeout);
  },
  'Promise is a custom class, as with Bluebird and zone.js': () => {
    const native = globalThis.Promise;
    globalThis.Promise = class Replaced<T> extends native<T> {};
    return () => (globalThis.Promise = native);
  },
  'randomUUID is mocked to return a constant': () => {
    const { randomUUID } = crypto;
    crypto.randomUUID = () => '00000000-0000-4000-8000-000000000000';
    return () => (crypto.randomUUID = randomUUID);
  },
  ...dateMocks,
};

describe('an idempotent method runs once if', () => {
  for (const [title, replace] of Object.entries(replacements)) {
    it(title, async () => {
      const restore = replace();
      let runs = 0;
      const codec = {
        name: 'remote',
        encode: async (result: unknown) => JSON.stringify(result),
        decode: async (encoded: unknown) => JSON.parse(String(encoded)) as unknown,
      };
      const options = {
        key: (id: string) => id,
        namespace: title,
        store: new MemoryStore(),
        codec,
      };
      const pay = makeIdempotent(
        async (_id: string): Promise<unknown> => ({ run: ++runs }),
        options,
      );
      try {
        const [first, concurrent] = await Promise.allSettled([pay('o1'), pay('o1')]);

        expect(first).to.deep.include({ value: { run: 1 } });
        expect(concurrent).to.have.nested.property('reason.code', 'ERR_IDEMPOTENCY_IN_PROGRESS');
        expect(await pay('o1')).to.deep.equal({ run: 1 });
        expect(await pay('o2')).to.deep.equal({ run: 2 });
      } finally {
        restore();
      }
    });
  }

  it("structuredClone is missing, as in Jest's jsdom, with `wait` and a replay cache", async () => {
    const { structuredClone } = globalThis;
    Reflect.deleteProperty(globalThis, 'structuredClone');
    try {
      let runs = 0;
      const store = replayCache(new MemoryStore(), { max: 10 });
      const options = { key: () => 'o1', namespace: 'jsdom', store, wait: 1 };
      const pay = makeIdempotent(async () => ({ run: ++runs }), options);

      expect(await Promise.all([pay(), pay()])).to.deep.equal([{ run: 1 }, { run: 1 }]);
      expect(await pay()).to.deep.equal({ run: 1 });
    } finally {
      globalThis.structuredClone = structuredClone;
    }
  });
});

for (const [title, replace] of Object.entries({
  'the date is real': () => () => undefined,
  ...dateMocks,
})) {
  describe(`if ${title},`, () => {
    async function withDate<T>(run: () => T): Promise<Awaited<T>> {
      const restore = replace();
      try {
        return await run();
      } finally {
        restore();
      }
    }

    it('checkRetries passes a safe method and fails an unsafe one', async () => {
      const check = (deduplicates: boolean) =>
        checkRetries((effect) => {
          let charges = 0;
          const charge = effect('charge', async () => (charges = deduplicates ? 1 : charges + 1));
          const call = makeIdempotent(charge, { namespace: 'dated', key: () => 'o1' });
          return { call, state: () => charges };
        });

      await withDate(() => check(true));
      const { message } = await expectRejection(withDate(() => check(false)));

      expect(message).to.include('charge: crash\n  Final state: 2');
    });

    it('manualClock starts in 2030', async () => {
      expect(await withDate(() => manualClock().now())).to.equal(Date.UTC(2030, 0, 1));
    });

    it('MemoryStore.delete deletes an expired claim and keeps a live one', async () => {
      const store = new MemoryStore();
      store.seed({ id: 'expired', status: 'INPROGRESS', inProgressUntilMs: Date.UTC(2020, 0, 1) });
      store.seed({ id: 'live', status: 'INPROGRESS', inProgressUntilMs: Date.UTC(2200, 0, 1) });

      await withDate(() => Promise.all([store.delete('expired'), store.delete('live')]));

      expect(store.records().map(({ id }) => id)).to.deep.equal(['live']);
    });

    it("NestJS's app.close() waits 20 seconds for a running call", async () => {
      const fixture = new PaymentFixture();
      const imports = [IdempotencyModule.forRoot({ store: fixture.store })];
      const app = await NestFactory.createApplicationContext(
        { module: class AppModule {}, imports },
        // eslint-disable-next-line @typescript-eslint/no-unsafe-class-instance-assignment -- NestJS declares its options as a class
        { logger: false, abortOnError: false },
      );
      const call = await fixture.startCall();
      const startMs = fixture.clock.now();
      const close = () => app.close().then(() => fixture.clock.now() - startMs);
      try {
        expect(await withDate(() => fixture.settleWithin(30_000, close()))).to.equal(20_000);
      } finally {
        call.resolve('receipt');
        await call.outcome;
        fixture.close();
        // The registry outlives the application, and would affect other specs.
        Reflect.deleteProperty(globalThis, Symbol.for('mayfly-idempotency.class-registry.v1'));
      }
    });
  });
}

describe('the default clock', () => {
  function readClock(now: (() => unknown) | undefined): number {
    const restore = replaceDateNow(now);
    try {
      return systemClock.now();
    } finally {
      restore();
    }
  }

  it('follows a Date.now that returns a Date or a number, including 0', () => {
    expect(readClock(() => DAY)).to.equal(DAY.getTime());
    expect(readClock(() => 1234)).to.equal(1234);
    expect(readClock(() => 0)).to.equal(0);
  });

  it('tells the real time in whole milliseconds if Date.now gives none', () => {
    const readRealMs = () => Math.floor(performance.timeOrigin + performance.now());
    for (const now of [undefined, () => undefined]) {
      const startMs = readRealMs();

      expect(readClock(now)).to.be.within(startMs, readRealMs()).and.satisfy(Number.isInteger);
    }
  });
});
