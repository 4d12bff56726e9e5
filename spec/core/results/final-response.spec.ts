import { expect } from 'chai';
import { header, type HttpRequest } from '../../../lib/integrations/http/index.js';
import {
  configureIdempotency,
  isFinalResponse,
  makeIdempotent,
  MemoryStore,
  type CallOptions,
} from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { captureWarnings } from '../../support/capture-warnings.js';
import { runDocstringExample } from '../../support/docs/run-docstring-example.js';
import type { Edit } from '../../support/docs/run-guide-example.js';

describe('isFinalResponse', () => {
  it('is false for retryable HTTP responses, failed batches and MCP tool errors', () => {
    const retryable = [
      ...[500, 503, '502', 408, 425, 429].map((statusCode) => ({ statusCode })),
      ...[500, 429].map((status) => new Response(null, { status })),
      ...[{}, '', null, undefined].map((body) => ({ status: 503, body })),
      { status: 409, body: '', headers: { 'Retry-After': '1' } },
      { statusCode: 503, status: 'error', body: '' },
      { statusCode: 409, headers: { 'Retry-After': '1' } },
      { statusCode: 409, headers: { 'retry-after': 1, 'x-currency': '€' } },
      new Response(null, { status: 409, headers: { 'Retry-After': '1' } }),
      { batchItemFailures: [{ itemIdentifier: 'm1' }] },
      { content: [{ type: 'text', text: 'the bank is closed' }], isError: true },
    ];

    expect(retryable.filter(isFinalResponse)).to.deep.equal([]);
  });

  it('is true for everything else', () => {
    const final = [
      ...[201, 404, 409, 422, 1001, undefined].map((statusCode) => ({ statusCode })),
      new Response(null, { status: 404 }),
      { statusCode: 202, headers: { 'Retry-After': '1' } },
      { statusCode: 409, headers: null },
      { status: 500, amount: 500 },
      ...[201, 409, 'queued'].map((status) => ({ status, body: '' })),
      { statusCode: 200, status: 500, body: '' },
      { batchItemFailures: [] },
      { content: [{ type: 'text', text: 'paid' }], isError: false },
      { isError: true, amount: 5 },
      null,
      'placed',
    ];

    expect(final.filter(isFinalResponse)).to.deep.equal(final);
  });
});

describe('a result with status code 500', () => {
  const byHeader = header('Idempotency-Key', { scope: 'public' });
  let methods = 0;

  type CreateRequest = (headers: Record<string, string>) => object;
  const lambdaEvent: CreateRequest = (headers) => ({ httpMethod: 'POST', path: '/', headers });
  const nodeRequest: CreateRequest = (headers) => ({ method: 'POST', url: '/', headers });
  const fetchRequest: CreateRequest = (headers) => new Request('http://localhost', { headers });

  /** Sends two different requests twice each. */
  async function sendAndRetry(
    options: Pick<CallOptions<unknown, [HttpRequest], object>, 'key' | 'recordResultIf'>,
    createRequest = nodeRequest,
  ) {
    let runs = 0;
    const book = makeIdempotent(async (_: HttpRequest) => ({ statusCode: 500, run: ++runs }), {
      ...options,
      namespace: `book-${String(++methods)}`,
      store: new MemoryStore(),
    });
    const warnings = await captureWarnings(async () => {
      for (const key of ['a', 'a', 'b', 'b']) {
        const request = createRequest({ 'Idempotency-Key': key });
        expect(await book(request)).to.include({ statusCode: 500 });
      }
    });
    return { runs, warnings: warnings.map(({ code }) => code) };
  }

  it('is stored by default, with one warning', async () => {
    expect(await sendAndRetry({})).to.deep.equal({
      runs: 2,
      warnings: ['MAYFLY_FAILURE_RECORDED'],
    });
  });

  it('is stored without a warning if recordResultIf accepts it', async () => {
    expect(await sendAndRetry({ recordResultIf: () => true })).to.deep.equal({
      runs: 2,
      warnings: [],
    });
  });

  it('is stored under a header() key for a Node.js request, because it may be a saved row', async () => {
    expect(await sendAndRetry({ key: byHeader })).to.include({ runs: 2 });
  });

  it('releases the key with isFinalResponse', async () => {
    const options = { key: byHeader, recordResultIf: isFinalResponse };

    expect(await sendAndRetry(options)).to.deep.equal({ runs: 4, warnings: [] });
  });

  it('releases a header() key by default for a Lambda event or a Fetch request', async () => {
    for (const key of [byHeader, (request: HttpRequest) => ['acme', byHeader(request)]]) {
      for (const createRequest of [lambdaEvent, fetchRequest]) {
        expect(await sendAndRetry({ key }, createRequest)).to.deep.equal({ runs: 4, warnings: [] });
      }
    }
  });

  it('follows the request that header() read, wherever it is among the arguments', async () => {
    const key = (argument: object) => byHeader((argument as { request: HttpRequest }).request);
    const wrapped: CreateRequest = (headers) => ({ request: nodeRequest(headers) });

    expect(await sendAndRetry({ key }, wrapped)).to.include({ runs: 2 });
  });

  it('is stored under a header() key if an inherited recordResultIf accepts it', async () => {
    const restore = configureIdempotency({ recordResultIf: () => true });

    expect(await sendAndRetry({ key: byHeader }, lambdaEvent).finally(restore)).to.include({
      runs: 2,
    });
  });
});

describe("isFinalResponse's example, with a declined card, an outage and a good card", () => {
  type Handler = (event: object) => Promise<{ statusCode: number }>;

  /** Sends one order four times. A second run of the good card would return 200. */
  async function listStatuses(...edits: Edit[]): Promise<number[]> {
    const outcomes = [402, 503, 201, 200];
    const { handler } = await runDocstringExample<{ handler: Handler }>('final-response.ts', {
      edits: [[/\.\/docstring-scope\.js/g, 'orders'], ...edits],
      load: () => ({ handleOrder: async () => ({ statusCode: outcomes.shift() }) }),
    });
    return withIdempotencyOverrides({ store: new MemoryStore() }, async () => {
      const statuses = [];
      while (statuses.length < 4) statuses.push((await handler({ orderId: 'o-1' })).statusCode);
      return statuses;
    });
  }

  it('stores only the payment', async () => {
    expect(await listStatuses()).to.deep.equal([402, 503, 201, 201]);
  });

  it('declines the good card without the check for 402', async () => {
    expect(await listStatuses([/ && .* 402/, ''])).to.deep.equal([402, 402, 402, 402]);
  });
});
