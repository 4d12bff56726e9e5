import crypto from 'node:crypto';
import { expect } from 'chai';
import { replayCache } from '../../../lib/stores/cache/index.js';
import { makeIdempotent, MemoryStore, systemClock } from '../../../lib/index.js';

const DAY = new Date('2025-03-04');

/** Returns a restore function. */
function replaceDateNow(replacement: (() => unknown) | undefined): () => void {
  const { now } = Date;
  Date.now = replacement as typeof now;
  return () => (Date.now = now);
}

/** Globals that test runners and tracers replace. Each entry returns a restore function. */
const replacements: Readonly<Record<string, () => () => void>> = {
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
