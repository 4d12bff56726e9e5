import type { Server } from 'node:http';
import { expect } from 'chai';
import { Hono, type MiddlewareHandler } from 'hono';
import { bodyLimit } from 'hono/body-limit';
import { validator } from 'hono/validator';
import { configureIdempotency, MemoryStore } from '../../../lib/index.js';
import { streamBytes } from '../../support/byte-stream.js';
import { payments } from '../../support/docs/sample-app/orders.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { deferred } from '../../support/deferred.js';
import { dropRequest, InterceptedStore } from '../../support/intercepted-store.js';
import { listen } from '../../support/listen.js';
import { mock } from '../../support/mock.js';
import { environment } from './environment.js';
import { recipes, type Refund } from './web-servers.js';

const REQUEST = { path: '/payments', key: 'k', customer: 'ann', body: { amount: 5 } as object };

function toInit(changes: Partial<typeof REQUEST>): RequestInit {
  const { key, customer, body } = { ...REQUEST, ...changes };
  const headers = {
    'Content-Type': 'application/json',
    'Idempotency-Key': key,
    Authorization: `Bearer token-of-${customer}`,
  };
  return { method: 'POST', headers, body: JSON.stringify(body) };
}

/** The default request, padded to `chunks` bytes that arrive one at a time. */
function toChunkedRequest(chunks: number) {
  const { body, countSentChunks } = streamBytes(JSON.stringify(REQUEST.body).padEnd(chunks));
  const request = new Request('http://localhost/', { ...toInit({}), body, duplex: 'half' });
  return { request, countSentChunks };
}

describe('web-frameworks.md', () => {
  let memory: MemoryStore;
  let store: InterceptedStore;
  let restore: () => void;
  let effects: string[];

  beforeEach(() => {
    effects = [];
    memory = new MemoryStore();
    store = new InterceptedStore(memory);
    restore = configureIdempotency({ store });
  });
  afterEach(() => restore());

  for (const [name, createServer] of Object.entries(recipes)) {
    describe(`the ${name} recipe`, () => {
      const isFetch = name === 'Hono' || name === 'Next.js';
      let server: Server;
      let logged: string[];
      let beforeCharge: () => unknown;
      let refund: Refund;

      beforeEach(() => {
        logged = [];
        beforeCharge = () => undefined;
        refund = async () => ({ statusCode: 200, body: { refund: effects.push('refund') } });
        mock.method(payments, 'charge', async () => {
          await beforeCharge();
          return `receipt ${String(effects.push('charge'))}`;
        });
      });
      afterEach(() => {
        mock.restoreAll();
        server.close();
      });

      /** Returns a function that sends a request to the recipe. */
      async function start(...edits: Edit[]) {
        const onLog = (line: string) => void logged.push(line);
        server = await createServer({ edits, onLog, refund: () => refund() });
        const origin = `http://127.0.0.1:${String(await listen(server))}`;
        return async (changes: Partial<typeof REQUEST> = {}) => {
          const response = await fetch(origin + (changes.path ?? REQUEST.path), toInit(changes));
          return { status: response.status, text: await response.text() };
        };
      }

      describe('with one key from two customers on two routes', () => {
        /** Returns the number of different responses. */
        async function run(...edits: Edit[]): Promise<number> {
          const send = await start(...edits);
          const sendAll = async () => [
            await send(),
            await send({ customer: 'bob' }),
            await send({ path: '/refunds' }),
            await send({ path: '/refunds', customer: 'bob' }),
          ];
          const responses = await sendAll();
          expect(responses[0]).to.include({ status: 201 });
          expect(await sendAll()).to.deep.equal(responses);
          return new Set(responses.map(({ text }) => text)).size;
        }

        it('runs each request once, and replays its own response', async () => {
          expect(await run()).to.equal(4);
          expect(effects).to.deep.equal(['charge', 'charge', 'refund', 'refund']);
        });

        it("gives a customer the other's response without the user in `scope`", async () => {
          expect(await run(['(request) => request.user.id', "'public'"])).to.equal(2);
          expect(effects).to.deep.equal(['charge', 'refund']);
        });

        it('replays the payment for a refund if the key has no path', async () => {
          expect(await run([/key: header.*/, 'key: (request) => request.user.id,'])).to.equal(2);
          expect(effects).to.deep.equal(['charge', 'charge']);
        });
      });

      describe('after a 503 response', () => {
        async function run(...edits: Edit[]): Promise<number[]> {
          const send = await start(...edits);
          const succeed = refund;
          refund = async () => ({ statusCode: 503, body: {} });
          const failed = await send({ path: '/refunds' });
          refund = succeed;
          return [failed.status, (await send({ path: '/refunds' })).status];
        }

        it('runs the retry', async () => {
          expect(await run()).to.deep.equal([503, 200]);
          expect(effects).to.deep.equal(['refund']);
        });

        it('replays the 503 if it stores every response', async () => {
          const edit: Edit = isFetch
            ? ['codec: responseCodec,', '$& recordResultIf: () => true,']
            : ['recordResultIf: isFinalResponse', 'recordResultIf: () => true'];

          expect(await run(edit)).to.deep.equal([503, 503]);
          expect(effects).to.deep.equal([]);
        });
      });

      it('repeats a side effect that comes before a 503 response', async () => {
        const send = await start();
        refund = async () => ({ statusCode: 503, body: { refund: effects.push('refund') } });
        await send({ path: '/refunds' });
        await send({ path: '/refunds' });

        expect(effects).to.deep.equal(['refund', 'refund']);
      });

      it('runs the retry after the handler threw', async () => {
        const send = await start();
        beforeCharge = () => Promise.reject(new Error('the bank is closed'));
        expect(await send()).to.include({ status: 500 });

        beforeCharge = () => undefined;
        expect(await send()).to.include({ status: 201 });
        expect(effects).to.deep.equal(['charge']);
      });

      it('rejects a concurrent duplicate without logging it', async () => {
        const send = await start();
        const gate = deferred();
        beforeCharge = () => gate.promise;
        const clicks = [send(), send()];

        expect(await Promise.race(clicks)).to.include({ status: 409 });
        gate.resolve();
        await Promise.all(clicks);
        expect({ effects, logged }).to.deep.equal({ effects: ['charge'], logged: [] });
      });

      it('rejects the same key with a different body, and logs the ref', async () => {
        const send = await start();
        await send();
        const { status, text } = await send({ body: { amount: 6 } });

        expect(status).to.equal(422);
        expect(JSON.parse(text)).to.include({ code: 'ERR_IDEMPOTENCY_PAYLOAD_MISMATCH' });
        expect(logged.join()).to.match(/ref \w{8}/);
        expect(effects).to.deep.equal(['charge']);
      });

      it('does not charge without a key, or while the store is unavailable', async () => {
        const send = await start();
        expect(await send({ key: '' })).to.include({ status: 400 });
        store.always('claim', dropRequest());

        expect(await send()).to.include({ status: 503 });
        expect(effects).to.deep.equal([]);
      });

      it('does not replay a response to an unauthenticated client', async () => {
        const send = await start();
        await send();

        expect((await send({ customer: 'stranger' })).text).not.to.include('receipt');
        expect(effects).to.deep.equal(['charge']);
      });

      if (name !== 'Express') return;

      it('replays a retry with a new timestamp only with `compare`', async () => {
        for (const [compare, status] of [
          ['', 422],
          ['compare: (request) => request.body.order,', 201],
        ] as const) {
          const send = await start(['{ scope:', `{\n${compare} scope:`]);
          const key = `k-${String(status)}`;
          await send({ key, body: { order: { amount: 5 }, at: 1 } });

          expect(await send({ key, body: { order: { amount: 5 }, at: 2 } })).to.include({ status });
          expect(await send({ key, body: { order: { amount: 6 } } })).to.include({ status: 422 });
          server.close();
        }
        expect(effects).to.deep.equal(['charge', 'charge']);
      });
    });
  }

  it("put Hono's `bodyLimit` first, or header() reads the whole body", async () => {
    const { idempotent } = await runGuideExample<{ idempotent: MiddlewareHandler }>(
      'web-frameworks.md',
      "from 'hono'",
      environment,
    );
    const limit = bodyLimit({ maxSize: 4096 });
    async function upload(key: string, kilobytes: number, middleware: MiddlewareHandler[]) {
      let readKilobytes = 0;
      const body = new ReadableStream({
        pull(controller) {
          controller.enqueue(new Uint8Array(1024));
          if (++readKilobytes === kilobytes) controller.close();
        },
      });
      const app = new Hono().use(...middleware).post('/', (c) => c.json(effects.push(key), 201));
      const { status } = await app.request('/', { ...toInit({ key }), body, duplex: 'half' });
      return { status, isFullyRead: readKilobytes === kilobytes };
    }

    for (let attempt = 0; attempt < 2; attempt++) {
      expect(await upload('small', 2, [limit, idempotent])).to.include({ status: 201 });
    }
    expect(await upload('large', 1000, [limit, idempotent])).to.deep.equal({
      status: 413,
      isFullyRead: false,
    });
    expect(await upload('control', 1000, [idempotent, limit])).to.include({ isFullyRead: true });
    expect(effects).to.deep.equal(['small']);
  });

  describe('read the body first in Hono, to accept over 16,000 chunks', () => {
    const readFirst: Edit = ['const request =', 'await c.req.arrayBuffer(); $&'];
    const replaceRaw: Edit = ['c.res =', 'c.req.raw = request; $&'];

    async function postTwice(...edits: Edit[]): Promise<number[]> {
      const { idempotent } = await runGuideExample<{ idempotent: MiddlewareHandler }>(
        'web-frameworks.md',
        "from 'hono'",
        { ...environment, edits },
      );
      const app = new Hono()
        .post('/', idempotent, async (c) =>
          c.json(effects.push((await c.req.raw.text()).trim()), 201),
        )
        .onError((_error, c) => c.text('Failed', 500));
      const post = async () => (await app.fetch(toChunkedRequest(16_001).request)).status;
      return [await post(), await post()];
    }

    it('runs the request once', async () => {
      expect(await postTwice(readFirst, replaceRaw)).to.deep.equal([201, 201]);
      expect(effects).to.deep.equal(['{"amount":5}']);
    });

    it('fails if either step is missing', async () => {
      expect(await postTwice(replaceRaw)).to.deep.equal([500, 500]);
      expect(await postTwice(readFirst)).to.deep.equal([500, 500]);
      expect(effects).to.deep.equal([]);
    });
  });

  describe('validate the request first', () => {
    const validate = validator('json', (order: { amount?: number }, c) =>
      order.amount === undefined ? c.text('No amount', 400) : order,
    ) as unknown as MiddlewareHandler;

    /** Sends an invalid order to Hono, corrects it, and retries that. */
    async function run(arrange: (idempotent: MiddlewareHandler) => MiddlewareHandler[]) {
      const { idempotent } = await runGuideExample<{ idempotent: MiddlewareHandler }>(
        'web-frameworks.md',
        "from 'hono'",
        environment,
      );
      const app = new Hono()
        .use(...arrange(idempotent))
        .post('/', (c) => c.json(effects.push('charge'), 201, { 'Set-Cookie': 'session=SECRET' }));
      const post = async (changes = {}) => app.request('/', toInit(changes));
      return [await post({ body: {} }), await post(), await post()] as const;
    }

    it('runs the corrected request once, and does not store its cookie', async () => {
      const [invalid, first, retry] = await run((idempotent) => [validate, idempotent]);

      expect([invalid.status, first.status, retry.status]).to.deep.equal([400, 201, 201]);
      expect(effects).to.deep.equal(['charge']);
      expect(first.headers.getSetCookie()).to.deep.equal(['session=SECRET']);
      expect(retry.headers.get('Idempotent-Replayed')).to.equal('true');
      expect(JSON.stringify(memory.records())).not.to.include('SECRET');
    });

    it('refuses the corrected request if the validator comes second', async () => {
      const responses = await run((idempotent) => [idempotent, validate]);

      expect(responses.map(({ status }) => status)).to.deep.equal([400, 422, 422]);
      expect(effects).to.deep.equal([]);
    });

    describe('in Next.js', () => {
      const readFirst: Edit = [
        /export async function POST.*/,
        `import { authenticate } from './auth.js';
        export async function POST(original: Request) {
          const { url, method, headers } = original;
          await authenticate(headers.get('Authorization'));
          const body = await original.arrayBuffer();
          const request = new Request(url, { method, headers, body });`,
      ];
      const validateBefore = (code: string, order = 'new Response(body).json()'): Edit => [
        code,
        `if (!(await ${order}).amount) return new Response('No amount', { status: 400 }); $&`,
      ];
      const advice = [readFirst, validateBefore('return respondOnce')];

      beforeEach(() => {
        mock.method(payments, 'charge', async (order: unknown) => {
          effects.push(JSON.stringify(order));
          return 'receipt';
        });
      });
      afterEach(() => mock.restoreAll());

      async function post(edits: Edit[], ...requests: Request[]): Promise<number[]> {
        const { POST } = await runGuideExample<{ POST: (request: Request) => Promise<Response> }>(
          'web-frameworks.md',
          'function POST',
          { ...environment, edits },
        );
        const statuses = [];
        for (const request of requests) statuses.push((await POST(request)).status);
        return statuses;
      }

      it('runs a corrected request only if the check comes before respondOnce', async () => {
        const attempts = (key: string) =>
          [{}, REQUEST.body, REQUEST.body].map(
            (body) => new Request('http://localhost/', toInit({ key, body })),
          );
        const lateCheck = [readFirst, validateBefore('const order')];

        expect(await post(advice, ...attempts('early'))).to.deep.equal([400, 201, 201]);
        expect(await post(lateCheck, ...attempts('late'))).to.deep.equal([400, 422, 422]);
        expect(effects).to.deep.equal(['{"amount":5}']);
      });

      it('accepts tiny chunks, which a check of a clone queues past the limit', async () => {
        const { request, countSentChunks } = toChunkedRequest(17_000);
        const checkClone = validateBefore('return respondOnce', 'request.clone().json()');

        expect(await post([checkClone], request)).to.deep.equal([500]);
        expect(countSentChunks()).to.equal(17_000);
        expect(await post(advice, toChunkedRequest(17_000).request)).to.deep.equal([201]);
        expect(effects).to.deep.equal(['{"amount":5}']);
      });

      it('keeps the bytes of an upload, which text() corrupts', async () => {
        const readHex: Edit = [
          'await request.json()',
          "Buffer.from(await request.arrayBuffer()).toString('hex')",
        ];
        const upload = (key: string) =>
          new Request('http://localhost/', { ...toInit({ key }), body: Uint8Array.of(0xff) });
        await post([readFirst, readHex], upload('bytes'));
        await post([readFirst, readHex, ['original.arrayBuffer', 'original.text']], upload('text'));

        expect(effects).to.deep.equal(['"ff"', '"efbfbd"']);
      });
    });
  });
});
