import { expect } from 'chai';
import fc from 'fast-check';
import {
  configureIdempotency,
  makeIdempotent,
  MemoryStore,
  type DefaultOptions,
} from '../../../lib/index.js';
import { manualClock, withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { processState } from '../../internals.js';
import { deferred } from '../../support/deferred.js';
import { expectRejection } from '../../support/expect-rejection.js';

describe('default options', () => {
  const clock = manualClock();
  let store: MemoryStore;
  let restores: (() => void)[];

  const configure = (defaults: DefaultOptions): (() => void) => {
    const restore = configureIdempotency(defaults);
    restores.push(restore);
    return restore;
  };
  beforeEach(() => {
    restores = [];
    store = new MemoryStore();
    configure({ store, clock });
  });
  afterEach(() => {
    for (const restore of restores) restore();
  });

  const place = makeIdempotent(async (_id: string) => {}, { namespace: 'place', key: (id) => id });
  const listIds = (each: MemoryStore): string[] => [...each.records()].map(({ id }) => id);

  let calls = 0;
  /** Calls the method with a new key and returns the TTL of its record, in seconds. */
  const measureTtl = async (call = place, id = `ttl-${++calls}`): Promise<number> => {
    await call(id);
    return ((await store.get(`place#${id}`))!.expiresAtMs! - clock.now()) / 1000;
  };

  it('use the latest value of each option, and can be restored in any order', async () => {
    expect(await measureTtl()).to.equal(3600);
    const first = configure({ ttl: 60 });
    configure({ lease: 30 });
    expect(await measureTtl()).to.equal(60);
    const second = configure({ ttl: 120 });
    configure({ ttl: undefined } as unknown as DefaultOptions);
    expect(await measureTtl()).to.equal(120);
    first();
    expect(await measureTtl()).to.equal(120);
    second();
    expect(await measureTtl()).to.equal(3600);
    configure({ ttl: 5 });
    first(); // Restoring twice has no effect.
    expect(await measureTtl()).to.equal(5);
  });

  it('follow the latest call that is not undone, whatever the order of calls and undos', async () => {
    const step = fc.oneof(fc.subarray(['ttl', 'lease', 'wait']), fc.nat());
    const property = async (steps: readonly (string[] | number)[]): Promise<void> => {
      const calls: { ttl: number | undefined; undo: () => void }[] = [];
      for (const [index, each] of steps.entries()) {
        if (typeof each === 'number') {
          calls.splice(each % calls.length, 1)[0]?.undo();
        } else {
          const defaults = Object.fromEntries(each.map((name) => [name, 100 + index]));
          calls.unshift({ ttl: defaults['ttl'], undo: configure(defaults) });
        }
        expect(await measureTtl()).to.equal(calls.find(({ ttl }) => ttl)?.ttl ?? 3600);
      }
      for (const { undo } of calls) undo();
    };

    await fc.assert(fc.asyncProperty(fc.array(step, { minLength: 20 }), property), { numRuns: 30 });
  });

  it('do not pile up if a handler configures in every invocation', async () => {
    const { length } = processState.defaults;
    for (let ttl = 1; ttl <= 100; ttl++) {
      configure({ store: (store = new MemoryStore()) });
      configure({ ttl, lease: undefined } as unknown as DefaultOptions);
    }

    expect(processState.defaults).to.have.length.of.at.most(length + 4);
    expect(await measureTtl()).to.equal(100);
  });

  it('are copied, so mutating the object later has no effect', async () => {
    const defaults = { ttl: 60 };
    configure(defaults);
    defaults.ttl = 1;

    expect(await measureTtl()).to.equal(60);
  });

  it('are overridden by method options, which the innermost withIdempotencyOverrides overrides in turn', async () => {
    const withOwnTtl = makeIdempotent(async (_id: string) => {}, {
      ...{ namespace: 'place', key: (id: string) => id, ttl: 60 },
    });
    configure({ ttl: 1 });

    expect(await measureTtl(withOwnTtl)).to.equal(60);
    await withIdempotencyOverrides({ ttl: 5 }, async () => {
      configure({ ttl: 2 });
      expect(await measureTtl(withOwnTtl)).to.equal(5);
      await withIdempotencyOverrides({ ttl: 7 }, async () =>
        expect(await measureTtl(withOwnTtl)).to.equal(7),
      );
      await withIdempotencyOverrides({ lease: 7 }, async () =>
        expect(await measureTtl(withOwnTtl)).to.equal(5),
      );
    });
  });

  it('from withIdempotencyOverrides apply across awaits, but not to concurrent calls outside it', async () => {
    const gate = deferred();
    const [left, right] = [new MemoryStore(), new MemoryStore()];
    const branches = [left, right].map((each, n) =>
      withIdempotencyOverrides({ store: each }, async () => {
        await gate.promise;
        await place(`inside-${n}`);
      }),
    );
    await place('outside');
    gate.resolve();
    await Promise.all(branches);

    const ids = ['place#inside-0', 'place#inside-1', 'place#outside'];
    expect([left, right, store].flatMap(listIds)).to.deep.equal(ids);
  });

  it('from withIdempotencyOverrides do not change what the callback returns or throws', async () => {
    const failure = new Error('mine');
    const failed = withIdempotencyOverrides({}, () => Promise.reject(failure));

    expect(withIdempotencyOverrides({}, () => 5)).to.equal(5);
    expect(await expectRejection(failed)).to.equal(failure);
    expect(() => withIdempotencyOverrides({}, undefined as never)).to.throw(TypeError, '`fn`');
  });
});
