import { expect } from 'chai';
import {
  configureIdempotency,
  Idempotent,
  makeIdempotent,
  MemoryStore,
  runIdempotent,
} from '../../lib/index.js';
import { header } from '../../lib/integrations/http/index.js';
import { InterceptedStore } from '../support/intercepted-store.js';
import {
  CHARGED_AGAIN,
  collectReceipts,
  ONCE_EACH,
  settle,
  type ChargeOptions,
} from '../support/docs/receipts.js';

const NEVER_CHARGED = [1, 1, 1];
const INVALID = 'ERR_IDEMPOTENCY_KEY';

type Key<Request> = (request: Request) => string | number | object | null;

interface KeyChoice<Request> {
  readonly first: Request;
  /** What changes on a retry. */
  readonly retry?: Partial<Request>;
  /** What is different about a second request. */
  readonly other: Partial<Request>;
  readonly advised: Key<Request>;
  /** Omitted for the default key. */
  readonly control?: Key<Request>;
  readonly controlReceipts: readonly unknown[];
}

function itChargesOnce<Request extends object>(advice: string, choice: KeyChoice<Request>): void {
  const { first, retry, other, advised, control, controlReceipts } = choice;
  const requests = [first, { ...first, ...retry }, { ...first, ...other }];

  it(advice, async () => {
    expect(await collectReceipts(requests, { key: advised })).to.deep.equal(ONCE_EACH);
    expect(await collectReceipts(requests, control ? { key: control } : {})).to.deep.equal(
      controlReceipts,
    );
  });
}

describe('keys.md: choose a key', () => {
  itChargesOnce('that is a business ID, not an ID that a queue or Lambda assigns', {
    first: { deliveryId: 'd-1', orderId: 'o-1' },
    retry: { deliveryId: 'd-2' },
    other: { deliveryId: 'd-3', orderId: 'o-2' },
    advised: (job) => job.orderId,
    control: (job) => job.deliveryId,
    controlReceipts: CHARGED_AGAIN,
  });

  itChargesOnce('that separate refunds cannot share', {
    first: { id: 'r-1', chargeId: 'ch-1', cents: 500 },
    other: { id: 'r-2' },
    advised: (refund) => refund.id,
    control: (refund) => [refund.chargeId, refund.cents],
    controlReceipts: NEVER_CHARGED,
  });

  itChargesOnce("with the event's type, if one method handles several", {
    first: { orderId: 'o-1', type: 'paid' },
    other: { type: 'shipped' },
    advised: (event) => [event.orderId, event.type],
    control: (event) => event.orderId,
    controlReceipts: NEVER_CHARGED,
  });

  it("that is the event's ID, if a type can repeat", async () => {
    const events = ['paused', 'resumed', 'paused'].map((type, id) => ({
      id,
      orderId: 'o-1',
      type,
    }));
    type OrderEvent = (typeof events)[number];
    async function listChanges(key: Key<OrderEvent>): Promise<string[]> {
      const changes: string[] = [];
      const options = { namespace: 'apply', key, store: new MemoryStore() };
      const apply = makeIdempotent(async ({ type }: OrderEvent) => changes.push(type), options);
      for (const event of [...events, ...events]) await apply(event);
      return changes;
    }

    expect(await listChanges((e) => e.id)).to.deep.equal(['paused', 'resumed', 'paused']);
    expect(await listChanges((e) => [e.orderId, e.type])).to.deep.equal(['paused', 'resumed']);
  });

  describe('that is not a value that `toJSON` masks', () => {
    const mask = (value: string) => ({ value, toJSON: () => '<redacted>' });
    const ann = { customerId: 'c-1', account: mask('account of ann') };
    const bob = { customerId: 'c-2', account: mask('account of bob') };
    const pay = (options: ChargeOptions<typeof ann>) => collectReceipts([ann, ann, bob], options);

    it('pays each customer once with an ID that is not secret', async () => {
      expect(await pay({ key: (payout) => payout.customerId })).to.deep.equal(ONCE_EACH);
    });

    it("control: gives Bob Ann's result if the key has the masked value", async () => {
      expect(await pay({ key: (payout) => payout.account })).to.deep.equal(NEVER_CHARGED);
      expect(await pay({ key: (payout) => [payout.account, 'may'] })).to.deep.equal(NEVER_CHARGED);
    });

    it('control: does so with the default key, if only the masked value differs', async () => {
      const accounts = [ann.account, ann.account, bob.account].map((account) => ({ account }));

      expect(await collectReceipts(accounts, {})).to.deep.equal(NEVER_CHARGED);
    });

    it('notices another customer in a fingerprint of the ID, but not of the masked value', async () => {
      const compare = (field: keyof typeof ann) =>
        pay({ key: () => 'p-1', fingerprint: (payout) => payout[field] });

      expect(await compare('customerId')).to.eql([1, 1, 'ERR_IDEMPOTENCY_PAYLOAD_MISMATCH']);
      expect(await compare('account')).to.eql(NEVER_CHARGED);
    });
  });

  itChargesOnce('that is an array instead of a joined string', {
    first: { tenantId: 'a-b', id: 'c' },
    other: { tenantId: 'a', id: 'b-c' },
    advised: (order) => [order.tenantId, order.id],
    control: (order) => `${order.tenantId}-${order.id}`,
    controlReceipts: NEVER_CHARGED,
  });

  itChargesOnce("with a schedule's name as well as its time", {
    first: { name: 'bill-c-1', time: '2027-01-01T00:00:00Z' },
    other: { name: 'bill-c-2' },
    advised: (schedule) => [schedule.name, schedule.time],
    control: (schedule) => schedule.time,
    controlReceipts: NEVER_CHARGED,
  });

  const byHeader = header('Idempotency-Key', { scope: () => 'u-1' });
  const request = { method: 'POST', url: '/pay', headers: { 'idempotency-key': 'k-1' }, body: {} };
  itChargesOnce('that distinguishes the calls of one HTTP request', {
    first: { request, orderId: 'o-1' },
    other: { orderId: 'o-2' },
    advised: (call) => [byHeader(call.request), call.orderId],
    control: (call) => byHeader(call.request),
    controlReceipts: NEVER_CHARGED,
  });

  it('with a fingerprint of the order, or each call hashes the whole body again', async () => {
    const orders = ['o-1', 'o-2', 'o-3'].map((id) => ({ id, cents: 500 }));
    async function payEach(options: { fingerprint?: (order: object) => object }) {
      let reads = 0;
      const batch = { ...request, body: { toJSON: () => (reads++, orders) } };
      const receipts = await collectReceipts([...orders, ...orders, { id: 'o-1', cents: 700 }], {
        key: (order) => [byHeader(batch), order.id],
        ...options,
      });
      return { reads, receipts };
    }

    expect(await payEach({ fingerprint: (order) => order })).to.deep.equal({
      reads: 0,
      receipts: [1, 2, 3, 1, 2, 3, 'ERR_IDEMPOTENCY_PAYLOAD_MISMATCH'],
    });
    expect(await payEach({}), 'control').to.include({ reads: 7 });
  });

  itChargesOnce('with the tenant', {
    first: { tenantId: 'acme', id: 'o-1' },
    other: { tenantId: 'globex' },
    advised: (order) => [order.tenantId, order.id],
    control: (order) => order.id,
    controlReceipts: NEVER_CHARGED,
  });

  itChargesOnce("with the authenticated tenant, not the one in the request's body", {
    first: { user: { tenantId: 'acme' }, body: { tenantId: 'acme', id: 'o-1' } },
    other: { user: { tenantId: 'globex' } },
    advised: ({ user, body }) => [user.tenantId, body.id],
    control: ({ body }) => [body.tenantId, body.id],
    controlReceipts: NEVER_CHARGED,
  });

  itChargesOnce('instead of the default, if the payload has a timestamp', {
    first: { id: 'o-1', sentAt: 1 },
    retry: { sentAt: 2 },
    other: { id: 'o-2' },
    advised: (order) => order.id,
    controlReceipts: CHARGED_AGAIN,
  });

  itChargesOnce('instead of the default, if the library rejects a field', {
    first: { attemptsMade: 0, data: { orderId: 'o-1' } },
    retry: { attemptsMade: 1 },
    other: { data: { orderId: 'o-2' } },
    advised: (job) => job.data.orderId,
    controlReceipts: [INVALID, INVALID, INVALID],
  });

  it('instead of the default, if the function is a callback of `map`', async () => {
    async function billTwice(options: { key?: Key<{ id: string }> }): Promise<string[]> {
      const charged: string[] = [];
      const charge = makeIdempotent(async ({ id }: { id: string }) => charged.push(id), {
        namespace: 'charge',
        store: new MemoryStore(),
        ...options,
      });
      const orders = [{ id: 'o-1' }, { id: 'o-2' }];
      await Promise.all(orders.map(charge));
      await Promise.all([...orders, { id: 'o-3' }].map(charge));
      return charged;
    }

    expect(await billTwice({ key: (order) => order.id })).to.deep.equal(['o-1', 'o-2', 'o-3']);
    expect(await billTwice({})).to.deep.equal(['o-1', 'o-2', 'o-1', 'o-2', 'o-3']);
  });

  class Payment {
    readonly currency = 'usd';
    readonly #id: string;
    constructor(id: string) {
      this.#id = id;
    }
    getId(): string {
      return this.#id;
    }
  }
  itChargesOnce('instead of the default, if an argument has private fields', {
    first: { payment: new Payment('p-1') },
    other: { payment: new Payment('p-2') },
    advised: ({ payment }) => payment.getId(),
    controlReceipts: NEVER_CHARGED,
  });

  class OrderId {
    readonly kind = 'order';
    readonly #value: string;
    constructor(value: string) {
      this.#value = value;
    }
    toString(): string {
      return this.#value;
    }
  }
  itChargesOnce("that is the ID's value, if the ID has private fields", {
    first: { id: new OrderId('o-1') },
    other: { id: new OrderId('o-2') },
    advised: (order) => order.id.toString(),
    control: (order) => order.id,
    controlReceipts: NEVER_CHARGED,
  });

  itChargesOnce('that wraps free text in an object', {
    first: { fileName: 'report_null' },
    other: { fileName: 'report' },
    advised: ({ fileName }) => ({ fileName }),
    control: ({ fileName }) => fileName,
    controlReceipts: [INVALID, INVALID, 1],
  });

  it('that keeps required parts in an array', async () => {
    const orders = [500, 700].map((cents) => ({ tenant: 'acme', id: null, cents }));

    expect(await collectReceipts(orders, { key: ({ tenant, id }) => [tenant, id] })).to.deep.equal([
      INVALID,
      INVALID,
    ]);
    expect(
      await collectReceipts(orders, { key: ({ tenant, id }) => ({ tenant, id }) }),
    ).to.deep.equal([1, 1]);
  });

  it('that is an array, because a template can hide a missing value', async () => {
    // The producer has renamed the field.
    const events = ['o-1', 'o-2', 'o-3'].map((id) => ({ order_id: id, type: 'paid' }));
    const send = (key: Key<{ orderId: string; type: string }>) =>
      collectReceipts(events as never[], { key });

    expect(await send((e) => [e.orderId, e.type])).to.deep.equal([INVALID, INVALID, INVALID]);
    expect(await send((e) => `order-${e.orderId}`)).to.deep.equal([INVALID, INVALID, INVALID]);
    expect(await send((e) => `${e.orderId}-${e.type}`)).to.deep.equal(NEVER_CHARGED);
  });

  it("that reads the service's tenant", async () => {
    async function payForTenants(includesTenant: boolean): Promise<number[]> {
      let charges = 0;
      class Checkout {
        constructor(readonly tenantId: string) {}

        @Idempotent({
          store: new MemoryStore(),
          key(id) {
            return includesTenant ? [this.tenantId, id] : id;
          },
        })
        async pay(_id: string): Promise<number> {
          return ++charges;
        }
      }
      const pay = (tenantId: string) => new Checkout(tenantId).pay('o-1');
      return [await pay('acme'), await pay('acme'), await pay('globex')];
    }

    expect(await payForTenants(true)).to.deep.equal(ONCE_EACH);
    expect(await payForTenants(false)).to.deep.equal(NEVER_CHARGED);
  });
});

describe('keys.md: give a namespace to', () => {
  it('the application that joins a table', async () => {
    async function share(namespace?: string): Promise<unknown[]> {
      const records = new MemoryStore();
      let charges = 0;
      const pay = () => runIdempotent('o-1', () => ++charges, { namespace: 'pay', store: records });
      await pay();
      const undo = configureIdempotency(namespace === undefined ? {} : { namespace });
      const { status: ofNewApplication } = await pay().finally(undo);
      const { status: ofRetry } = await pay();
      return [ofNewApplication, ofRetry, charges];
    }

    expect(await share('staging')).to.deep.equal(['executed', 'replayed', 2]);
    expect(await share()).to.deep.equal(['replayed', 'replayed', 1]);
  });

  /** Charges and then refunds one order twice, with functions from one factory. */
  async function chargeAndRefund(namespaces: readonly string[], areSeparateProcesses: boolean) {
    const records = new MemoryStore();
    const effects: string[] = [];
    const operations = ['charge', 'refund'].map((name, index) =>
      makeIdempotent(async (_id: string) => effects.push(name), {
        namespace: namespaces[index]!,
        store: areSeparateProcesses ? new InterceptedStore(records) : records,
      }),
    );
    for (const operation of [...operations, ...operations]) await operation('o-1');
    return effects;
  }

  for (const [what, areSeparateProcesses, shared] of [
    ['each function from a factory', false, 'orders'],
    ['each operation in another process', true, 'orders'],
    ["each operation, because '' does not separate them", false, ''],
  ] as const) {
    it(what, async () => {
      const own = ['charge', 'refund'];

      expect(await chargeAndRefund(own, areSeparateProcesses)).to.deep.equal(own);
      expect(await chargeAndRefund([shared, shared], areSeparateProcesses)).to.deep.equal([
        'charge',
      ]);
    });
  }

  it('each operation of runIdempotent', async () => {
    async function run(refundNamespace: string): Promise<string[]> {
      const store = new MemoryStore();
      const effects: string[] = [];
      await runIdempotent('o-1', () => effects.push('charge'), { namespace: 'orders', store });
      const options = { namespace: refundNamespace, store };
      await runIdempotent('o-1', () => effects.push('refund'), options);
      return effects;
    }

    expect(await run('refund')).to.deep.equal(['charge', 'refund']);
    expect(await run('orders')).to.deep.equal(['charge']);
  });

  it('the new one of two methods that collide, as the error says', async () => {
    async function deployRefund(chargeNamespace: string, refundNamespace: string) {
      const records = new MemoryStore();
      const effects: string[] = [];
      const charge = async (_id: string) => effects.push('charge');
      const refund = async (_id: string) => effects.push('refund');
      await makeIdempotent(charge, { namespace: 'orders', store: records })('o-1');

      const store = new InterceptedStore(records);
      await makeIdempotent(charge, { namespace: chargeNamespace, store })('o-1');
      await settle(makeIdempotent(refund, { namespace: refundNamespace, store })('o-1'));
      return effects;
    }

    expect(await deployRefund('orders', 'refund')).to.deep.equal(['charge', 'refund']);
    expect(await deployRefund('charge', 'refund')).to.deep.equal(['charge', 'charge', 'refund']);
    expect(await deployRefund('orders', 'orders')).to.deep.equal(['charge']);
  });
});
