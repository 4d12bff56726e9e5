import { expect } from 'chai';
import {
  getRecordId,
  IdempotencyDefaults,
  Idempotent,
  instanceCodec,
  MemoryStore,
  type ClassDefaults,
} from '../../../lib/index.js';

/*
 * `npm run typecheck` checks this file once for each decorator dialect. It fails if a line that is
 * marked with `@ts-expect-error` compiles.
 */

describe('a class whose constructor is not public', () => {
  it('can be a singleton with a private constructor', async () => {
    @IdempotencyDefaults({ namespace: 'counter', store: (self) => self.store })
    class Counter {
      static readonly create = () => new Counter();
      readonly store = new MemoryStore();
      count = 0;
      private constructor() {}

      @Idempotent({ key: (id) => id })
      async add(_id: string): Promise<void> {
        this.count++;
      }
      @Idempotent({ key: (id) => id })
      static async reset(_id: string): Promise<void> {}
    }
    const counter = Counter.create();

    await counter.add('a');
    await counter.add('a');

    expect(counter.count).to.equal(1);
    expect(getRecordId(Counter.reset, ['a'], Counter)).to.equal('counter.static.reset#a');
  });

  it('can be an abstract base class with a protected constructor', async () => {
    @IdempotencyDefaults({ store: (self) => self.store })
    abstract class Handler<Event> {
      readonly handled: Event[] = [];
      protected constructor(readonly store: MemoryStore) {}

      @Idempotent()
      async handle(event: Event): Promise<void> {
        this.handled.push(event);
      }
    }
    class Signups extends Handler<string> {
      constructor() {
        super(new MemoryStore());
      }
    }
    const signups = new Signups();

    await signups.handle('ada');
    await signups.handle('ada');

    expect(signups.handled).to.deep.equal(['ada']);
  });

  it('can be passed to instanceCodec', () => {
    class Money {
      static readonly of = (cents: number) => new Money(cents);
      private constructor(readonly cents: number) {}
    }
    class Invoice {
      static readonly of = (total: Money) => new Invoice(total);
      protected constructor(readonly total: Money) {}
    }
    const codec = instanceCodec(Invoice, { total: Money });

    const replayed = codec.decode(codec.encode(Invoice.of(Money.of(5)))) as Invoice;

    expect(replayed).to.be.instanceOf(Invoice);
    expect(replayed.total).to.be.instanceOf(Money);
  });
});

describe('@IdempotencyDefaults does not compile', () => {
  it('with a `store` function for another class', () => {
    const defaults: ClassDefaults<{ store: MemoryStore }> = { store: (self) => self.store };

    // @ts-expect-error -- the class has no `store`
    @IdempotencyDefaults(defaults)
    class Orders {
      private constructor(readonly id: string) {}
    }

    expect(Orders).to.be.a('function');
  });

  it('on anything but a class', () => {
    const misuses = [
      () => {
        class Orders {
          // @ts-expect-error -- a method
          @IdempotencyDefaults({})
          async place(): Promise<void> {}
        }
        return Orders;
      },
      () => {
        class Orders {
          // @ts-expect-error -- a legacy decorator receives the class for a static method
          @IdempotencyDefaults({})
          static async place(): Promise<void> {}
        }
        return Orders;
      },
      () => {
        class Orders {
          // @ts-expect-error -- and for a static property
          @IdempotencyDefaults({})
          static readonly limit = 1;
        }
        return Orders;
      },
      // @ts-expect-error -- an object that only looks like a class
      () => IdempotencyDefaults({})({ prototype: {} }),
    ];

    for (const misuse of misuses) expect(misuse).to.throw(TypeError, 'only decorate a class');
  });
});
