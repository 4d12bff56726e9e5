import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { jsonCodec, MemoryStore, runIdempotent, type ResultCodec } from '../../../lib/index.js';
import { processState } from '../../internals.js';
import { captureWarnings } from '../../support/capture-warnings.js';
import { MethodFixture, getWarning } from './support.js';

class Money {
  constructor(readonly amount: number) {}
}

const codec = (overrides: Partial<ResultCodec>): ResultCodec => ({
  name: 'own',
  encode: () => 'x',
  decode: () => 'x',
  ...overrides,
});

describe('the MAYFLY_REPLAY_DIFFERS warning', () => {
  const shared = { amount: 1 };
  for (const [what, result] of Object.entries({
    'numbers, 0 and -0': [0, -0, 1.5],
    'plain data': { a: [{ b: { c: null } }], text: '', yes: true },
    'an undefined property': { a: 1, b: undefined },
    'an object without a prototype': Object.assign(Object.create(null) as object, { a: 1 }),
    'the same object twice': [shared, shared],
    'plain data from another realm, as in Jest': runInNewContext('({ a: [{ b: 1 }] })') as unknown,
  })) {
    it(`is not emitted for ${what}`, async () => {
      expect(await getWarning(result)).to.equal(undefined);
    });
  }

  for (const [difference, result] of Object.entries<unknown>({
    'result is a RegExp': /a/,
    'result.a[0].at is a RegExp': { ok: 1, a: [{ at: /a/ }], b: new Map() },
    'result.total is a Money': { total: new Money(5) },
    'result is a class instance': new (class {
      readonly id = 1;
    })(),
    'result is a RangeError': new RangeError('x'),
    'result.n is NaN': { n: NaN },
    'result[1] is undefined': [1, undefined],
    'result.f is a function': { f: () => 1 },
  })) {
    it(`names the path and type: ${difference}`, async () => {
      expect(await getWarning(result)).to.include(`: ${difference}`);
    });
  }

  it('is not silenced by a thousand results that replay correctly', async () => {
    const store = new MemoryStore();
    try {
      for (let tenant = 0; tenant < 1000; tenant++) {
        await runIdempotent('o-1', () => ({}), { namespace: `tenant-${tenant}`, store });
      }
      const circular: unknown[] = [];
      circular.push(circular);

      expect(await getWarning(circular)).to.include('could not encode');
    } finally {
      processState.warnings.clear();
    }
  });

  it('is emitted once per method, and never by a replay', async () => {
    let amount = 0;
    const method = new MethodFixture(() => ({ total: new Money(++amount) }));
    const captureCodes = async (): Promise<unknown[]> =>
      (await captureWarnings(() => method.call())).map(({ code }) => code);

    expect(await captureCodes()).to.deep.equal(['MAYFLY_REPLAY_DIFFERS']);
    expect(await captureCodes()).to.deep.equal([]);
    await method.store.delete(method.id);
    expect(await captureCodes()).to.deep.equal([]);
  });

  // SvelteKit recognizes `fail()` by its class, so a plain replay would look like a success.
  it('is emitted if a later call returns a different class', async () => {
    class ActionFailure {
      readonly status = 402;
    }
    const results = [{ paid: true }, new ActionFailure()];
    const method = new MethodFixture(() => results.shift());
    await method.call();
    await method.store.delete(method.id);

    const warnings = await captureWarnings(() => method.call());

    expect(warnings.map(({ code }) => code)).to.deep.equal(['MAYFLY_REPLAY_DIFFERS']);
  });

  it('is emitted if only a later result contains an instance', async () => {
    const results = [{ refunds: [] }, { refunds: [new Money(5)] }];
    const method = new MethodFixture(() => results.shift());
    await method.call();
    await method.store.delete(method.id);

    const [warning] = await captureWarnings(() => method.call());

    expect(warning?.message).to.include('result.refunds[0] is a Money');
  });

  it('reports a possible leak instead of an earlier, harmless difference', async () => {
    expect(await getWarning({ pattern: /a/, total: new Money(5) })).to.include('result.total');
  });

  it('suggests instanceCodec if a replay could expose hidden fields', async () => {
    class Hiding extends Money {
      toJSON(): object {
        return { amount: this.amount };
      }
    }

    expect(await getWarning(new Money(5))).to.include('instanceCodec(Money)');
    expect(await getWarning([new Money(5)])).to.include('instanceCodec(Money)');
    for (const result of [new Hiding(5), /a/, Object.assign(new Error('x'), { code: 1 })]) {
      expect(await getWarning(result))
        .to.be.a('string')
        .that.does.not.include('instanceCodec');
    }
  });

  it('suggests the parsed body or responseCodec only for a Response that replays as data', async () => {
    const changed = codec({ decode: () => Object.assign(new Response(), { attempt: 2 }) });

    expect(await getWarning(new Response('paid'))).to.match(/parsed body.*responseCodec/);
    expect(await getWarning(/a/)).not.to.include('responseCodec');
    expect(await getWarning(new Response(), changed)).not.to.include('responseCodec');
  });

  it('reports only lost classes if jsonCodec is set explicitly', async () => {
    const result = { pattern: /a/, total: new Money(5) };

    expect(await getWarning({ pattern: /a/ }, jsonCodec)).to.equal(undefined);
    expect(await getWarning(result, jsonCodec)).to.include('instanceCodec(Money)');
  });

  it('omits property names that could be user data', async () => {
    for (const name of ['jane.doe@example.com', '4111 1111', 'cus_N8fj3K', '', 'x'.repeat(50)]) {
      expect(await getWarning({ shares: { [name]: /a/ } })) //
        .to.include(': result.shares[…] is a RegExp');
    }
  });

  it("compares against the output of the method's codec", async () => {
    const at = new Date(0);
    const decodesTo = (replayed: unknown): ResultCodec =>
      codec({ decode: async () => Promise.resolve(replayed) });

    expect(await getWarning(at, decodesTo(new Date(0)))).to.equal(undefined);
    expect(await getWarning(at, decodesTo(runInNewContext('new Date(0)')))).to.equal(undefined);
    expect(await getWarning(at, decodesTo(new Date(1)))).to.include(': result changes');
    expect(await getWarning(new Set([1]), decodesTo(new Set([2])))).to.include('changes');
    expect(await getWarning(Buffer.alloc(5_000_000), decodesTo(Buffer.alloc(5_000_000)))) //
      .to.equal(undefined);
    expect(await getWarning([1], codec({ decode: () => Promise.reject(undefined) }))) //
      .to.be.a('string');
  });

  describe('never fails or blocks a call', () => {
    const fail = (): never => {
      throw new Error('no');
    };

    it('with a getter that throws after the result was stored', async () => {
      let reads = 0;
      const unstable = {
        get total(): number {
          return ++reads > 2 ? fail() : 1;
        },
      };

      expect(await getWarning(unstable)).to.equal(undefined);
    });

    it('with a proxy whose traps throw', async () => {
      const proxy: unknown = new Proxy({}, { getPrototypeOf: fail, ownKeys: fail });

      expect(await getWarning(proxy, codec({ decode: () => ({}) }))).to.equal(undefined);
    });

    it('with deep nesting, cycles and heavily shared objects', async () => {
      const deep = Array.from({ length: 3000 }).reduce<unknown>((inner) => [inner], new Date(0));
      const graph = (at: Date): object => {
        const cycle: Record<string, unknown> = {};
        cycle['self'] = cycle;
        let ways: object = {};
        for (let level = 0; level < 50; level++) ways = { left: ways, right: ways };
        return { cycle, ways, at };
      };

      await getWarning(deep);
      expect(await getWarning(graph(new Date(0)), codec({ decode: () => graph(new Date(1)) }))) //
        .to.include('result.at changes');
    });
  });
});
