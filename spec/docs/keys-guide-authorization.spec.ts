import { expect } from 'chai';
import { configureIdempotency, MemoryStore } from '../../lib/index.js';
import { describeLateDuplicate, describeProviderTimeout } from '../support/docs/charging-recipe.js';
import { FakeProvider } from '../support/docs/fake-provider.js';
import { findInlineCode } from '../support/docs/pages.js';
import { settle } from '../support/docs/receipts.js';
import { runGuideExample, type Edit } from '../support/docs/run-guide-example.js';
import type { Order } from '../support/docs/sample-app/orders.js';
import { orders } from '../support/docs/sample-app/saved-orders.js';
import { mock } from '../support/mock.js';

type Call = readonly [userId: string, orderId: string, teamId?: string];

const ORDER_ID = '3f2b8c1e-7a4d-4e6f-9b0a-5c1d2e3f4a5b';
const BUYER: Call = ['ann', ORDER_ID, 'acme'];
const RESPELLED: Call = ['ann', ORDER_ID.toUpperCase()];
const COLLEAGUE: Call = ['amy', ORDER_ID, 'acme'];
const STRANGER: Call = ['bob', ORDER_ID, 'globex'];
const NOT_FOUND = 'Order not found';

/** Moves the lookup and the owner's check into the decorated method. */
const checkInside = (key: string): Edit[] => [
  [/(const order =.*?)(return this.*)(return payments)/s, '$2$1$3'],
  [/(?<=pay|this\.charge|async charge)\(.*?\)/g, '(userId, orderId, teamId)'],
  ['(order) => order.id', `(userId, orderId, teamId) => ${key}`],
];
const beforeCall = (code: string): Edit => ['return this', `${code}; $&`];
const beforeCharge = (code: string): Edit => ['return payments', `${code}; $&`];
const afterCharge = (code: string): Edit => [
  /return (payments.*)/,
  `const receipt = await $1 ${code}; return receipt;`,
];

const ROW_KEY = findInlineCode('keys.md', 'userId,');
const TEAM_KEY = ROW_KEY.replace('userId', 'teamId');
const DELETE_CART = afterCharge('order.isDeleted = true');
const USE_COUPON = afterCharge('order.isCouponUsed = true');
const CHECK_COUPON = "if (order.isCouponUsed) throw new Error('Invalid coupon')";
const CHECK_SPELLING = `if (!/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(orderId))
  throw new Error('Invalid ID')`;
const CHECK_MEMBERSHIP = `const members = { acme: ['ann', 'amy'], globex: ['bob'] };
  if (!members[teamId].includes(userId)) throw new Error('Not a member')`;

const shareWithTeam = (key: string, placeCheck = beforeCall): Edit[] => [
  ...checkInside(key),
  ['order.userId !== userId', 'order.teamId !== teamId'],
  placeCheck(CHECK_MEMBERSHIP),
  DELETE_CART,
];

interface Variant {
  readonly edits: readonly Edit[];
  readonly answers: readonly string[];
  readonly charges: number;
}

const SCENARIOS: Record<string, { calls: readonly Call[]; advised: Variant; control: Variant }> = {
  'check the owner first, or a stranger gets the receipt': {
    calls: [BUYER, STRANGER, BUYER],
    advised: { edits: [], answers: ['ch_1', NOT_FOUND, 'ch_1'], charges: 1 },
    control: { edits: checkInside('orderId'), answers: ['ch_1', 'ch_1', 'ch_1'], charges: 1 },
  },
  "check the owner first, or the buyer gets a stranger's refusal": {
    calls: [STRANGER, BUYER],
    advised: { edits: [], answers: [NOT_FOUND, 'ch_1'], charges: 1 },
    control: {
      edits: [...checkInside('orderId'), ['throw new Error', 'return ']],
      answers: [NOT_FOUND, NOT_FOUND],
      charges: 0,
    },
  },
  "use the row's ID, or each spelling of a UUID is charged": {
    calls: [BUYER, RESPELLED],
    advised: { edits: [], answers: ['ch_1', 'ch_1'], charges: 1 },
    control: {
      edits: [['this.charge(order)', 'this.charge({ ...order, id: orderId })']],
      answers: ['ch_1', 'ch_2'],
      charges: 2,
    },
  },
  'put the user in the key and check inside, if the method deletes the cart': {
    calls: [STRANGER, BUYER, BUYER, STRANGER],
    advised: {
      edits: [...checkInside(ROW_KEY), DELETE_CART],
      answers: [NOT_FOUND, 'ch_1', 'ch_1', NOT_FOUND],
      charges: 1,
    },
    control: {
      edits: [DELETE_CART],
      answers: [NOT_FOUND, 'ch_1', NOT_FOUND, NOT_FOUND],
      charges: 1,
    },
  },
  'check the membership first, or a stranger who names the team gets its receipt': {
    calls: [STRANGER, BUYER, COLLEAGUE, ['bob', ORDER_ID, 'acme']],
    advised: {
      edits: shareWithTeam(TEAM_KEY),
      answers: [NOT_FOUND, 'ch_1', 'ch_1', 'Not a member'],
      charges: 1,
    },
    control: {
      edits: shareWithTeam(TEAM_KEY, beforeCharge),
      answers: [NOT_FOUND, 'ch_1', 'ch_1', 'ch_1'],
      charges: 1,
    },
  },
  'check a coupon inside the method that uses it up': {
    calls: [BUYER, BUYER],
    advised: {
      edits: [beforeCharge(CHECK_COUPON), USE_COUPON],
      answers: ['ch_1', 'ch_1'],
      charges: 1,
    },
    control: {
      edits: [beforeCall(CHECK_COUPON), USE_COUPON],
      answers: ['ch_1', 'Invalid coupon'],
      charges: 1,
    },
  },
};

/** Returns the recipe's `pay`. Every order exists until it is deleted, and belongs to the buyer. */
async function loadPay(edits: readonly Edit[]) {
  const rows: Record<string, Record<string, unknown>> = {};
  mock.method(orders, 'get', async (spelling: string) => {
    const id = spelling.toLowerCase(); // As in PostgreSQL's `uuid` type.
    const row = (rows[id] ??= { id, amount: 500, userId: 'ann', teamId: 'acme' });
    if (row['isDeleted']) throw new Error(NOT_FOUND);
    return row;
  });
  const { Checkout } = await runGuideExample<{
    Checkout: new () => { pay(...call: Call): Promise<string> };
  }>('keys.md', '// owned-order.ts', { edits });
  return (call: Call) => settle(new Checkout().pay(...call));
}

describe('keys.md: authorization', () => {
  let restore: (() => void) | undefined;
  afterEach(() => {
    restore?.();
    mock.restoreAll();
  });

  async function deploy(edits: readonly Edit[]) {
    restore?.();
    restore = configureIdempotency({ store: new MemoryStore() });
    return { provider: new FakeProvider().install(), pay: await loadPay(edits) };
  }

  for (const [advice, { calls, ...variants }] of Object.entries(SCENARIOS)) {
    it(advice, async () => {
      for (const [name, { edits, ...expected }] of Object.entries(variants)) {
        const { provider, pay } = await deploy(edits);
        const answers = [];
        for (const call of calls) answers.push(await pay(call));

        expect({ answers, charges: provider.charges.length }, name).to.deep.equal(expected);
      }
    });
  }

  it("put the team in the key, or two colleagues both pay for their team's cart", async () => {
    async function countCharges(key: string): Promise<number> {
      const { provider, pay } = await deploy(shareWithTeam(key));
      await Promise.all([BUYER, COLLEAGUE].map(pay));
      return provider.charges.length;
    }

    expect(await countCharges(TEAM_KEY)).to.equal(1);
    expect(await countCharges(ROW_KEY), 'control').to.equal(2);
  });

  it("accept only one spelling of an ID, if the key has the client's", async () => {
    async function retryTimeout(...edits: Edit[]) {
      const { provider, pay } = await deploy([...checkInside(ROW_KEY), DELETE_CART, ...edits]);
      provider.loseNextResponse();
      for (const call of [BUYER, RESPELLED]) await pay(call);
      return { answer: await pay(BUYER), charges: provider.charges.length };
    }

    expect(await retryTimeout(beforeCall(CHECK_SPELLING))).to.eql({ answer: 'ch_1', charges: 1 });
    expect(await retryTimeout(), 'control').to.eql({ answer: NOT_FOUND, charges: 2 });
  });

  async function startOrders(...edits: Edit[]) {
    const pay = await loadPay(edits);
    return ({ id }: Order) => pay(['ann', id]);
  }

  describeProviderTimeout(startOrders);
  describeLateDuplicate(startOrders, 25);
});
