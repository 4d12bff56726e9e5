import type { MiddyfiedHandler } from '@middy/core' with { 'resolution-mode': 'import' };
import type { Context } from 'aws-lambda';
import { expect } from 'chai';
import { rejects } from 'node:assert/strict';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { MemoryStore } from '../../../lib/index.js';
import {
  manualClock,
  overrideIdempotency,
  withIdempotencyOverrides,
} from '../../../lib/testing/index.js';
import {
  describeHourlyResend,
  describeProviderTimeout,
  WITHOUT_DOWNSTREAM_KEY,
} from '../../support/docs/charging-recipe.js';
import { FakeProvider } from '../../support/docs/fake-provider.js';
import { payments, type Order } from '../../support/docs/sample-app/orders.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { deferred } from '../../support/deferred.js';
import { mock } from '../../support/mock.js';
import { sampleEvents } from '../../support/sample-events.js';

const ORIGIN = 'https://shop.example';

const keepEarlyTimeout: Edit = [', { timeoutEarlyInMillis: 0 }', ''];

interface Response {
  readonly statusCode: number;
  readonly headers?: Record<string, string>;
}

for (const [version, packageName] of Object.entries({ 6: 'middy-6', 7: '@middy/core' })) {
  describe(`middy.md on Middy ${version}`, () => {
    let handler: MiddyfiedHandler<unknown, unknown>;
    let charges: number;
    let logged: string[];
    let waitForProvider: () => Promise<unknown>;
    let restore: () => void;

    beforeEach(async () => {
      restore = overrideIdempotency({ store: new MemoryStore(), clock: manualClock() });
      charges = 0;
      logged = [];
      waitForProvider = () => Promise.resolve();
      mock.method(payments, 'charge', async () => {
        await waitForProvider();
        return `receipt ${++charges}`;
      });
      await deploy();
    });
    afterEach(() => {
      mock.restoreAll();
      restore();
    });

    async function deploy(...edits: Edit[]): Promise<void> {
      const load = (name: string) => import(name === '@middy/core' ? packageName : name);
      ({ handler } = await runGuideExample<{ handler: typeof handler }>(
        'middy.md',
        '// pay-handler.ts',
        {
          load,
          edits,
          onLog: (line) => logged.push(line),
        },
      ));
    }

    function send({
      key = 'k-1',
      id = 'o-1',
      amount = 5,
      remainingMs = 30_000,
    } = {}): Promise<unknown> {
      const event = {
        ...sampleEvents.httpRequest(),
        headers: { 'idempotency-key': key, origin: ORIGIN },
        body: JSON.stringify({ id, amount }),
      };
      return handler(event, { getRemainingTimeInMillis: () => remainingMs } as Context);
    }

    async function start(...edits: Edit[]) {
      await deploy(...edits);
      return (order: Order) => send({ ...order, key: order.id });
    }

    function retryAfterLease(): Promise<unknown> {
      return withIdempotencyOverrides({ clock: manualClock(manualClock().now() + 60_000) }, send);
    }

    describeProviderTimeout(start);
    describeHourlyResend(start);

    it('replays the response, and still runs the middleware', async () => {
      const hook = mock.fn();
      handler.before(hook).after(hook);

      await send();

      expect(await send()).to.include({ statusCode: 201, body: 'receipt 1' });
      expect(hook.mock.callCount()).to.equal(4);
    });

    it('responds with 400 to a missing key and with 422 to a changed body', async () => {
      await send();

      expect(await send({ key: '' })).to.include({ statusCode: 400 });
      expect(await send({ amount: 6 })).to.include({ statusCode: 422 });
      expect(charges).to.equal(1);
    });

    describe('beside CORS and cleanup middleware, with a double click and a retry', () => {
      const USE_CORS = `.use(httpCors({ origin: '${ORIGIN}' }))`;
      const addCleanup: Edit = [
        USE_CORS,
        "$&.use({ after: () => console.log('cleanup'), onError: () => console.log('cleanup') })",
      ];

      async function doubleClick() {
        const provider = deferred();
        waitForProvider = () => provider.promise;
        const first = send();
        await setImmediate();
        const second = await send();
        provider.resolve();
        const responses = [await first, second, await send()] as Response[];
        return {
          charges,
          cleanups: logged.filter((line) => line === 'cleanup').length,
          readable: responses
            .filter(({ headers }) => headers?.['Access-Control-Allow-Origin'] === ORIGIN)
            .map(({ statusCode }) => statusCode),
        };
      }

      it('charges once, and passes every response through the middleware', async () => {
        await deploy(addCleanup);
        const seen = await doubleClick();

        expect(seen).to.deep.equal({ charges: 1, cleanups: 3, readable: [201, 409, 201] });
      });

      it('skips the middleware for the 409 if onError returns the response', async () => {
        await deploy(addCleanup, ['request.response = response', 'return response']);
        const seen = await doubleClick();

        expect(seen).to.deep.equal({ charges: 1, cleanups: 2, readable: [201, 201] });
      });

      it('sends the 409 without CORS headers if onError is not last', async () => {
        const { default: httpCors } = await import('@middy/http-cors');
        await deploy([USE_CORS, '']);
        handler.use(httpCors({ origin: ORIGIN }));
        const { readable } = await doubleClick();

        expect(readable).to.deep.equal([201, 201]);
      });
    });

    it('does not store a response that middleware made from an error', async () => {
      handler.onError(() => ({ statusCode: 402 }));
      waitForProvider = () => Promise.reject(new Error('declined'));
      expect(await send()).to.include({ statusCode: 402 });

      waitForProvider = () => Promise.resolve();
      expect(await send()).to.include({ statusCode: 201 });
    });

    it('keeps the claim after an early timeout, and stores the late result', async () => {
      await deploy(keepEarlyTimeout);
      const provider = deferred();
      waitForProvider = () => provider.promise;
      await rejects(send({ remainingMs: 200 }), { name: 'TimeoutError' });

      expect(await send()).to.include({ statusCode: 409 });
      provider.resolve();
      await setImmediate();
      expect(await send()).to.include({ body: 'receipt 1' });
    });

    describe('if a request reaches its deadline before the charge, and is retried', () => {
      // The retry looks before anything was charged.
      const addRecover: Edit = ["namespace: 'pay',", '$& recover: () => undefined,'];

      /** Counts the runs that reach the provider. */
      async function countRuns(...edits: Edit[]): Promise<number> {
        await deploy(...edits);
        const provider = new FakeProvider().install();
        const thawed = deferred();
        const { charge } = payments;
        let requests = 0;
        mock.method(payments, 'charge', async (...args: Parameters<typeof charge>) => {
          if (++requests === 1) await thawed.promise;
          return charge(...args);
        });

        // Lambda freezes a process that responds before the deadline, and ends any other.
        const hasResponded = send({ remainingMs: 50 }).then(
          () => true,
          () => true,
        );
        await setImmediate();
        const isFrozen = await Promise.race([hasResponded, setTimeout(50, false)]);
        expect(await retryAfterLease()).to.include({ statusCode: 201 });
        if (isFrozen) thawed.resolve();
        await setImmediate();
        expect(requests).to.equal(2);
        return provider.requests;
      }

      for (const [title, edits, expected] of [
        ['once', [], 1],
        ['once with recover', [addRecover], 1],
        ['twice with the early timeout', [keepEarlyTimeout], 2],
        ['twice with the early timeout and recover', [keepEarlyTimeout, addRecover], 2],
      ] as const) {
        it(`calls the provider ${title}`, async () => {
          expect(await countRuns(...edits)).to.equal(expected);
        });
      }
    });

    describe('if Lambda ends the handler after the charge, and the request is retried', () => {
      async function countCharges(...edits: Edit[]): Promise<number> {
        await deploy(...edits);
        const provider = new FakeProvider().install();
        provider.loseNextResponse(() => deferred<never>().promise);
        void send();
        await setImmediate();
        expect(await retryAfterLease()).to.include({ statusCode: 201 });
        return provider.charges.length;
      }

      it('charges once', async () => {
        expect(await countCharges()).to.equal(1);
      });

      it('charges twice without the downstream key', async () => {
        expect(await countCharges(WITHOUT_DOWNSTREAM_KEY)).to.equal(2);
      });
    });
  });
}
