import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Agent, createServer, request, type IncomingMessage, type Server } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { makeIdempotent, MemoryStore } from '../../../lib/index.js';
import { namedExamples } from '../../support/docs/examples.js';
import { guide } from '../../support/docs/pages.js';
import { runExample } from '../../support/docs/run-example.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { processState, realTime } from '../../internals.js';
import { deferred } from '../../support/deferred.js';
import { listen } from '../../support/listen.js';
import { mock } from '../../support/mock.js';
import { INSERT_ORDER, load, TestDatabase, type PgPool } from './test-database.js';

interface Recipe {
  shutDownOnSigterm(server: Server | undefined, closeConnections: () => Promise<void>): void;
}

describe('how-it-works.md: the shutdown recipe', () => {
  const db = new TestDatabase();
  beforeEach(() => processState.unfinishedCalls.clear()); // Earlier specs leave calls running.
  afterEach(() => {
    process.removeAllListeners('SIGTERM');
    mock.restoreAll();
  });

  function createPool(): PgPool {
    const { Pool } = load('pg') as { readonly Pool: new (options: object) => PgPool };
    return new Pool({ connectionString: db.url });
  }

  /** Starts a shop whose records outlive its pool, as they do in DynamoDB. */
  async function startShop(omitted?: RegExp) {
    const code = namedExamples.get('shutdown')!;
    if (omitted !== undefined) expect(code).to.match(omitted);
    const { exports } = await runExample(code.replace(omitted ?? '', ''), { load });
    const pool = createPool();
    const [charged, closed] = [deferred(), deferred()];
    const charges: string[] = [];
    const pay = makeIdempotent(
      async (orderId: string, database: PgPool) => {
        charges.push(orderId);
        charged.resolve();
        await sleep(100);
        await database.query(INSERT_ORDER, [orderId]);
      },
      { namespace: 'pay', key: (orderId) => orderId, store: new MemoryStore(), wait: 5 },
    );
    const server = createServer(({ url }, response) => {
      void sleep(50) // Authenticates the request.
        .then(() => pay(url!.slice(1), pool))
        .catch(() => (response.statusCode = 500))
        .then(() => response.end());
    });
    const port = await listen(server);
    (exports as Recipe).shutDownOnSigterm(server, () => pool.end().then(closed.resolve));

    const send = (orderId: string, agent: Agent | false = false) =>
      request(`http://127.0.0.1:${port}/${orderId}`, { method: 'POST', agent }).end();

    /** Retries the order on the next version, and counts its charges and rows. */
    async function retry(orderId: string) {
      await closed.promise;
      await pay(orderId, db.shared);
      return { charges: charges.length, orders: (await db.count(orderId))!['orders'] };
    }

    return { server, send, retry, charged: charged.promise, closed: closed.promise };
  }

  async function stopDuringAuthentication(omitted?: RegExp) {
    const [shop, orderId] = [await startShop(omitted), randomUUID()];
    shop.server.once('request', () => process.emit('SIGTERM'));
    await once(shop.send(orderId), 'response');
    return shop.retry(orderId);
  }

  it('waits for a request that has not reached its protected call', async () => {
    expect(await stopDuringAuthentication()).to.deep.equal({ charges: 1, orders: 1 });
    expect(await stopDuringAuthentication(/await (?=Promise\.all)/)).to.include({ charges: 2 });
  });

  async function stopAfterHangUp(omitted?: RegExp) {
    const [shop, orderId] = [await startShop(omitted), randomUUID()];
    const sent = shop.send(orderId);
    await shop.charged;
    await once(sent.destroy(), 'error');
    process.emit('SIGTERM');
    return shop.retry(orderId);
  }

  it('waits for a call whose client has hung up', async () => {
    expect(await stopAfterHangUp()).to.deep.equal({ charges: 1, orders: 1 });
    expect(await stopAfterHangUp(/await (?=drainIdempotency)/)).to.include({ charges: 2 });
  });

  /** The call's 24 seconds pass on a simulated clock, which only the drain's waits advance. */
  async function stopDuringLongCall(...edits: Edit[]) {
    const recipe = await runGuideExample<Recipe>('how-it-works.md', '// shutdown.ts', { edits });
    const [pool, orderId, responded, closed] = [createPool(), randomUUID(), deferred(), deferred()];
    let charges = 0;
    const pay = makeIdempotent(
      async (database: PgPool) => {
        charges++;
        await responded.promise;
        await database.query(INSERT_ORDER, [orderId]);
      },
      { namespace: 'pay', key: () => orderId, store: new MemoryStore() },
    );
    const first = Promise.allSettled([pay(pool)]);
    const finish = () => {
      responded.resolve();
      return first;
    };
    let elapsedMs = 0;
    mock.method(realTime, 'uptimeMs', () => elapsedMs);
    mock.method(realTime, 'sleep', async (ms: number) => {
      if ((elapsedMs += ms) >= 24_000) await finish();
    });
    process.removeAllListeners('SIGTERM');
    recipe.shutDownOnSigterm(undefined, () => pool.end().then(closed.resolve));

    process.emit('SIGTERM');
    await closed.promise;
    await finish();
    await pay(db.shared);
    return { charges, orders: (await db.count(orderId))!['orders'] };
  }

  it('waits for a call of 24 seconds only with a longer `timeout`', async () => {
    const options = /`(\{ timeout: \d+ \})`/.exec(guide('how-it-works.md').text)![1]!;
    const longerTimeout: Edit = ['drainIdempotency()', `drainIdempotency(${options})`];

    expect(await stopDuringLongCall(longerTimeout)).to.deep.equal({ charges: 1, orders: 1 });
    expect(await stopDuringLongCall()).to.include({ charges: 2 });
  });

  it('waits between two calls only if the whole handler is idempotent', async () => {
    async function countCallsBeforeClosing(isIdempotent: boolean): Promise<number> {
      const { exports } = await runExample(namedExamples.get('shutdown')!, { load });
      const [store, closed] = [new MemoryStore(), deferred<number>()];
      let calls = 0;
      const charge = makeIdempotent(async (_part: string) => ++calls, { namespace: 'part', store });
      async function payInTwoParts(orderId: string): Promise<void> {
        await charge(`${orderId} deposit`);
        process.emit('SIGTERM');
        await db.query('select pg_sleep(0.2)');
        await charge(`${orderId} balance`);
      }
      process.removeAllListeners('SIGTERM');
      (exports as Recipe).shutDownOnSigterm(undefined, async () => closed.resolve(calls));

      await (
        isIdempotent ? makeIdempotent(payInTwoParts, { namespace: 'pay', store }) : payInTwoParts
      )('o-1');
      return closed.promise;
    }

    expect(await countCallsBeforeClosing(true)).to.equal(2);
    expect(await countCallsBeforeClosing(false)).to.equal(1);
  });

  /** Resolves to the number of orders, out of five, that the server accepts after SIGTERM. */
  async function stopBehindProxy(omitted?: RegExp): Promise<number> {
    const shop = await startShop(omitted);
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    shop.server.once('request', () => process.emit('SIGTERM'));
    const responses = Array.from({ length: 6 }, async () => {
      const [response] = await once(shop.send(randomUUID(), agent), 'response');
      (response as IncomingMessage).resume();
    });
    const answered = (await Promise.allSettled(responses)).filter(
      (each) => each.status === 'fulfilled',
    );
    agent.destroy();
    await shop.closed;
    return answered.length - 1;
  }

  it('ends a busy keep-alive connection, which would hold the server until it is killed', async () => {
    expect(await stopBehindProxy()).to.equal(1);
    expect(await stopBehindProxy(/server\.maxRequestsPerSocket.*/)).to.equal(5);
  });
});
