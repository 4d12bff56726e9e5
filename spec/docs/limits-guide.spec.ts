import { expect } from 'chai';
import {
  currentExecution,
  IdempotencyClaimLostError,
  makeIdempotent,
  MemoryStore,
} from '../../lib/index.js';
import { PaymentFixture } from '../core/engine/fixture.js';
import { captureWarnings } from '../support/capture-warnings.js';
import { deferred } from '../support/deferred.js';
import { FakeProvider } from '../support/docs/fake-provider.js';
import { runEditedExample } from '../support/docs/run-guide-example.js';
import { expectRejection } from '../support/expect-rejection.js';
import { dropRequest } from '../support/intercepted-store.js';

describe('limits.md: change the key or the store when no retries are pending', () => {
  for (const [what, change] of [
    ['key function', { key: (id: string) => ['shop', id] }],
    ['store', { store: new MemoryStore() }],
  ] as const) {
    it(`charges once if the retry precedes a new ${what}, and twice if it follows`, async () => {
      let charges = 0;
      const charge = async (_id: string) => ++charges;
      const options = { namespace: 'pay', key: (id: string) => id, store: new MemoryStore() };
      const payBefore = makeIdempotent(charge, options);
      await payBefore('o-1');

      expect(await payBefore('o-1')).to.equal(1);
      expect(await makeIdempotent(charge, { ...options, ...change })('o-1')).to.equal(2);
    });
  }
});

describe('limits.md: do not modify an argument until the call has finished', () => {
  async function payBoth(waits: boolean): Promise<string[]> {
    const charged: string[] = [];
    const pay = makeIdempotent(async ({ id }: { id: string }) => charged.push(id), {
      namespace: 'pay',
      key: (order) => order.id,
      store: new MemoryStore(),
    });
    const order = { id: 'o-1' };
    const first = pay(order);
    if (waits) await first;
    order.id = 'o-2';
    await Promise.all([first, pay(order)]);
    return charged;
  }

  it('charges each order once', async () => {
    expect(await payBoth(true)).to.deep.equal(['o-1', 'o-2']);
    expect(await payBoth(false)).to.deep.equal(['o-2', 'o-2']);
  });
});

describe('limits.md: save a copy of an argument, and return the ID', () => {
  interface Order {
    readonly cart: string;
    id?: number;
  }

  async function placeEach(orders: readonly Order[], savesCopy: boolean) {
    let saves = 0;
    /** Like TypeORM's `save`, adds the ID to the object that it is given. */
    const save = (row: Order) => Object.assign(row, { id: ++saves });
    const place = makeIdempotent(
      async (order: Order) => (savesCopy ? save({ ...order }).id : void save(order)),
      { namespace: 'place', store: new MemoryStore() },
    );
    const ids = [];
    for (const order of orders) ids.push((await place(order)) ?? order.id);
    return { saves, ids };
  }

  it('runs once for a retry with the same object', async () => {
    const order = { cart: 'c-1' };

    expect(await placeEach([order, order], true)).to.deep.equal({ saves: 1, ids: [1, 1] });
    expect(await placeEach([order, order], false), 'control').to.include({ saves: 2 });
  });

  it('gives the ID to a redelivery', async () => {
    const orders = [{ cart: 'c-1' }, { cart: 'c-1' }];

    expect(await placeEach(orders, true)).to.deep.equal({ saves: 1, ids: [1, 1] });
    expect((await placeEach(orders, false)).ids, 'control').to.deep.equal([1, undefined]);
  });
});

/** Compiles `classes`, calls their `place` twice for one order, and lists the side effects. */
async function listEffects(classes: string, experimentalDecorators: boolean): Promise<string[]> {
  const source = `
    import { Idempotent, MemoryStore } from 'mayfly-idempotency';
    const options = { key: (id: string) => id, store: new MemoryStore() };
    export const effects: string[] = [];
    ${classes}
    await place('o-1');
    await place('o-1');`;
  const environment = { compilerOptions: { experimentalDecorators } };
  return (await runEditedExample<{ effects: string[] }>(source, environment)).effects;
}

describe("limits.md: move an override's side effect to another decorated method", () => {
  const declareOverride = (decorator: string): string => `
    class Orders {
      @Idempotent(options) async place(id: string) { effects.push('charge'); }
    }
    class GiftOrders extends Orders {
      override async place(id: string) {
        await super.place(id);
        await this.sendCard(id);
      }
      ${decorator} async sendCard(id: string) { effects.push('card'); }
    }
    const place = (id: string) => new GiftOrders().place(id);`;

  for (const [dialect, isLegacy] of Object.entries({ standard: false, legacy: true })) {
    it(`sends one card, with ${dialect} decorators`, async () => {
      const advised = await listEffects(declareOverride('@Idempotent(options)'), isLegacy);
      const control = await listEffects(declareOverride(''), isLegacy);

      expect(advised).to.deep.equal(['charge', 'card']);
      expect(control, 'control').to.deep.equal(['charge', 'card', 'card']);
    });
  }
});

describe('limits.md: move code that saves or binds the method below the class definition', () => {
  const declareOrders = (members: string, place: string): string => `
    class Orders {
      ${members}
      @Idempotent(options) async place(id: string) { effects.push('charge'); }
    }
    const place = ${place};`;
  const BINDS_ITSELF = 'constructor() { this.place = this.place.bind(this); }';
  const INSTANCE = 'static instance = new Orders();';
  const BOUND = 'Orders.instance.place.bind(Orders.instance)';
  const ROUTES = '{ place: Orders.prototype.place }';
  const dispatch = (table: string) => `(id: string) => ${table}.place.call(new Orders(), id)`;

  for (const [what, inClass, afterClass] of [
    [
      'an instance that binds its method',
      declareOrders(`${BINDS_ITSELF} ${INSTANCE}`, 'Orders.instance.place'),
      declareOrders(BINDS_ITSELF, 'new Orders().place'),
    ],
    [
      'a bound method',
      declareOrders(`${INSTANCE} static handler = ${BOUND};`, 'Orders.handler'),
      declareOrders(INSTANCE, BOUND),
    ],
    [
      'a method that a static block binds',
      declareOrders(`${INSTANCE} static { Orders.handler = ${BOUND}; }`, 'Orders.handler'),
      declareOrders(INSTANCE, `Orders.handler = ${BOUND}`),
    ],
    [
      'a table of methods',
      declareOrders(`static routes = ${ROUTES};`, dispatch('Orders.routes')),
      `${declareOrders('', dispatch('routes'))} const routes = ${ROUTES};`,
    ],
  ] as const) {
    it(`charges once with ${what}`, async () => {
      expect(await listEffects(afterClass, true)).to.deep.equal(['charge']);
      expect(await listEffects(inClass, true), 'control').to.deep.equal(['charge', 'charge']);
      expect(await listEffects(inClass, false), 'standard').to.deep.equal(['charge']);
    });
  }
});

describe("limits.md: add an expired link's ID to the key", () => {
  /** Returns the link that each of three visits gets. The first link expires after the first. */
  async function listLinks(key: (orderId: string, expiredId: string) => string | string[]) {
    const provider = new FakeProvider();
    const createLink = makeIdempotent(
      async (reference: string, _expiredId: string) => {
        const downstreamKey = currentExecution().downstreamKey('link');
        return (await provider.charge({ reference, amount: 500 }, downstreamKey)).id;
      },
      { namespace: 'link', key, store: new MemoryStore() },
    );
    const expired = await createLink('o-1', 'none');
    return [expired, await createLink('o-1', expired), await createLink('o-1', expired)];
  }

  it('creates one new link', async () => {
    expect(await listLinks((...ids) => ids)).to.deep.equal(['ch_1', 'ch_2', 'ch_2']);
    expect(await listLinks((id) => id), 'control').to.deep.equal(['ch_1', 'ch_1', 'ch_1']);
  });
});

describe('limits.md: use a downstream key for a call that reconnects too late', () => {
  /** A call loses the store, and charges before or after a retry has taken over its key. */
  async function countCharges(protection: 'downstream key' | 'recover', when: 'before' | 'after') {
    const [fixture, provider, takenOver] = [new PaymentFixture(), new FakeProvider(), deferred()];
    const recover = () => provider.charges.length > 0 && { result: provider.charges[0] };
    const options = protection === 'recover' ? { recover } : {};
    async function charge(delay?: Promise<void>) {
      const key = protection === 'recover' ? undefined : currentExecution().downstreamKey('charge');
      await delay;
      return provider.charge({ reference: 'o-1', amount: 500 }, key);
    }

    await captureWarnings(async () => {
      fixture.store.always('renew', dropRequest());
      const cutOff = fixture.pay(options, () =>
        when === 'after' ? charge(takenOver.promise) : charge().then(() => takenOver.promise),
      );
      await fixture.clock.advance(60_000);
      const retry = fixture.pay({ ...options, store: fixture.connectRemoteStore() }, charge);
      await fixture.settleWithin(10_000, retry);
      takenOver.resolve();
      await expectRejection(cutOff, IdempotencyClaimLostError);
    }).finally(() => fixture.close());
    return provider.charges.length;
  }

  it('charges once, whenever the call charges', async () => {
    expect(await countCharges('downstream key', 'before')).to.equal(1);
    expect(await countCharges('downstream key', 'after')).to.equal(1);
  });

  it('control: `recover` prevents a second charge only if the first has happened', async () => {
    expect(await countCharges('recover', 'before')).to.equal(1);
    expect(await countCharges('recover', 'after')).to.equal(2);
  });
});
