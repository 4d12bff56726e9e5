import { Readable } from 'node:stream';
import { arrayBuffer } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import {
  header,
  problemResponse,
  type HeaderOptions,
  type HttpRequest,
} from '../../../lib/integrations/http/index.js';
import {
  IdempotencyKeyError,
  IdempotencyPayloadMismatchError,
  makeIdempotent,
  MemoryStore,
  type MethodOptions,
} from '../../../lib/index.js';
import { streamBytes } from '../../support/byte-stream.js';
import { sampleEvents } from '../../support/sample-events.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { mock } from '../../support/mock.js';

/** A request as a client sends it. */
const SENT = {
  method: 'POST',
  path: '/orders',
  query: 'dry=1',
  body: '{"sku":"mug","quantity":2}',
  key: 'k-1',
};
type Sent = typeof SENT;

/** The same JSON data, formatted differently. */
const REFORMATTED = '{ "quantity": 2.0, "sku": "mug" }';

const buildHeaders = ({ key, body }: Sent) => ({
  'content-type': 'application/json',
  'content-length': String(body.length),
  'idempotency-key': key,
});
const buildMultiValueHeaders = (sent: Sent) =>
  Object.fromEntries(Object.entries(buildHeaders(sent)).map(([name, value]) => [name, [value]]));

/** Converts the request to the format of each server. */
const servers: Readonly<Record<string, (sent: Sent) => object>> = {
  'Express and Fastify': (sent) => ({
    method: sent.method,
    originalUrl: `${sent.path}?${sent.query}`,
    url: '/', // Express removes the mount path from `url`.
    headers: buildHeaders(sent),
    body: JSON.parse(sent.body) as unknown,
  }),
  Koa: (sent) => ({
    method: sent.method,
    originalUrl: `${sent.path}?${sent.query}`,
    url: '/',
    headers: buildHeaders(sent),
    body: undefined, // The response body.
    request: { body: JSON.parse(sent.body) as unknown },
  }),
  'node:http': (sent) => ({
    method: sent.method,
    url: `${sent.path}?${sent.query}`,
    headers: buildHeaders(sent),
    body: Buffer.from(sent.body),
  }),
  'the Fetch API': ({ method, path, query, body, key }) =>
    new Request(`https://shop.example.com${path}?${query}`, {
      method,
      headers: { 'Idempotency-Key': key },
      body,
    }),
  'a REST API': (sent) => ({
    ...sampleEvents.restRequest(),
    httpMethod: sent.method,
    path: sent.path,
    multiValueQueryStringParameters: { dry: [sent.query] },
    headers: { 'Idempotency-Key': sent.key },
    body: sent.body,
  }),
  'an HTTP API': (sent) => ({
    ...sampleEvents.httpRequest(),
    requestContext: { http: { method: sent.method } },
    rawPath: sent.path,
    rawQueryString: sent.query,
    headers: buildHeaders(sent),
    body: Buffer.from(sent.body).toString('base64'),
    isBase64Encoded: true,
  }),
  'a load balancer': (sent) => ({
    ...sampleEvents.albMultiValue(),
    httpMethod: sent.method,
    path: sent.path,
    multiValueQueryStringParameters: { dry: [sent.query] },
    multiValueHeaders: buildMultiValueHeaders(sent),
    body: sent.body,
  }),
};

/** Creates a method that returns its run count. */
function createCounter(
  options: Partial<HeaderOptions<HttpRequest>> = {},
  more: Pick<MethodOptions<unknown, [HttpRequest], number>, 'key'> = {},
): (request: object) => Promise<number> {
  let runs = 0;
  return makeIdempotent(async (_request: HttpRequest) => (runs += 1), {
    key: header('Idempotency-Key', { scope: 'public', ...options }),
    namespace: 'orders',
    store: new MemoryStore(),
    ...more,
  });
}

/** Asserts that the error is reported as a server bug, not a client error. */
function expectServerError(error: Error): void {
  expect(error.cause).to.be.an.instanceof(TypeError);
  expect(error.message).to.include((error.cause as TypeError).message);
  expect(problemResponse(error)).to.include({ statusCode: 500 });
}

const express = servers['Express and Fastify']!;

describe('header', () => {
  for (const [server, toRequest] of Object.entries(servers)) {
    describe(`with a request from ${server}`, () => {
      it('replays the same request regardless of JSON formatting', async () => {
        const order = createCounter();

        expect(await order(toRequest(SENT))).to.equal(1);
        expect(await order(toRequest({ ...SENT, body: REFORMATTED }))).to.equal(1);
      });

      it('treats a different key, method or path as a new operation', async () => {
        const order = createCounter();
        const others = [{}, { key: 'k-2' }, { method: 'PUT' }, { path: '/refunds' }];
        const runs: number[] = [];
        for (const other of others) runs.push(await order(toRequest({ ...SENT, ...other })));

        expect(runs).to.deep.equal([1, 2, 3, 4]);
      });

      it('rejects a reused key with a different body or query', async () => {
        const order = createCounter();
        await order(toRequest(SENT));

        for (const other of [{ body: '{"sku":"mug","quantity":900}' }, { query: 'dry=0' }]) {
          const request = toRequest({ ...SENT, ...other });
          await expectRejection(order(request), IdempotencyPayloadMismatchError);
        }
      });
    });
  }

  it('separates callers that chose the same key', async () => {
    const order = createCounter({
      scope: ({ headers }) => (headers as Record<string, string>)['user'],
    });
    const from = (user: string) => ({ ...express(SENT), headers: { ...buildHeaders(SENT), user } });

    expect(await order(from('alice'))).to.equal(1);
    expect(await order(from('bob'))).to.equal(2);
    expect(await order(from('alice'))).to.equal(1);
  });

  it('rejects a request without a caller', async () => {
    for (const missingCaller of [undefined, null, '', NaN]) {
      const error = await expectRejection(
        createCounter({ scope: () => missingCaller })(express(SENT)),
        IdempotencyKeyError,
      );
      expect(error).to.include({ missing: true });
    }
  });

  it('rejects a scope that changes at each login', async () => {
    const token = 'eyJhbGciOiJIUzI1NiJ9.e30.AAAA';
    const claims = { sub: 'ann', iat: 1 };
    for (const caller of [
      claims,
      ['acme', claims],
      { toJSON: () => claims },
      token,
      `Bearer ${token}`,
      `bearer ${token}`,
      `theme=dark; session=${token}`,
    ]) {
      expectServerError(
        await expectRejection(createCounter({ scope: () => caller })(express(SENT))),
      );
    }
    for (const caller of ['eyJa', 7, ['acme', 'ann'], { toJSON: () => '65a1' }]) {
      expect(await createCounter({ scope: () => caller })(express(SENT))).to.equal(1);
    }
  });

  it('rejects a JWT after a prefix', async () => {
    for (const prefix of ['user:', 'user.', 'session-', '-', 'eyJ-'.repeat(16_000)]) {
      const order = createCounter({ scope: () => `${prefix}eyJhbGciOiJIUzI1NiJ9.e30.AAAA` });

      expectServerError(await expectRejection(order(express(SENT))));
    }
  });

  it('accepts a scope that only resembles a JWT', async () => {
    for (const caller of ['honeyJar.example', 'eyJ.a', 'eyJa@example.com', 'eyJ-'.repeat(16_000)]) {
      expect(await createCounter({ scope: () => caller })(express(SENT))).to.equal(1);
    }
  });

  it('rejects the role that all users of a Cognito identity pool share', async () => {
    const iam = {
      userId: 'AROAEXAMPLE:CognitoIdentityCredentials',
      userArn: 'arn:aws:sts::123456789012:assumed-role/shoppers/CognitoIdentityCredentials',
    };
    for (const caller of [iam.userId, iam.userArn, ['acme', iam.userId]]) {
      expectServerError(
        await expectRejection(createCounter({ scope: () => caller })(express(SENT))),
      );
    }
    const service = iam.userArn.replace('CognitoIdentityCredentials', 'checkout');
    expect(await createCounter({ scope: () => service })(express(SENT))).to.equal(1);
  });

  it('rejects a request format without a known method or path', async () => {
    const headers = { 'idempotency-key': 'k' };
    for (const request of [
      { headers, method: 'post', path: '/orders', url: new URL('https://shop.example.com/orders') }, // Hapi
      { headers, method: 'POST', raw_path: '/orders' }, // VPC Lattice
      { headers, requestContext: { routeKey: 'order' } }, // A WebSocket API
    ]) {
      expectServerError(await expectRejection(createCounter()(request)));
    }
  });

  it('blames the server if the first argument is not the request', async () => {
    const webhook = { method: 'POST', url: 'https://shop.example.com/hooks' };
    for (const argument of [{ amount: 5 }, webhook, 'order-1', undefined]) {
      const error = await expectRejection(createCounter()(argument as object));

      expectServerError(error);
      expect(error.message).to.include('first argument');
    }
  });

  it('rejects a missing header or a placeholder value', async () => {
    const order = createCounter();
    const keys = ['', '  ', '""', 'undefined', '"null"', 'NaN', '[object Object]'];
    for (const request of [
      { ...express(SENT), headers: {} },
      { ...sampleEvents.restRequest(), headers: null, multiValueHeaders: null },
      ...keys.map((key) => express({ ...SENT, key })),
    ]) {
      const error = await expectRejection(order(request), IdempotencyKeyError);
      expect(error).to.include({ missing: true });
    }
  });

  describe('as part of another key', () => {
    const byHeader = header('Idempotency-Key', { scope: 'public' });
    const other = express({ ...SENT, body: '{}' });

    it('still compares requests', async () => {
      for (const key of [
        (request: HttpRequest) => ['tenant-1', byHeader(request)],
        (request: HttpRequest) => ({ tenant: 'tenant-1', ...byHeader(request) }),
      ]) {
        const order = createCounter({}, { key });
        await order(express(SENT));

        expect(await order(express(SENT))).to.equal(1);
        await expectRejection(order(other), IdempotencyPayloadMismatchError);
      }
    });

    it('is rejected inside a string, which would lose the fingerprint', async () => {
      // eslint-disable-next-line @typescript-eslint/no-base-to-string -- the mistake under test
      const key = (request: HttpRequest) => ['tenant-1', byHeader(request)].join(':');

      await expectRejection(createCounter({}, { key })(express(SENT)), IdempotencyKeyError);
    });
  });

  describe('with a call for each item of a request', () => {
    const byHeader = header('Idempotency-Key', { scope: 'public' });
    const items = Array.from({ length: 50 }, (_, index) => index);
    let charged: number[];
    let pay: (request: object, item: number) => Promise<number>;

    beforeEach(() => {
      charged = [];
      pay = makeIdempotent(async (_request: HttpRequest, item: number) => charged.push(item), {
        key: (request, item) => [byHeader(request), item],
        namespace: 'items',
        store: new MemoryStore(),
      });
    });
    afterEach(() => mock.restoreAll());

    it('reads a parsed body once for calls that start together', async () => {
      const toJSON = mock.fn(() => items);
      const request = { ...express(SENT), body: { toJSON } };
      await Promise.all(items.map((item) => pay(request, item)));

      expect(toJSON.mock.callCount()).to.equal(1);
      expect(charged).to.have.members(items);
    });

    it('reads a Fetch API body once for calls that start together', async () => {
      const request = servers['the Fetch API']!(SENT) as Request;
      const clone = mock.method(request, 'clone');
      await Promise.all(items.map((item) => pay(request, item)));

      expect(clone.mock.callCount()).to.equal(1);
      expect(charged).to.have.members(items);
    });

    it("does not use another request's read", async () => {
      await pay(express(SENT), 1);
      const changed = express({ ...SENT, body: '{"sku":"pen"}' });

      await Promise.all([
        pay(express(SENT), 1),
        expectRejection(pay(changed, 1), IdempotencyPayloadMismatchError),
      ]);
    });

    it('reads the body again for a later call', async () => {
      const request = { ...express(SENT), body: { sku: 'mug' } };
      await pay(request, 1);
      request.body.sku = 'pen';

      await expectRejection(pay(request, 1), IdempotencyPayloadMismatchError);
    });

    it('rejects each call if the read fails, and leaves no rejection unhandled', async () => {
      const request = { ...express(SENT), body: undefined };
      const onUnhandled = mock.fn();
      process.on('unhandledRejection', onUnhandled);
      try {
        const errors = await Promise.all(items.map((item) => expectRejection(pay(request, item))));
        await setImmediate();

        for (const error of errors) expect(error.message).to.include('has not been parsed');
        expect(onUnhandled.mock.callCount()).to.equal(0);
        expect(charged).to.deep.equal([]);
      } finally {
        process.off('unhandledRejection', onUnhandled);
      }
    });

    it('reads the body again after a failed read', async () => {
      const request = { ...express(SENT), body: undefined as unknown };
      await expectRejection(pay(request, 1), IdempotencyKeyError);
      request.body = { sku: 'mug' };
      await pay(request, 1);

      expect(charged).to.deep.equal([1]);
    });
  });

  describe('with a Fetch API body in chunks', () => {
    const url = 'https://shop.example.com/orders';
    const init = { method: 'POST', headers: { 'Idempotency-Key': 'k' }, duplex: 'half' } as const;
    const post = (body: NonNullable<RequestInit['body']>) => new Request(url, { ...init, body });
    let store: MemoryStore;
    let received: string[];
    let receive: (request: Request) => Promise<number>;

    beforeEach(() => {
      store = new MemoryStore();
      received = [];
      receive = makeIdempotent(
        async (request: Request) =>
          received.push(Buffer.from(await request.arrayBuffer()).toString()),
        { key: header('Idempotency-Key', { scope: 'public' }), namespace: 'chunks', store },
      );
    });
    afterEach(() => mock.restoreAll());

    it('compares 16,000 chunks like a whole body, and leaves them for the method', async () => {
      const text = 'é'.repeat(8000);
      await receive(post(streamBytes(text).body));
      await receive(post(text));
      await expectRejection(
        receive(post(text.replace(/é$/, 'è'))),
        IdempotencyPayloadMismatchError,
      );

      expect(received).to.deep.equal([text]);
    });

    it('compares a missing body like an empty one', async () => {
      await receive(new Request(url, init));
      await receive(post(''));

      expect(received).to.deep.equal(['']);
    });

    it('rejects 16,001 chunks, and accepts them under the same key if they are read first', async () => {
      const text = 'a'.repeat(16_001);
      const error = await expectRejection(receive(post(streamBytes(text).body)));

      expectServerError(error);
      expect(error.message).to.match(/more than 16000 chunks.*read the body first.*new Request/);
      expect({ received, records: store.records() }).to.deep.equal({ received: [], records: [] });

      await receive(post(await post(streamBytes(text).body).arrayBuffer()));
      expect(received).to.deep.equal([text]);
    });

    it('stops reading at the limit', async () => {
      const { body, countSentChunks } = streamBytes('a'.repeat(20_000));
      await expectRejection(receive(post(body)), IdempotencyKeyError);
      await setImmediate();

      // Each stream reads a little ahead.
      expect(countSentChunks()).to.be.within(16_001, 16_010);
    });

    for (const [status, chunks] of Object.entries({ fulfilled: 10, rejected: 16_001 })) {
      it(`clones once for 100 ${status} calls in turn, with no unhandled rejection`, async () => {
        const order = createCounter();
        const request = post(streamBytes('a'.repeat(chunks)).body);
        const clone = mock.method(request, 'clone');
        const onUnhandled = mock.fn();
        process.on('unhandledRejection', onUnhandled);
        try {
          for (let call = 0; call < 100; call++) {
            const [outcome] = await Promise.allSettled([order(request)]);

            expect(outcome).to.include({ status });
            expect(clone.mock.callCount()).to.equal(1);
          }
          await setImmediate();
          expect(onUnhandled.mock.callCount()).to.equal(0);
        } finally {
          process.off('unhandledRejection', onUnhandled);
        }
      });
    }

    it('rejects an aborted upload, and runs its retry', async () => {
      const cause = new Error('aborted');
      const body = new ReadableStream({
        start: (controller) => controller.enqueue(Buffer.from('{')),
        pull: (controller) => controller.error(cause),
      });

      expect(await expectRejection(receive(post(body)), IdempotencyKeyError)).to.include({ cause });
      await receive(post(SENT.body));
      expect(received).to.deep.equal([SENT.body]);
    });

    it('accepts a consumed body in a new Request, as the error says', async () => {
      const request = post(SENT.body);
      const body = await request.arrayBuffer();

      expect((await expectRejection(receive(request))).message).to.include('pass a new Request');
      await receive(post(body));
      expect(received).to.deep.equal([SENT.body]);
    });

    describe('from a polyfill', () => {
      /** Its clones share `body`, and only `arrayBuffer` keeps the bytes that it has read. */
      function createPolyfill(
        body: AsyncIterable<Uint8Array> = Readable.from(Buffer.from(SENT.body)),
      ) {
        let bytes: Promise<ArrayBuffer> | undefined;
        const shared = { ...init, url, body, arrayBuffer: () => (bytes ??= arrayBuffer(body)) };
        return { ...shared, clone: () => shared } as unknown as Request;
      }

      async function expectWholeBody(request: Request): Promise<void> {
        await receive(request);
        await receive(createPolyfill());

        expect(received).to.deep.equal([SENT.body]);
      }

      it('keeps the body if the clone shares its stream', async () => {
        await expectWholeBody(createPolyfill());
      });

      it('keeps the body if the clone is the request itself', async () => {
        const request = createPolyfill(streamBytes(SENT.body).body);

        await expectWholeBody(Object.assign(request, { clone: () => request }));
      });

      it("needs no ReadableStream, which Jest's jsdom lacks", async () => {
        const descriptor = Object.getOwnPropertyDescriptor(globalThis, 'ReadableStream')!;
        Reflect.deleteProperty(globalThis, 'ReadableStream');
        try {
          await expectWholeBody(createPolyfill());
        } finally {
          Object.defineProperty(globalThis, 'ReadableStream', descriptor);
        }
      });
    });
  });

  describe('compare', () => {
    it('selects the data to compare, synchronously or asynchronously', async () => {
      const getSku = (request: HttpRequest) => (request as { body: { sku: string } }).body.sku;
      for (const compare of [getSku, async (request: HttpRequest) => getSku(request)]) {
        const order = createCounter({ compare });
        await order(express(SENT));

        expect(await order(express({ ...SENT, body: '{"sku":"mug"}' }))).to.equal(1);
        const another = order(express({ ...SENT, body: '{"sku":"pen"}' }));
        await expectRejection(another, IdempotencyPayloadMismatchError);
      }
    });
  });

  describe('body comparison', () => {
    it('rejects an unparsed body', async () => {
      const request = { ...express(SENT), readableDidRead: false };
      const chunked = { 'idempotency-key': 'k', 'transfer-encoding': 'chunked' };
      const order = createCounter();

      for (const unread of [
        { ...request, body: undefined }, // Express 5
        { ...request, body: {} }, // Express 4
        { ...request, request: { body: {} }, req: { readableDidRead: false } }, // Koa
        { ...request, body: undefined, headers: chunked },
      ]) {
        expectServerError(await expectRejection(order(unread)));
      }
      expect(await order({ ...request, readableDidRead: true, body: {} })).to.equal(1);
    });

    it('rejects opaque bodies and file uploads', async () => {
      const order = createCounter();
      for (const other of [
        { body: new URLSearchParams('amount=1') },
        { body: new Blob(['1']).stream() },
        { body: {}, file: { originalname: 'receipt.pdf' } }, // Multer
        { request: { body: {}, files: [{ originalname: 'receipt.pdf' }] } }, // Koa
      ]) {
        expectServerError(await expectRejection(order({ ...express(SENT), ...other })));
      }
      const file = (): void => undefined; // A method of Fastify's requests.
      expect(await order({ ...express(SENT), file })).to.equal(1);
    });

    it('rejects a consumed Fetch API body, and does not consume one itself', async () => {
      const text = makeIdempotent(async (request: Request) => request.text(), {
        key: header('Idempotency-Key', { scope: 'public' }),
        namespace: 'texts',
        store: new MemoryStore(),
      });
      const request = servers['the Fetch API']!(SENT) as Request;

      expect(await text(request)).to.equal(SENT.body);
      expectServerError(await expectRejection(text(request)));
    });

    it('accepts a request without a body', async () => {
      const get = { method: 'GET', url: '/orders', headers: { 'idempotency-key': 'k' } };

      expect(await createCounter()(get)).to.equal(1);
    });

    it('distinguishes large integers that parse to the same number', async () => {
      const order = createCounter();
      const sent = (id: string) => servers['an HTTP API']!({ ...SENT, body: `{"id":${id}}` });
      await order(sent('12345678901234567890'));

      const another = order(sent('12345678901234567891'));
      await expectRejection(another, IdempotencyPayloadMismatchError);
    });

    for (const [kind, byte] of Object.entries({ text: 0x61, binary: 0xfe })) {
      it(`ignores the multipart boundary around a ${kind} file`, async () => {
        const order = createCounter();
        const form = (content: number) => {
          const body = new FormData();
          body.append('receipt', new Blob([Uint8Array.of(content)]), 'receipt.pdf');
          const headers = { 'Idempotency-Key': 'k' };
          return new Request('https://shop.example.com/', { method: 'POST', headers, body });
        };

        expect(await order(form(byte))).to.equal(1);
        expect(await order(form(byte))).to.equal(1);
        await expectRejection(order(form(byte + 1)), IdempotencyPayloadMismatchError);
      });
    }

    const post = (body: unknown, isBase64Encoded = false) => ({
      httpMethod: 'POST',
      path: '/orders',
      headers: { 'idempotency-key': 'k', 'content-type': 'multipart/form-data; boundary=1' },
      body,
      isBase64Encoded,
    });

    for (const text of [
      '{"name":"René 🎁"}',
      'name=René',
      '\uFEFF{}',
      '[12345678901234567890,"é"]',
    ]) {
      it(`replays ${JSON.stringify(text)} as text, as bytes and as base64`, async () => {
        const order = createCounter();
        await order(post(text));

        expect(await order(post(Buffer.from(text)))).to.equal(1);
        expect(await order(post(new TextEncoder().encode(text)))).to.equal(1);
        expect(await order(post(Buffer.from(text).toString('base64'), true))).to.equal(1);
      });
    }

    it('replays JSON whose retry escapes a character', async () => {
      const order = createCounter();
      await order(post(Buffer.from('{"name":"René"}')));

      expect(await order(post(Buffer.from('{"name":"Ren\\u00e9"}')))).to.equal(1);
    });

    for (const [difference, bodies] of Object.entries({
      'bytes that are not UTF-8': [Buffer.of(0xfe), Buffer.of(0xff)],
      'an invalid byte and the replacement character': [Buffer.of(0xff), Buffer.from('\uFFFD')],
      'é in Latin-1 and in UTF-8': [Buffer.from('é', 'latin1'), Buffer.from('é')],
      'é and its bytes as escapes': [Buffer.from('"é"'), Buffer.from('"\\u00c3\\u00a9"')],
      'values that contain the boundary': ['--1\r\n\r\n50\r\n--1--', '--1\r\n\r\n150\r\n--1--'],
    })) {
      it(`distinguishes ${difference}`, async () => {
        const order = createCounter();
        await order(post(bodies[0]));

        await expectRejection(order(post(bodies[1])), IdempotencyPayloadMismatchError);
      });
    }
  });

  it('validates the name and scope at runtime', () => {
    const loose = header as (name: unknown, options?: unknown) => unknown;

    for (const options of [
      undefined,
      null,
      {},
      { scope: 'customer' },
      { scope: 'public', to: 1 },
    ]) {
      expect(() => loose('Idempotency-Key', options)).to.throw(TypeError);
    }
    for (const name of [undefined, '', ' ']) {
      expect(() => loose(name, { scope: 'public' })).to.throw(TypeError, '`name`');
    }
  });
});
