import { expect } from 'chai';
import { EMPTY_CARD, PENDING_CARD, type Payment } from '../support/docs/fake-provider.js';
import { CardDeclined, payments, type Order } from '../support/docs/sample-app/orders.js';
import { provider, type ChargeRequest } from '../support/docs/sample-app/provider.js';
import { ORDER, Shop } from '../support/docs/shop.js';
import { mock } from '../support/mock.js';

const DAY_MS = 24 * 3_600_000;

/** What a reader takes from the guide. */
const ADVICE = {
  throwsFailures: true,
  needsProofOfDecline: true,
  returnsPending: true,
  findsPending: true,
};

type Example = 'another-card' | 'charge-and-insert';

/** Runs an example on an SDK that returns declines. A control passes the advice that it ignores. */
async function openShop(example: Example, ignored: Partial<typeof ADVICE> = {}): Promise<Shop> {
  const reader = { ...ADVICE, ...ignored };
  function check(payment: Payment): Payment {
    if (!reader.throwsFailures) return payment;
    const hasFailed = reader.returnsPending ? !payment.success : payment.status !== 'succeeded';
    const isDeclined = reader.needsProofOfDecline ? payment.status === 'declined' : hasFailed;
    if (isDeclined) throw new CardDeclined(payment.status);
    if (hasFailed) throw new Error(payment.status);
    return payment;
  }

  const shop = await Shop.open(example);
  const chargeAndCheck = async (request: ChargeRequest, key?: string) =>
    check(await shop.provider.createPayment(request, key));
  mock.method(provider, 'createCharge', chargeAndCheck);
  mock.method(
    payments,
    'charge',
    async ({ id, ...order }: Order, request?: { idempotencyKey?: string }) =>
      (await chargeAndCheck({ ...order, reference: id }, request?.idempotencyKey)).id,
  );
  const counts = ({ status }: Payment) =>
    status === 'succeeded' || (status === 'pending' && reader.findsPending);
  mock.method(provider, 'findCharge', async ({ reference }: { reference: string }) =>
    shop.provider.listPayments(reference).find(counts),
  );
  return shop;
}

describe('crash-recovery.md: an SDK that returns declines and pending payments', () => {
  afterEach(() => mock.restoreAll());

  for (const [example, send] of [
    ['another-card', 'pay'],
    ['charge-and-insert', 'place'],
  ] as const) {
    describe(`in ${example}.ts`, () => {
      async function payAfterDecline(shop: Shop) {
        const answers = [await shop[send](EMPTY_CARD), await shop[send]('second')];
        return { answers, charged: shop.chargedCards };
      }

      async function retryPendingLate(shop: Shop): Promise<unknown[]> {
        await shop[send](PENDING_CARD);
        await shop.clock.advance(2 * DAY_MS);
        shop.provider.forgetKeys();
        await shop[send](PENDING_CARD);
        return shop.chargedCards;
      }

      it('charges a good card after a decline', async () => {
        expect(await payAfterDecline(await openShop(example))).to.eql({
          answers: ['declined', 'ch_1'],
          charged: ['second'],
        });
      });

      it('control: replays the decline if it is not thrown', async () => {
        expect(await payAfterDecline(await openShop(example, { throwsFailures: false }))).to.eql({
          answers: ['ch_declined', 'ch_declined'],
          charged: [],
        });
      });

      it('charges a pending payment once, even after the provider has forgotten its key', async () => {
        expect(await retryPendingLate(await openShop(example))).to.eql([PENDING_CARD]);
      });

      it('control: charges it twice if it counts as a failure', async () => {
        const shop = await openShop(example, { returnsPending: false, findsPending: false });

        expect(await retryPendingLate(shop)).to.eql([PENDING_CARD, PENDING_CARD]);
      });

      it('needs a new order for another card, once a pending payment is stored', async () => {
        const shop = await openShop(example);
        await shop[send](PENDING_CARD);

        expect(await shop[send]('second')).to.equal('ch_1');
        const { checkout } = shop;
        const receipt = await shop.send(() =>
          send === 'pay'
            ? checkout.pay('o-2', 'second')
            : checkout.place({ ...ORDER, id: 'o-2', card: 'second' }),
        );
        expect(receipt).to.equal('ch_2');
      });
    });
  }

  it('lets another-card.ts charge the good card without a wait', async () => {
    const shop = await openShop('another-card');
    await shop.pay(EMPTY_CARD);
    await shop.send(() => shop.checkout.pay(ORDER.id, 'second'), 0);

    expect(shop.chargedCards).to.eql(['second']);
  });

  describe('if a retry gets `success: false`, because the first charge is still in flight', () => {
    async function payWithTwoCards(shop: Shop) {
      shop.provider.loseNextResponse();
      expect(await shop.pay('first')).to.equal('timeout');
      shop.provider.reportNextInFlight();
      await shop.pay('first');
      return { receipt: await shop.pay('second'), charged: shop.chargedCards };
    }

    it('another-card.ts charges only the first card', async () => {
      const shop = await openShop('another-card');

      expect(await payWithTwoCards(shop)).to.eql({ receipt: 'ch_1', charged: ['first'] });
    });

    it('control: it charges both if that throws `CardDeclined`', async () => {
      const shop = await openShop('another-card', { needsProofOfDecline: false });

      expect(await payWithTwoCards(shop)).to.eql({ receipt: 'ch_2', charged: ['first', 'second'] });
    });
  });

  describe('if a pending payment follows a decline, and its response is lost', () => {
    async function retry(shop: Shop) {
      await shop.place(EMPTY_CARD);
      shop.provider.loseNextResponse();
      expect(await shop.place(PENDING_CARD)).to.equal('timeout');
      return { receipt: await shop.place(PENDING_CARD), ...shop.totals };
    }

    it('`recover` finds it', async () => {
      const shop = await openShop('charge-and-insert');

      expect(await retry(shop)).to.eql({ receipt: 'ch_1', charges: 1, orders: 1 });
    });

    it('control: it is charged again if `recover` looks only for a successful one', async () => {
      const shop = await openShop('charge-and-insert', { findsPending: false });

      expect(await retry(shop)).to.eql({ receipt: 'ch_2', charges: 2, orders: 1 });
    });
  });
});
