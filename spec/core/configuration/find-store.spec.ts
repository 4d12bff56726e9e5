import { expect } from 'chai';
import {
  configureIdempotency,
  IdempotencyDefaults,
  Idempotent,
  makeIdempotent,
  MemoryStore,
} from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { defaultStores } from '../../internals.js';
import { expectRejection } from '../../support/expect-rejection.js';

const VARIABLE = 'MAYFLY_IDEMPOTENCY_TABLE';

/** Declares a method with the given method and class options, and calls it. */
function call(methodOptions: object = {}, classOptions: object = {}): Promise<void> {
  class Orders {
    @Idempotent({ key: () => 'k', namespace: 'orders', ...methodOptions })
    async place(): Promise<void> {}
  }
  IdempotencyDefaults(classOptions)(Orders);
  return new Orders().place();
}

describe('the store of a call', () => {
  const levels = ['environment', 'process', 'class', 'method', 'test'];
  /** The tables that received a claim, in order. */
  let tables: string[];

  beforeEach(() => {
    tables = [];
    for (const table of [...levels.map((level) => `of-${level}`), 'never', 'one', 'two']) {
      const store = new MemoryStore();
      const claim = store.claim.bind(store);
      store.claim = (request) => {
        tables.push(table);
        return claim(request);
      };
      defaultStores.set(table, store);
    }
  });
  afterEach(() => {
    delete process.env[VARIABLE];
    defaultStores.clear();
  });

  it('comes from the most specific configuration level that sets `store` or `table`', async () => {
    const store = new MemoryStore();
    process.env[VARIABLE] = 'of-environment';
    await call();
    const restore = configureIdempotency({ table: 'of-process' });
    try {
      await call();
      await call({}, { table: 'of-class' });
      await call({ table: 'of-method' }, { store });
      await withIdempotencyOverrides({ store }, () =>
        withIdempotencyOverrides({ table: 'of-test' }, () => call({ store })),
      );
      expect(store.size).to.equal(0);
      await call({ store }, { table: 'never' });
    } finally {
      restore();
    }

    expect(tables).to.deep.equal(levels.map((level) => `of-${level}`));
    expect(store.size).to.equal(1);
  });

  it('is resolved on each call, not when the method is declared', async () => {
    const stores: MemoryStore[] = [];
    const own = { key: () => 'k', namespace: 'own', store: () => stores.at(-1)! };
    const place = makeIdempotent(async () => {}, own);
    const later = makeIdempotent(async () => {}, { key: () => 'k', namespace: 'later' });

    for (const table of ['one', 'two']) {
      stores.push(new MemoryStore());
      process.env[VARIABLE] = table;
      await place();
      await later();
    }

    expect(stores.map(({ size }) => size)).to.deep.equal([1, 1]);
    expect(tables).to.deep.equal(['one', 'two']);
  });

  it('is required before the method runs, and the error names the method', async () => {
    process.env[VARIABLE] = '';
    const missing = [undefined, null, 'orders', { claim: () => undefined }, Promise.resolve({})];
    const fail = (): never => {
      throw new Error('not configured');
    };
    const stores = [...missing.map((store) => () => store), fail].map((store) => ({ store }));
    let runs = 0;
    for (const methodOptions of [{}, ...stores] as object[]) {
      const place = makeIdempotent(async () => ++runs, {
        namespace: 'orders',
        key: () => 'k',
        ...methodOptions,
      });
      const error = await expectRejection(place(), TypeError);
      expect(error.message).to.include('makeIdempotent(orders)');
    }
    expect(runs).to.equal(0);
  });

  it('can come from the instance if the method is bound to it', async () => {
    class Shop {
      readonly idem = new MemoryStore();
      @Idempotent({ key: () => 'k', namespace: 'shop', store: (self) => self.idem })
      async buy(): Promise<void> {}
    }
    const shop = new Shop();
    const { buy } = shop;

    await expectRejection(Reflect.apply(buy, undefined, []), TypeError);
    await buy.bind(shop)();

    expect(shop.idem.size).to.equal(1);
  });
});
