import type { Server } from 'node:http';
import { expect } from 'chai';
import { configureIdempotency, MemoryStore } from '../../../lib/index.js';
import { EMPTY_CARD, FakeProvider } from '../../support/docs/fake-provider.js';
import { loadCheckout } from '../../support/docs/load-checkout.js';
import { CardDeclined, payments } from '../../support/docs/sample-app/orders.js';
import { savedOrders } from '../../support/docs/sample-app/saved-orders.js';
import { guide } from '../../support/docs/pages.js';
import type { Edit } from '../../support/docs/run-guide-example.js';
import { listen } from '../../support/listen.js';
import { mock } from '../../support/mock.js';
import { recipes } from './web-servers.js';

type Charge = (card: string) => Promise<string>;

const ADVISED = /`(recordResultIf: \(response\).+?)`/.exec(guide('web-frameworks.md').text)![1]!;
const ORDER_KEY: Edit = [/key: header.*/, "key: () => 'o-1',"];

const chargeDirectly: Charge = (card) => payments.charge({ id: 'o-1', amount: 500, card });

describe('web-frameworks.md: declined cards', () => {
  let provider: FakeProvider;
  let chargeSavedCard: Charge;
  let server: Server;
  let restore: () => void;

  beforeEach(async () => {
    savedOrders.clear();
    provider = new FakeProvider().install();
    const checkout = new (await loadCheckout('another-card'))();
    chargeSavedCard = (card) => checkout.pay('o-1', card);
    restore = configureIdempotency({ store: new MemoryStore() });
  });
  afterEach(() => {
    restore();
    mock.restoreAll();
    server.close();
  });

  for (const [name, createServer] of Object.entries(recipes)) {
    const status = name === 'Hono' || name === 'Next.js' ? 'status' : 'statusCode';
    const advice: Edit[] = [
      [/(ttl: .*)(\s+recordResultIf.*)?/, `$1\n${ADVISED.replace('statusCode', status)},`],
    ];

    /** Pays one order with each card in turn. */
    async function pay(cards: string[], edits: Edit[], charge: Charge) {
      const statuses: number[] = [];
      async function handle() {
        try {
          return { statusCode: 201, body: { receipt: await charge(cards[statuses.length]!) } };
        } catch (error) {
          if (error instanceof CardDeclined) return { statusCode: 402, body: {} };
          throw error;
        }
      }
      server = await createServer({
        edits: [ORDER_KEY, ...edits],
        onLog: () => undefined,
        refund: handle,
      });
      const url = `http://127.0.0.1:${String(await listen(server))}/refunds`;
      const init = { method: 'POST', headers: { Authorization: 'Bearer token-of-ann' } };
      while (statuses.length < cards.length) statuses.push((await fetch(url, init)).status);
      return { statuses, charged: provider.charges.map(({ card }) => card) };
    }

    /** Sends a declined card and then a good one to the recipe's own route. */
    async function switchCards(nextKey: string, ...edits: Edit[]) {
      server = await createServer({ edits, onLog: () => undefined, refund: () => expect.fail() });
      const url = `http://127.0.0.1:${String(await listen(server))}/payments`;
      for (const [card, key] of Object.entries({ [EMPTY_CARD]: 'k-1', second: nextKey })) {
        const headers = {
          Authorization: 'Bearer token-of-ann',
          'Content-Type': 'application/json',
          'Idempotency-Key': key,
        };
        const body = JSON.stringify({ id: 'o-1', amount: 500, card });
        await fetch(url, { method: 'POST', headers, body });
      }
      return { runs: provider.requests, charged: provider.charges.map(({ card }) => card) };
    }

    describe(`in the ${name} recipe, with the header as the key`, () => {
      it('charges the second card if the client sends a new key', async () => {
        expect(await switchCards('k-2')).to.deep.equal({ runs: 2, charged: ['second'] });
      });

      it('is refused by the provider if the client keeps its key', async () => {
        expect(await switchCards('k-1')).to.deep.equal({ runs: 2, charged: [] });
      });
    });

    describe(`in the ${name} recipe, with an order ID as the key`, () => {
      const AFTER_DECLINE = [EMPTY_CARD, EMPTY_CARD, 'second', 'second'];

      it('charges the second card once after a decline', async () => {
        expect(await pay(AFTER_DECLINE, advice, chargeSavedCard)).to.deep.equal({
          statuses: [402, 402, 201, 201],
          charged: ['second'],
        });
      });

      it('declines the second card if the 402 is stored', async () => {
        expect(await pay(AFTER_DECLINE, [], chargeSavedCard)).to.deep.equal({
          statuses: [402, 402, 402, 402],
          charged: [],
        });
      });

      it('is refused by the provider with an unchanged downstream key', async () => {
        const seen = await switchCards('k-2', ORDER_KEY, ...advice);

        expect(seen).to.deep.equal({ runs: 2, charged: [] });
      });

      it('charges only the first card if it timed out', async () => {
        provider.loseNextResponse();

        expect(await pay(['first', 'second', 'second'], advice, chargeSavedCard)).to.deep.equal({
          statuses: [500, 201, 201],
          charged: ['first'],
        });
      });

      it('charges both cards after a timeout without "Paying with another card"', async () => {
        provider.loseNextResponse();

        expect(await pay(['first', 'second', 'second'], advice, chargeDirectly)).to.deep.equal({
          statuses: [500, 201, 201],
          charged: ['first', 'second'],
        });
      });
    });
  }
});
