import { inspect } from 'node:util';
import vm from 'node:vm';
import { expect } from 'chai';
import fc from 'fast-check';
import { header } from '../../../lib/integrations/http/index.js';
import {
  getRecordId,
  IdempotencyKeyError,
  makeIdempotent,
  MemoryStore,
} from '../../../lib/index.js';
import { s3Object } from '../../../lib/integrations/lambda/index.js';
import { collectReceipts } from '../../support/docs/receipts.js';
import { hashKey, getIdForKey, expectKeyError } from './support.js';

/** Like a MongoDB ObjectId, exposes its value only through `toJSON`. */
class ObjectId {
  readonly #bytes = Buffer.alloc(12, 7);
  toJSON = (): string => this.#bytes.toString('hex');
}

function createHeaderKey(key: string, caller: unknown = 'ann'): object {
  const request = { method: 'POST', url: '/pay/undefined', headers: { 'idempotency-key': key } };
  return header('Idempotency-Key', { scope: () => caller })(request);
}

describe('a key from the `key` option', () => {
  it('is readable in the ID if it is a string or number', () => {
    expect(getIdForKey('o-1')).to.equal('orders#o-1');
    expect(getIdForKey('o-1', '')).to.equal('o-1');
    expect(getIdForKey(' o#1 ')).to.equal('orders# o#1 ');
    expect(getIdForKey(2n ** 80n)).to.equal('orders#1208925819614629174706176');
  });

  it('is the same whether it is 1, "1" or 1n, and 0 or -0', () => {
    for (const key of [1, '1', 1n]) expect(getIdForKey(key)).to.equal('orders#1');
    for (const key of [0, -0, 0n, '0']) expect(getIdForKey(key)).to.equal('orders#0');
  });

  for (const [what, key] of [
    ['a Date', new Date(0)],
    ['an ObjectId', new ObjectId()],
    ['a String object', new String('o-1')],
    ['a Number object', new Number(7)],
    ['a Buffer', Buffer.from('o-1')],
    ['bytes', new Uint8Array([7, 8])],
    ['an array of values with toJSON', [new Date(0), new ObjectId()]],
    ['a class instance', Object.assign(new (class Order {})(), { b: 1, a: [2] })],
    ['an object from another realm', vm.runInNewContext('({ at: new Date(0) })')],
  ] as [string, unknown][]) {
    it(`has the same ID after a JSON round trip: ${what}`, () => {
      expect(getIdForKey(key)).to.equal(getIdForKey(JSON.parse(JSON.stringify(key))));
    });
  }

  it('treats a bigint in an array as a string', () => {
    expect(getIdForKey(['t1', 7n])).to.equal(getIdForKey(['t1', '7']));
  });

  it('is readable JSON if it is an array of scalars', () => {
    expect(getIdForKey(['t1', 1])).to.equal('orders#["t1",1]');
    expect(getIdForKey([['a","b'], new Date(0)])).to.equal(
      'orders#[["a\\",\\"b"],"1970-01-01T00:00:00.000Z"]',
    );
  });

  it('is readable JSON if it comes from header(), also inside an array', () => {
    const json = '{"caller":"ann","endpoint":"POST /pay/undefined","key":"k-1"}';

    expect(getIdForKey(createHeaderKey('k-1'))).to.equal(`orders#${json}`);
    expect(getIdForKey([createHeaderKey('k-1'), 7])).to.equal(`orders#[${json},7]`);
  });

  it('is missing if the header or its scope has a missing part', () => {
    expect(expectKeyError(() => createHeaderKey('order-undefined')).missing).to.equal(true);
    for (const caller of [[], ['acme', null], 'user-undefined']) {
      expect(expectKeyError(() => createHeaderKey('k-1', caller)).missing).to.equal(true);
    }
  });

  it('is readable and distinct for every S3 object name', () => {
    const getId = (key: string): string =>
      getIdForKey(
        s3Object({
          eventName: 'Put',
          s3: { bucket: { name: 'b' }, object: { key, sequencer: '0A' } },
        }),
      );
    const units = ['', 'null', 'undefined', 'NaN', '[object Object]', '~', ':', '-'];
    const extend = (names: string[]): string[] =>
      names.flatMap((name) => units.map((unit) => name + unit));
    const names = new Set(extend(extend(extend(units))));

    expect(getId('x=null/a.pdf')).to.equal('orders#["Put","b/x=null/a.pdf","unversioned","0A"]');
    expect(new Set([...names].map(getId)).size).to.equal(names.size);
  });

  it('is hashed if it contains an object', () => {
    expect(getIdForKey({ b: 1, a: ['é'] }, '')).to.equal(hashKey('{"a":["é"],"b":1}'));
    expect(getIdForKey(['t1', { id: 1 }], '')).to.equal(hashKey('["t1",{"id":1}]'));
  });

  it('is hashed if the ID would exceed 1024 bytes', () => {
    const fits = '\u20ac'.repeat(339);

    expect(Buffer.byteLength(getIdForKey(fits))).to.equal(1024);
    expect(getIdForKey(fits)).to.equal(`orders#${fits}`);
    expect(getIdForKey(`${fits}x`)).to.equal(`orders#${hashKey(`"${fits}x"`)}`);
  });

  it('never collides with a string that imitates its stored form', () => {
    const text = fc.string().map((middle) => `a${middle}z`);
    const keys = fc.oneof(
      fc.array(fc.oneof(text, fc.integer()), { minLength: 1 }),
      fc.record({ id: text }),
      text.map((key) => createHeaderKey(key)),
    );

    fc.assert(
      fc.property(keys, (key) => {
        const stored = getIdForKey(key, '');
        expect(getIdForKey(stored, '')).to.not.equal(stored);
      }),
    );
  });

  it('never collides with a different key or namespace', () => {
    const namespace = fc.constantFrom('', 'a', 'ab', 'sha256:', 'a'.repeat(512));
    const part = fc.oneof(
      fc.string({ unit: fc.constantFrom(...'ab:"[],1'), maxLength: 4 }),
      fc.constantFrom('sha256:', hashKey('["a"]'), 'x'.repeat(511), 'x'.repeat(1024)),
      fc.integer({ min: -1, max: 2 }),
    );
    const key = fc.oneof(
      part,
      fc.array(part, { maxLength: 3 }),
      fc.dictionary(fc.constantFrom('a', 'b'), part),
      part.map((value) => JSON.stringify([value])),
    );
    const seen = new Map<string, string>();
    fc.assert(
      fc.property(namespace, key, (ns, value) => {
        let id: string;
        try {
          id = getIdForKey(value, ns);
        } catch (error) {
          if (error instanceof IdempotencyKeyError && error.missing) return;
          throw error;
        }
        const members = typeof value === 'object' ? Object.entries(value).sort() : String(value);
        const meant = JSON.stringify([ns, Array.isArray(value), members]);

        expect(seen.get(id) ?? meant).to.equal(meant);
        expect(Buffer.byteLength(id)).to.be.at.most(1024);
        seen.set(id, meant);
      }),
      { numRuns: 2000 },
    );
    expect(seen.size).to.be.greaterThan(200);
  });

  for (const [what, part] of [
    ['undefined', undefined],
    ['null', null],
    ['NaN', Number.NaN],
    ['blank text', ' \t\u00a0'],
    ['an empty array', []],
    ['an empty object', {}],
    ['an empty Buffer', Buffer.alloc(0)],
    ['an empty Buffer after a JSON round trip', { type: 'Buffer', data: [] }],
    ['an object with only an empty Buffer', { id: Buffer.alloc(0) }],
    ['an invalid Date', new Date(Number.NaN)],
    ['an object with only empty values', { id: null, note: '', customer: { id: null }, tags: [] }],
    ['an undefined property', { tenant: 't1', order: { id: undefined } }],
    ...[
      'null',
      'order-undefined',
      'order_null',
      'null#42',
      'a|NaN|b',
      'undefined:17',
      'a-[object Promise]',
    ].map((text) => [`"${text}"`, text]),
  ] as [string, unknown][]) {
    it(`is missing if the key or an array item is ${what}`, () => {
      for (const key of [part, ['t1', part], ['t1', [part]]]) {
        expect(expectKeyError(() => getIdForKey(key))).to.include({
          missing: true,
          method: 'orders',
        });
      }
    });
  }

  it('does not let the method run if it is an empty Buffer', async () => {
    const ids = [Buffer.alloc(0), Buffer.alloc(0), Buffer.of(0)];

    expect(await collectReceipts(ids, { key: (id) => id })).to.deep.equal([
      'ERR_IDEMPOTENCY_KEY',
      'ERR_IDEMPOTENCY_KEY',
      1,
    ]);
  });

  it('is valid if it is another object whose `type` is "Buffer"', () => {
    for (const key of [
      { type: 'Buffer' },
      { size: null, type: 'Buffer' },
      { data: [], id: 7, type: 'Buffer' },
    ]) {
      expect(getIdForKey(key, '')).to.equal(hashKey(JSON.stringify(key)));
    }
  });

  it('is invalid if the key or an array item is a boolean', () => {
    for (const key of [true, ['t1', false]]) {
      expect(expectKeyError(() => getIdForKey(key)).missing).to.equal(false);
    }
  });

  class Secret {
    readonly #value = 1;
    read = (): number => this.#value;
  }
  for (const [what, part] of [
    ['a promise', Promise.resolve('o-1')],
    ['a function', () => 'o-1'],
    ['a symbol', Symbol('o-1')],
    ['a Map', new Map([['id', 'o-1']])],
    ['a Set', new Set(['o-1'])],
    ['an infinite number', Infinity],
    ['an integer beyond 2^53', 2 ** 53],
    ['a string with a lone surrogate', 'o\udc001'],
    ['an instance without visible data', new Secret()],
  ] as [string, unknown][]) {
    it(`is invalid if it is or contains ${what}`, () => {
      for (const key of [part, ['t1', part], { order: { id: part } }]) {
        expect(expectKeyError(() => getIdForKey(key))).to.include({
          missing: false,
          method: 'orders',
        });
      }
    });
  }

  it('is invalid if the key function throws, and the error does not quote the request', () => {
    const pay = makeIdempotent(async (body: string) => Promise.resolve(body.length), {
      key: (body) => (JSON.parse(body) as { id: string }).id,
      namespace: 'pay',
    });

    const error = expectKeyError(() => getRecordId(pay, ['card=4111']));
    expect(inspect(error)).to.include('SyntaxError').and.not.include('4111');
    expect(expectKeyError(() => getRecordId(pay, ['null'])).cause).to.be.an.instanceOf(TypeError);
  });

  it('accepts 0, and text that merely contains a word such as "null"', () => {
    for (const key of [0, 'isnull', 'dev.null@example.com', 'undefined-behavior', 'x7Q-NaN']) {
      expect(getIdForKey(key)).to.equal(`orders#${String(key)}`);
      expect(getIdForKey(['t1', key])).to.include(String(key));
    }
  });

  it('accepts empty properties in an object that has a value', () => {
    const values = [null, '', [], {}, [null], { line: null }, false, 'null'];

    expect(new Set(values.map((note) => getIdForKey({ id: 'o-1', note }))).size).to.equal(
      values.length,
    );
  });
});

describe('the `namespace` option', () => {
  const declare = (namespace: unknown) => () =>
    makeIdempotent(async () => Promise.resolve(1), {
      key: () => 'k',
      namespace: namespace as string,
    });

  it('accepts up to 512 bytes without # or @', () => {
    for (const namespace of ['', 'fn/Orders.place', 'a b%23', 'é'.repeat(256)]) {
      expect(declare(namespace)).not.to.throw();
    }
  });

  it('rejects other values at declaration', () => {
    expect(declare(1)).to.throw(TypeError, 'namespace');
    for (const namespace of ['a#b', 'a@b', 'a\ud800', `x${'é'.repeat(256)}`]) {
      expect(declare(namespace)).to.throw(RangeError, 'namespace');
    }
  });
});

describe('an application that adds `toJSON` to BigInt', () => {
  afterEach(() => Reflect.deleteProperty(BigInt.prototype, 'toJSON'));

  for (const [what, options] of Object.entries({
    'the record IDs of its `key`': { key: (id: bigint) => ['acme', id] },
    'the record IDs of the default key': {},
    'its fingerprints': { key: String, fingerprint: (id: bigint) => ({ id }) },
  })) {
    it(`keeps ${what}`, async () => {
      const store = new MemoryStore();
      const send = () => collectReceipts([7n, 2n ** 60n], { store, ...options });
      await send();
      const records = store.records();
      Object.assign(BigInt.prototype, {
        toJSON(this: bigint) {
          return Number(this);
        },
      });

      expect(await send()).to.deep.equal([1, 2]);
      expect(store.records()).to.deep.equal(records);
    });
  }
});
