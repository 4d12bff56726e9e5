import { expect } from 'chai';
import {
  configureIdempotency,
  currentExecution,
  Idempotent,
  IdempotencyCommitError,
  makeIdempotent,
  MemoryStore,
} from '../../../lib/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { expectWarning } from '../../support/capture-warnings.js';
import { expectRejection } from '../../support/expect-rejection.js';

type Work = (tx: object) => Promise<unknown>;

const base = { namespace: '', key: () => 'o-1' };
const run = async () => 'ran';

function define(options: object, fn: () => Promise<unknown> = run) {
  return makeIdempotent(fn, { ...base, store: new MemoryStore(), transaction: true, ...options });
}

/** Creates a mock that has every method, as jest-mock-extended does. */
function createDeepMock(overrides: Record<PropertyKey, unknown> = {}): never {
  return new Proxy(() => undefined, {
    get: (_target, name) => (name === 'then' ? undefined : (overrides[name] ?? createDeepMock())),
  }) as never;
}

describe('The transaction option', () => {
  it('rejects invalid values', () => {
    for (const transaction of ['yes', null, new Map(), { isolation: 'snapshot' }, { ttl: 1 }]) {
      expect(() => define({ transaction })).to.throw(TypeError, '`transaction`');
    }
    expect(() => define({ transaction: { timeout: 0 } })).to.throw(RangeError);
  });

  it('requires `key` if it is a function', () => {
    const options = { namespace: 'orders', transaction: () => true as const };

    expect(() => makeIdempotent(run, options)).to.throw(TypeError, 'requires `key`');
  });

  it('rejects a function that returns no transaction', async () => {
    for (const value of [undefined, null, false, Promise.resolve({})]) {
      const error = await expectRejection(define({ transaction: () => value })(), TypeError);

      expect(error.message).to.include('tx ?? true');
    }
  });

  it('rejects a store without transactions', async () => {
    const store = Object.assign(new MemoryStore(), { transactions: undefined });

    expect((await expectRejection(define({ store })(), TypeError)).message).to.include(
      'PostgresStore',
    );
  });

  it('ignores an unrelated `transactions` property of a custom store', async () => {
    const store = Object.assign(new MemoryStore(), { transactions: 3 });

    expect(await makeIdempotent(run, { ...base, store })()).to.equal('ran');
    await expectRejection(define({ store })(), TypeError);
  });

  it('rejects commitWith()', async () => {
    const store = new MemoryStore({ applyWrites: () => undefined });
    const method = define({ store }, async () => currentExecution().commitWith([{ Put: {} }]));

    expect((await expectRejection(method(), TypeError)).message).to.include('`transaction`');
  });

  it('keeps a decorated method async, as MikroORM requires', () => {
    expect(define({}).constructor.name).to.equal('AsyncFunction');
  });

  it('rejects store.transaction() after an await, without the option, or without a mock', async () => {
    const store = new MemoryStore({ transaction: {} });
    const early = async () => store.transaction();

    expect(() => store.transaction()).to.throw(TypeError, 'first `await`');
    await expectRejection(define({ store }, () => run().then(early))(), TypeError);
    await expectRejection(define({ store, transaction: false }, early)(), TypeError);
    expect((await expectRejection(define({}, early)())).message).to.include('transaction: mock');
  });

  describe('with a replaced store', () => {
    class MockedOrders {
      readonly transactions: unknown[] = [];
      readonly store: PostgresStore;

      constructor($transaction: (work: Work) => unknown) {
        this.store = new PostgresStore({ client: createDeepMock({ $transaction }) });
      }

      @Idempotent({ key: (id) => id, store: (self) => self.store, transaction: true })
      async place(id: string) {
        this.transactions.push(this.store.transaction());
        return id;
      }
    }
    const tx = { name: 'mock' };
    const placeTwice = (orders: MockedOrders, overrides: object) =>
      withIdempotencyOverrides(overrides, () =>
        orders.place('o-1').then(() => orders.place('o-1')),
      );

    it('uses the transaction of a deep-mocked Prisma client', async () => {
      const orders = new MockedOrders((work) => work(tx));

      await placeTwice(orders, { store: new MemoryStore() });
      expect(orders.transactions).to.deep.equal([tx]);

      await expectWarning('MAYFLY_DISABLED', () => placeTwice(orders, { enabled: false }));
      expect(orders.transactions).to.deep.equal([tx, tx, tx]);
    });

    it('uses the configured client, however often tests configure another store', async () => {
      const { store } = new MockedOrders((work) => work(tx));
      const options = { ...base, transaction: true };
      const method = makeIdempotent(async () => store.transaction() === tx, options);
      const restores = [store, new MemoryStore(), new MemoryStore(), new MemoryStore()].map(
        (each) => configureIdempotency({ store: each }),
      );

      try {
        expect(await method()).to.equal(true);
      } finally {
        for (const restore of restores) restore();
      }
    });

    it('explains a mock that does not call its callback', async () => {
      const call = placeTwice(new MockedOrders(() => undefined), { store: new MemoryStore() });

      expect((await expectRejection(call, TypeError)).message).to.include('work(prisma)');
    });

    it('does not use the client if the MemoryStore has a mock transaction', async () => {
      const orders = new MockedOrders(() => expect.fail('The client was used'));

      await placeTwice(orders, { store: new MemoryStore({ transaction: tx }) });

      expect(orders.transactions).to.deep.equal([tx]);
    });

    for (const [code, outcome, records] of [
      ['23505', 'cancelled', 0],
      ['ECONNRESET', 'unknown', 1],
    ] as const) {
      it(`${records ? 'keeps' : 'releases'} the key if the outcome of the commit is ${outcome}`, async () => {
        const store = new MemoryStore();
        const orders = new MockedOrders(async (work) => {
          await work(tx);
          throw Object.assign(new Error('COMMIT failed'), { code });
        });

        const error = await expectRejection(placeTwice(orders, { store }), IdempotencyCommitError);

        expect(error).to.include({ outcome, result: 'o-1' });
        expect(store.size).to.equal(records);
      });
    }
  });
});
