import { expect } from 'chai';
import {
  IdempotencyDefaults,
  Idempotent,
  makeIdempotent,
  MemoryStore,
  runIdempotent,
} from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { byId, order, useStorePerTest, type Order } from '../decorator/support.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { captureWarnings, expectWarning } from '../../support/capture-warnings.js';

type Operation = (order: Order) => Promise<string>;

/** Evaluates a class declaration, as loading its module would. */
function loadOrders(): Operation {
  class Orders {
    @Idempotent({ key: byId })
    async create({ id }: Order): Promise<string> {
      return `created ${id}`;
    }
  }
  return Orders.prototype.create.bind(new Orders());
}

function loadEditedOrders(): Operation {
  class Orders {
    @Idempotent({ key: byId })
    async create({ id }: Order): Promise<string> {
      return `edited ${id}`;
    }
  }
  return Orders.prototype.create.bind(new Orders());
}

const PAYMENTS = { key: byId, namespace: 'payments' };
const createCharge = (options = {}): Operation =>
  makeIdempotent(async ({ id }: Order) => `charged ${id}`, { ...PAYMENTS, ...options });
const createRefund = (options = {}): Operation =>
  makeIdempotent(async ({ id }: Order) => `refunded ${id}`, { ...PAYMENTS, ...options });

class Gateway {
  readonly table: string = 'none';
  @Idempotent({ key: byId })
  async save({ id }: Order): Promise<string> {
    return `${this.table} ${id}`;
  }
}

describe('the collision rule', () => {
  const store = useStorePerTest();

  const collisions: Readonly<Record<string, readonly [() => Operation, () => Operation]>> = {
    'two classes with the same name': [loadOrders, loadEditedOrders],
    'two functions with the same namespace': [createCharge, createRefund],
    'a method and a function': [loadOrders, () => createCharge({ namespace: 'Orders.create' })],
  };
  for (const [title, [loadFirst, loadSecond]] of Object.entries(collisions)) {
    it(`rejects both if they are loaded before either runs: ${title}`, async () => {
      const first = loadFirst();
      await new Promise(setImmediate);
      const second = loadSecond();

      for (const call of [first, second, first]) await expectRejection(call(order), TypeError);
      expect(store().ids).to.deep.equal([]);
    });

    it(`rejects only the second if the first has already run: ${title}`, async () => {
      const first = loadFirst();
      const result = await first(order);

      await expectRejection(loadSecond()(order), TypeError);
      expect(await first(order)).to.equal(result);
    });
  }

  it('names the other method, also if the store is injected', async () => {
    @IdempotencyDefaults({ store: (self) => self.store })
    class Orders {
      readonly store = new MemoryStore();
      @Idempotent({ key: byId, namespace: 'orders' })
      async place(_order: Order): Promise<void> {}
      @Idempotent({ key: byId, namespace: 'orders' })
      async cancel(_order: Order): Promise<void> {}
    }

    const error = await expectRejection(new Orders().place(order), TypeError);
    expect(error.message).to.include('Orders.cancel').and.include('Orders.place');
  });

  it('rejects anonymous subclasses with different source text', async () => {
    const users = new (class extends Gateway {
      override readonly table = 'users';
    })();
    const groups = new (class extends Gateway {
      override readonly table = 'groups';
    })();

    expect(await users.save(order)).to.equal('users o1');
    await expectRejection(groups.save(order), TypeError);
  });

  it('in development, warns once about edited code but rejects a different name', async () => {
    await loadOrders()(order);
    process.env['NODE_ENV'] = 'development';
    try {
      const warnings = await captureWarnings(async () => {
        expect(await loadEditedOrders()(order)).to.equal('created o1');
        expect(await loadEditedOrders()({ id: 'o2' })).to.equal('edited o2');
      });

      expect(warnings.map(({ code }) => code)).to.deep.equal(['MAYFLY_CODE_CHANGED']);
      await expectRejection(createCharge({ namespace: 'Orders.create' })(order), TypeError);
    } finally {
      delete process.env['NODE_ENV'];
    }
  });

  it('accepts classes and wrappers that concurrent requests create', async () => {
    for (const load of [loadOrders, createCharge]) {
      const operations = Array.from({ length: 20 }, () => load());
      await Promise.all(operations.map((call, index) => call({ id: String(index) })));
    }

    expect(store().size).to.equal(40);
  });

  it('accepts the same namespace on different stores', async () => {
    const injected = new MemoryStore();
    const operations = [
      createCharge(),
      createRefund({ store: () => injected }),
      createRefund({ store: new MemoryStore() }),
    ];

    const results = await Promise.all(operations.map((call) => call(order)));
    expect(results).to.deep.equal(['charged o1', 'refunded o1', 'refunded o1']);
  });

  it('ignores a function that an earlier test declared but never called', async () => {
    withIdempotencyOverrides({ store: new MemoryStore() }, createRefund);

    expect(await createCharge()(order)).to.equal('charged o1');
  });

  it('ignores a function that an earlier test called without protection', async () => {
    const refund = createRefund();
    await expectWarning('MAYFLY_DISABLED', () =>
      withIdempotencyOverrides({ enabled: false }, () => refund(order)),
    );

    expect(await createCharge()(order)).to.equal('charged o1');
  });

  it('lets tests that override the store load two applications', async () => {
    const loadAndCall = (): Promise<string> => {
      loadEditedOrders();
      return loadOrders()(order);
    };

    expect(await withIdempotencyOverrides({ store: new MemoryStore() }, loadAndCall)).to.equal(
      'created o1',
    );
  });

  it('still finds a collision within one class if a test overrides the store', async () => {
    class Seats {
      @Idempotent({ key: byId, namespace: 'seats' })
      async book(_order: Order): Promise<void> {}
      @Idempotent({ key: byId, namespace: 'seats' })
      async cancel(_order: Order): Promise<void> {}
    }
    const seats = new Seats();

    await expectRejection(
      withIdempotencyOverrides({ store: new MemoryStore() }, () => seats.book(order)),
      TypeError,
    );
  });

  it('does not carry a collision over to another store', async () => {
    let current = new MemoryStore();
    const options = { store: () => current };
    createRefund(options);
    await expectRejection(createCharge(options)(order), TypeError);

    current = new MemoryStore();
    expect(await createCharge(options)(order)).to.equal('charged o1');
  });

  it("exempts runIdempotent and the namespace ''", async () => {
    await createCharge()(order);
    await createCharge({ namespace: '' })(order);

    expect(await runIdempotent(order, () => 'other', PAYMENTS)).to.include({
      result: 'charged o1',
    });
    expect(await createRefund({ namespace: '' })(order)).to.equal('charged o1');
  });

  it('accepts subclasses from one factory that each have a `namespace`', async () => {
    const createGateway = (table: string): Gateway => {
      @IdempotencyDefaults({ namespace: table })
      class Table extends Gateway {
        override readonly table = table;
      }
      return new Table();
    };

    for (const repository of ['users', 'groups'].map(createGateway)) {
      expect(await repository.save(order)).to.equal(`${repository.table} o1`);
    }
  });

  it('accepts one function that is called on objects of different classes', async () => {
    const charge = createCharge();

    for (const self of [new Map(), new Gateway(), undefined]) {
      expect(await charge.call(self, order)).to.equal('charged o1');
    }
  });
});
