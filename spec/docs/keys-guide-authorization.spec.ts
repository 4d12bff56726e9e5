import { runInThisContext } from 'node:vm';
import { expect } from 'chai';
import {
  configureIdempotency,
  currentExecution,
  makeIdempotent,
  MemoryStore,
} from '../../lib/index.js';
import { manualClock } from '../../lib/testing/index.js';
import { describeLateDuplicate, describeProviderTimeout } from '../support/docs/charging-recipe.js';
import { FakeProvider } from '../support/docs/fake-provider.js';
import { findInlineCode } from '../support/docs/pages.js';
import { settle } from '../support/docs/receipts.js';
import { runGuideExample, type Edit } from '../support/docs/run-guide-example.js';
import { payments, type Order } from '../support/docs/sample-app/orders.js';
import { orders } from '../support/docs/sample-app/saved-orders.js';
import { AFTER_LEASE_MS } from '../support/lease.js';
import { mock } from '../support/mock.js';

interface Call {
  readonly userId: string;
  readonly teamId: string;
  readonly orderId: string;
}
type Pay = (call: Call) => Promise<string>;
type Key = (call: Call) => string | string[];

const ORDER_ID = '3f2b8c1e-7a4d-4e6f-9b0a-5c1d2e3f4a5b';
const BUYER: Call = { userId: 'ann', teamId: 'acme', orderId: ORDER_ID };
const RESPELLED = { ...BUYER, orderId: ORDER_ID.toUpperCase() };
const COLLEAGUE = { ...BUYER, userId: 'amy' };
const STRANGER = { ...BUYER, userId: 'bob', teamId: 'globex' };
const NOT_FOUND = 'Order not found';

/** The guide's `[userId, orderId]`. */
const byUserAndOrder: Key = runInThisContext(
  `({ userId, orderId }) => ${findInlineCode('keys.md', 'userId,')}`,
);
const byTeamAndOrder: Key = (call) => byUserAndOrder({ ...call, userId: call.teamId });
const byOrder: Key = ({ orderId }) => orderId;

const protect = (pay: Pay, key: Key): Pay => makeIdempotent(pay, { namespace: 'pay', key });

/** Loads owned-order.ts, which checks the owner and then calls a method keyed by the row's ID. */
async function loadRecipe(...edits: Edit[]): Promise<Pay> {
  const { Checkout } = await runGuideExample<{
    Checkout: new () => { pay(userId: string, orderId: string): Promise<string> };
  }>('keys.md', '// owned-order.ts', { edits });
  return ({ userId, orderId }) => new Checkout().pay(userId, orderId);
}

/** Makes one call after another. Returns each one's receipt or error message. */
async function send(pay: Pay, ...calls: Call[]): Promise<unknown[]> {
  const answers = [];
  for (const call of calls) answers.push(await settle(pay(call)));
  return answers;
}

describe('keys.md: authorization', () => {
  const clock = manualClock();
  let provider: FakeProvider;
  let deletedIds: Set<string>;
  let restore: () => void;

  /** Every order exists until it is deleted, and belongs to the buyer. */
  async function getOrder(spelling: string) {
    const id = spelling.toLowerCase(); // As in PostgreSQL's `uuid` type.
    if (deletedIds.has(id)) throw new Error(NOT_FOUND);
    return { id, amount: 500, userId: BUYER.userId, teamId: BUYER.teamId };
  }

  beforeEach(() => {
    provider = new FakeProvider().install();
    deletedIds = new Set();
    mock.method(orders, 'get', getOrder);
    restore = configureIdempotency({ store: new MemoryStore(), clock });
  });
  afterEach(() => {
    restore();
    mock.restoreAll();
  });

  describe('owned-order.ts', () => {
    it('refuses a stranger after the buyer has paid', async () => {
      const pay = await loadRecipe();

      expect(await send(pay, BUYER, STRANGER, BUYER)).to.eql(['ch_1', NOT_FOUND, 'ch_1']);
      expect(provider.charges).to.have.length(1);
    });

    it('lets the buyer pay after a stranger has tried', async () => {
      expect(await send(await loadRecipe(), STRANGER, BUYER)).to.eql([NOT_FOUND, 'ch_1']);
      expect(provider.charges).to.have.length(1);
    });

    it('charges once for two spellings of a UUID', async () => {
      expect(await send(await loadRecipe(), BUYER, RESPELLED)).to.eql(['ch_1', 'ch_1']);
      expect(provider.charges).to.have.length(1);
    });

    it("control: charges each spelling with the client's ID as the key", async () => {
      const pay = await loadRecipe([
        'this.charge(order)',
        'this.charge({ ...order, id: orderId })',
      ]);

      expect(await send(pay, BUYER, RESPELLED)).to.eql(['ch_1', 'ch_2']);
    });

    async function startOrders(...edits: Edit[]) {
      const pay = await loadRecipe(...edits);
      return ({ id }: Order) => pay({ ...BUYER, orderId: id });
    }

    describeProviderTimeout(startOrders);
    describeLateDuplicate(startOrders, 25); // Hours.
  });

  describe("control: the owner's check inside the method, with the order's ID as the key", () => {
    async function checkAndCharge({ userId, orderId }: Call): Promise<string> {
      const order = await getOrder(orderId);
      if (order.userId !== userId) return NOT_FOUND; // Unlike an error, a result is stored.
      return payments.charge(order);
    }

    it("gives a stranger the buyer's receipt", async () => {
      const pay = protect(checkAndCharge, byOrder);

      expect(await send(pay, BUYER, STRANGER, BUYER)).to.eql(['ch_1', 'ch_1', 'ch_1']);
      expect(provider.charges).to.have.length(1);
    });

    it("gives the buyer a stranger's refusal", async () => {
      const pay = protect(checkAndCharge, byOrder);

      expect(await send(pay, STRANGER, BUYER)).to.eql([NOT_FOUND, NOT_FOUND]);
      expect(provider.charges).to.have.length(0);
    });
  });

  describe('an "already paid" check', () => {
    const charge: Pay = async ({ orderId }) => payments.charge(await getOrder(orderId));

    function refuseIfPaid(next: Pay): Pay {
      return async (call) => {
        if (provider.find({ reference: call.orderId })) throw new Error('Already paid');
        return next(call);
      };
    }

    it('lets a retry get its receipt if it is inside the method', async () => {
      const pay = protect(refuseIfPaid(charge), byOrder);

      expect(await send(pay, BUYER, BUYER)).to.eql(['ch_1', 'ch_1']);
      expect(provider.charges).to.have.length(1);
    });

    it('control: rejects the retry if it is outside', async () => {
      const pay = refuseIfPaid(protect(charge, byOrder));

      expect(await send(pay, BUYER, BUYER)).to.eql(['ch_1', 'Already paid']);
      expect(provider.charges).to.have.length(1);
    });
  });

  describe("`recover`, with the user in the key and the owner's check inside the method", () => {
    /** The buyer's charge times out, and a stranger is refused. Returns what their retries get. */
    async function retryBoth(toReference: (call: Call) => string) {
      async function checkAndCharge(call: Call): Promise<string> {
        const { userId, amount } = await getOrder(call.orderId);
        if (userId !== call.userId) throw new Error(NOT_FOUND);
        return (await provider.charge({ reference: toReference(call), amount })).id;
      }
      function recover(call: Call) {
        const charge = provider.find({ reference: toReference(call) });
        return charge && { result: charge.id };
      }
      const pay = makeIdempotent(checkAndCharge, {
        namespace: 'pay',
        key: byUserAndOrder,
        recover,
      });

      provider.loseNextResponse();
      expect(await send(pay, BUYER, STRANGER)).to.eql(['timeout', NOT_FOUND]);
      await clock.advance(AFTER_LEASE_MS);
      const [buyer, stranger] = await send(pay, BUYER, STRANGER);
      return { buyer, stranger, charges: provider.charges.length };
    }

    it("refuses a stranger's retry with the whole key as the reference", async () => {
      const seen = await retryBoth((call) => JSON.stringify(byUserAndOrder(call)));

      expect(seen).to.eql({ buyer: 'ch_1', stranger: NOT_FOUND, charges: 1 });
    });

    it("control: gives the stranger the buyer's charge with only the order's ID", async () => {
      const seen = await retryBoth((call) => call.orderId);

      expect(seen).to.eql({ buyer: 'ch_1', stranger: 'ch_1', charges: 1 });
    });
  });

  describe('a method that deletes the row', () => {
    async function payAndDelete(call: Call, owner: 'userId' | 'teamId'): Promise<string> {
      const idempotencyKey = currentExecution().downstreamKey('charge');
      const order = await getOrder(call.orderId);
      if (order[owner] !== call[owner]) throw new Error(NOT_FOUND);
      const receipt = await payments.charge(order, { idempotencyKey });
      deletedIds.add(order.id);
      return receipt;
    }
    const payOwnCart: Pay = (call) => payAndDelete(call, 'userId');
    const payTeamCart: Pay = (call) => payAndDelete(call, 'teamId');

    it('replays only to the buyer, with the user in the key and the check inside', async () => {
      const pay = protect(payOwnCart, byUserAndOrder);

      expect(await send(pay, STRANGER, BUYER)).to.eql([NOT_FOUND, 'ch_1']);
      expect(await send(pay, BUYER, STRANGER)).to.eql(['ch_1', NOT_FOUND]);
      expect(provider.charges).to.have.length(1);
    });

    it("control: owned-order.ts, which checks first, refuses the buyer's retry", async () => {
      const pay = await loadRecipe();

      expect(await send(pay, STRANGER, BUYER)).to.eql([NOT_FOUND, 'ch_1']);
      deletedIds.add(ORDER_ID); // As if the recipe's method had deleted it.
      expect(await send(pay, BUYER, STRANGER)).to.eql([NOT_FOUND, NOT_FOUND]);
      expect(provider.charges).to.have.length(1);
    });

    it('charges once after a timeout if it accepts only lowercase UUIDs', async () => {
      const payOnce = protect(payOwnCart, byUserAndOrder);
      async function pay(call: Call): Promise<string> {
        const isLowercaseUuid = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(call.orderId);
        if (!isLowercaseUuid) throw new Error('Invalid ID');
        return payOnce(call);
      }
      provider.loseNextResponse();

      expect(await send(pay, BUYER, RESPELLED, BUYER)).to.eql(['timeout', 'Invalid ID', 'ch_1']);
      expect(provider.charges).to.have.length(1);
    });

    it('control: charges twice if it accepts another spelling', async () => {
      const pay = protect(payOwnCart, byUserAndOrder);
      provider.loseNextResponse();

      expect(await send(pay, BUYER, RESPELLED, BUYER)).to.eql(['timeout', 'ch_2', NOT_FOUND]);
    });

    describe('if a team shares the row', () => {
      const MEMBERS: Record<string, string[]> = { acme: ['ann', 'amy'], globex: ['bob'] };
      const IMPOSTOR = { ...STRANGER, teamId: BUYER.teamId };

      function requireMembership(next: Pay): Pay {
        return async (call) => {
          if (!MEMBERS[call.teamId]!.includes(call.userId)) throw new Error('Not a member');
          return next(call);
        };
      }

      it('replays only to members, with the membership checked before the call', async () => {
        const pay = requireMembership(protect(payTeamCart, byTeamAndOrder));

        expect(await send(pay, STRANGER, BUYER, COLLEAGUE)).to.eql([NOT_FOUND, 'ch_1', 'ch_1']);
        expect(await send(pay, IMPOSTOR)).to.eql(['Not a member']);
        expect(provider.charges).to.have.length(1);
      });

      it('control: replays to a stranger who names the team, with that check inside', async () => {
        const pay = protect(requireMembership(payTeamCart), byTeamAndOrder);

        expect(await send(pay, STRANGER, BUYER, COLLEAGUE)).to.eql([NOT_FOUND, 'ch_1', 'ch_1']);
        expect(await send(pay, IMPOSTOR)).to.eql(['ch_1']);
        expect(provider.charges).to.have.length(1);
      });

      it('charges once if two colleagues pay at once, with the team in the key', async () => {
        const pay = requireMembership(protect(payTeamCart, byTeamAndOrder));
        await Promise.allSettled([pay(BUYER), pay(COLLEAGUE)]);

        expect(provider.charges).to.have.length(1);
      });

      it('control: charges both with the user in the key', async () => {
        const pay = requireMembership(protect(payTeamCart, byUserAndOrder));
        await Promise.allSettled([pay(BUYER), pay(COLLEAGUE)]);

        expect(provider.charges).to.have.length(2);
      });
    });
  });
});
