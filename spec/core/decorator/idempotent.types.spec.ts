import { expect } from 'chai';
import {
  configureIdempotency,
  IdempotencyDefaults,
  Idempotent,
  jsonCodec,
  makeIdempotent,
  type AsyncMethod,
  type IdempotencyStore,
  type IdempotentDecorator,
  type MethodOptions,
} from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { byId, RecordingStore, useStorePerTest, type Order } from './support.js';

/*
 * `npm run typecheck` checks this file once for each decorator dialect. It fails if a line that is
 * marked with `@ts-expect-error` compiles.
 */

type Equal<X, Y> =
  (<T>() => T extends X ? 1 : 2) extends <T>() => T extends Y ? 1 : 2 ? true : false;

/** Compiles only when the value's type is exactly `T`, which rules out `any`. */
function exactly<T>() {
  return <U>(value: U & (Equal<T, U> extends true ? unknown : never)): U => value;
}

class Receipt {
  constructor(readonly total: number) {}
}

describe('option types', () => {
  it('are inferred from the decorated method or class', () => {
    @IdempotencyDefaults({ ttl: 60, store: (self) => exactly<Orders>()(self).store })
    class Orders {
      readonly store: IdempotencyStore = new RecordingStore();
      static readonly shared: IdempotencyStore = new RecordingStore();

      @Idempotent({
        key(o, count) {
          return [exactly<Orders>()(this).store, exactly<Order>()(o), exactly<number>()(count)];
        },
        when: (o, count) => exactly<Order>()(o).id !== '' && exactly<number>()(count) > 0,
        store: (self) => exactly<Orders>()(self).store,
        fingerprint: (o) => exactly<Order>()(o),
        recordResultIf: (result) => exactly<Receipt>()(result).total > 0,
        onReplay: (result) => new Receipt(exactly<Receipt>()(result).total),
        context: (_o, count) => ({ getRemainingTimeInMillis: () => exactly<number>()(count) }),
      })
      async reserve(_order: Order, count: number): Promise<Receipt> {
        return new Receipt(count);
      }
      @Idempotent({ key: (o) => o?.id, store: (self) => exactly<typeof Orders>()(self).shared })
      static async cancel(_order?: Order): Promise<void> {}
      @Idempotent({ key: (...numbers) => exactly<number[]>()(numbers), codec: jsonCodec })
      rest(..._numbers: number[]): PromiseLike<number> {
        return Promise.resolve(1);
      }
    }
    class Repository<T extends Order> {
      @Idempotent({ key: (entity) => entity.id })
      async save(_entity: T): Promise<void> {}
    }

    expect([Orders, Repository]).to.have.length(2);
  });

  it('are inferred from the function passed to makeIdempotent', () => {
    const charge = async (_order: Order, amount: number): Promise<Receipt> => new Receipt(amount);
    const wrapped = makeIdempotent(charge, {
      key: (o, amount) => [exactly<Order>()(o).id, exactly<number>()(amount)],
      namespace: 'charge',
    });

    expect(exactly<typeof charge>()(wrapped)).to.be.a('function');
  });

  it('reject options that do not match the method', () => {
    const define = (): unknown => {
      class Wrong {
        // @ts-expect-error there is no orderID
        @Idempotent({ key: (o) => o.orderID })
        async misspelt(_order: Order): Promise<void> {}
        // @ts-expect-error the key function must be synchronous
        @Idempotent({ key: async (o: Order) => Promise.resolve(o.id) })
        async promised(_order: Order): Promise<void> {}
        // @ts-expect-error the class has no store
        @Idempotent({ store: (self) => self.store })
        async noStore(_order: Order): Promise<void> {}
        // @ts-expect-error a replay must have the method's result type
        @Idempotent({ onReplay: (result: string) => result })
        async otherResult(): Promise<number> {
          return 1;
        }
        // @ts-expect-error there is no option tll
        @Idempotent({ tll: 3600 })
        async unknownOption(): Promise<void> {}
        // @ts-expect-error the method returns a promise only sometimes
        @Idempotent({ ttl: 3600 })
        sometimes(): number | Promise<number> {
          return 1;
        }
      }
      return Wrong;
    };
    const same = async (given: Order): Promise<Order> => given;
    const calls = (): unknown[] => [
      // @ts-expect-error a function requires a namespace
      makeIdempotent(same, { key: byId }),
      // @ts-expect-error the function does not return a promise
      makeIdempotent((o: Order) => o.id.length, { namespace: 'length' }),
      // @ts-expect-error the key function must be synchronous
      makeIdempotent(same, { namespace: 'same', key: async () => 'k' }),
    ];

    expect(define).to.throw(TypeError);
    expect(calls).to.throw(TypeError);
  });

  it('reject `store` together with `table`', () => {
    const store: IdempotencyStore = new RecordingStore();
    const table = ['orders'].join(); // Typed as string, not as a literal.
    const entryPoints: readonly (() => unknown)[] = [
      () => {
        @IdempotencyDefaults({ store: () => store, table })
        class Orders {}
        return Orders;
      },
      () => makeIdempotent(async () => 1, { namespace: 'orders', store, table }),
      () => configureIdempotency({ store, table }),
      () => withIdempotencyOverrides({ store, table }, () => 1),
    ];
    for (const configure of entryPoints) expect(configure).to.throw(TypeError, 'table');
  });
});

it('a decorated method keeps its type', () => {
  class Lookup {
    @Idempotent({ key: (o) => o.id })
    async same<T extends Order>(given: T): Promise<T> {
      return given;
    }
    async find(id: string): Promise<'by name'>;
    async find(id: number): Promise<'by number'>;
    @Idempotent({ key: (id) => String(id) })
    async find(id: unknown): Promise<unknown> {
      return typeof id === 'string' ? 'by name' : 'by number';
    }
  }
  const use = (lookup: Lookup): unknown[] => [
    exactly<Promise<'by name'>>()(lookup.find('a')),
    exactly<Promise<'by number'>>()(lookup.find(1)),
    exactly<Promise<Order & { extra: 1 }>>()(lookup.same({} as Order & { extra: 1 })),
  ];

  expect(use).to.be.a('function');
});

/** A custom decorator that forwards its options. */
function CustomIdempotent<This, M extends AsyncMethod>(
  options?: MethodOptions<This, Parameters<M>, Awaited<ReturnType<M>>>,
): IdempotentDecorator<This, M> {
  return Idempotent<This, M>(options);
}

describe('a custom decorator', () => {
  const store = useStorePerTest();

  it('can be stored in a variable or wrap @Idempotent generically', async () => {
    const hourly = Idempotent({ ttl: 3600 });
    class Letters {
      @hourly
      async send(_letter: string, _express?: boolean): Promise<void> {}
      @hourly
      static async weigh(_weight: number): Promise<void> {}
      @CustomIdempotent({ key: (letter) => letter.toUpperCase() })
      async post(_letter: string): Promise<void> {}
    }

    await new Letters().send('a');
    await Letters.weigh(2);
    await new Letters().post('a');

    expect(store().ids.at(-1)).to.equal('Letters.post#A');
    expect(store().size).to.equal(3);
  });
});
