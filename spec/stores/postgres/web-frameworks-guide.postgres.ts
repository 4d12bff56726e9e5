import { expect } from 'chai';
import { configureIdempotency } from '../../../lib/index.js';
import { EMPTY_CARD, FakeProvider } from '../../support/docs/fake-provider.js';
import { loadCheckout } from '../../support/docs/load-checkout.js';
import { settle } from '../../support/docs/receipts.js';
import { orders, type SavedOrder } from '../../support/docs/sample-app/saved-orders.js';
import { mock } from '../../support/mock.js';
import { TestDatabase } from './test-database.js';

describe('web-frameworks.md: an edit that raises a $5 order to $999 while another-card.ts pays it', () => {
  const db = new TestDatabase();
  let provider: FakeProvider;
  let pay: (card: string) => Promise<unknown>;
  let restore: () => void;

  // The table has one order, so these queries need no ID.
  const getOrder = async () => (await db.query('select * from orders'))[0]!;
  const editAlways = () => db.query('update orders set amount = 999');
  const editUnlessCardIsSaved = () => db.query('update orders set amount = 999 where card is null');

  async function saveCardAlways({ card, declines }: SavedOrder): Promise<void> {
    await db.query('update orders set card = $1, declines = $2', card, declines);
  }

  async function saveCardIfUnchanged({ card, declines, amount }: SavedOrder): Promise<void> {
    const sql = 'update orders set card = $1, declines = $2 where amount = $3 returning id';
    const rows = await db.query(sql, card, declines, amount);
    if (rows.length === 0) throw new Error('The order has changed');
  }

  /** Makes the recipe's `orders.save` take these steps in turn. */
  function onSave(...steps: ((order: SavedOrder) => Promise<unknown>)[]): void {
    mock.method(orders, 'save', async (order: SavedOrder) => {
      for (const step of steps) await step(order);
    });
  }

  async function readAmounts() {
    const charged = provider.charges.map(({ amount }) => amount);
    return { charged, saved: (await getOrder())['amount'] };
  }

  before(() => db.query('alter table orders add amount int, add card text, add declines int'));
  beforeEach(async () => {
    await db.query("insert into orders (id, amount, declines) values ('o-1', 5, 0)");
    provider = new FakeProvider().install();
    mock.method(orders, 'get', getOrder);
    onSave(saveCardIfUnchanged);
    restore = configureIdempotency({ store: db.store() });
    const Checkout = await loadCheckout('another-card');
    pay = (card) => settle(new Checkout().pay('o-1', card));
  });
  afterEach(async () => {
    restore();
    mock.restoreAll();
    await db.query('truncate orders, idempotency');
  });

  it('is refused once the card is saved', async () => {
    onSave(saveCardIfUnchanged, editUnlessCardIsSaved);
    await pay('first');

    expect(await readAmounts()).to.eql({ charged: [5], saved: 5 });
  });

  it('control: $5 pays for $999 if the edit has no condition', async () => {
    onSave(saveCardIfUnchanged, editAlways);
    await pay('first');

    expect(await readAmounts()).to.eql({ charged: [5], saved: 999 });
  });

  it('is still refused after a timeout, and after the payment', async () => {
    provider.loseNextResponse();
    expect(await pay('first')).to.equal('timeout');
    await editUnlessCardIsSaved();
    expect(await pay('second')).to.equal('ch_1');
    await editUnlessCardIsSaved();

    expect(await readAmounts()).to.eql({ charged: [5], saved: 5 });
  });

  it('is accepted after a decline, and the next card pays for it', async () => {
    expect(await pay(EMPTY_CARD)).to.equal('declined');
    await editUnlessCardIsSaved();
    await pay('second');

    expect(await readAmounts()).to.eql({ charged: [999], saved: 999 });
  });

  describe('after the method has read the order, but before it saves the card', () => {
    it('fails that payment, and the retry pays $999', async () => {
      onSave(editUnlessCardIsSaved, saveCardIfUnchanged);

      expect([await pay('first'), await pay('first')]).to.eql(['The order has changed', 'ch_1']);
      expect(await readAmounts()).to.eql({ charged: [999], saved: 999 });
    });

    it('control: $5 pays for $999 if only the edit has a condition', async () => {
      onSave(editUnlessCardIsSaved, saveCardAlways);
      await pay('first');

      expect(await readAmounts()).to.eql({ charged: [5], saved: 999 });
    });
  });
});
