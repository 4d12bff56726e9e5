/*
 * Released versions have stored these values, or sent them to payment providers. If a spec here
 * fails, fix the code: with a new value, a retry that crosses the upgrade runs again or fails.
 * See "What a release freezes" in CONTRIBUTING.md.
 */
import { createHash } from 'node:crypto';
import { expect } from 'chai';
import {
  configureIdempotency,
  currentExecution,
  getRecordId,
  IdempotencyDefaults,
  Idempotent,
  makeIdempotent,
  MemoryStore,
  type CallOptions,
} from '../lib/index.js';
import { header, jsonBody, type HttpRequest } from '../lib/integrations/http/index.js';
import * as keys from '../lib/integrations/lambda/index.js';
import { getDefaultId, getIdForKey, hashKey } from './core/keys/support.js';
import { getEventRecordId } from './support/record-id.js';
import { sampleEvents } from './support/sample-events.js';

const sha256 = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex');

/** Makes one call, and returns what outlives it. */
async function call<A>(
  argument: A,
  options: Pick<CallOptions<unknown, [A], unknown>, 'key' | 'fingerprint'>,
  label = 'charge',
) {
  const store = new MemoryStore();
  const run = async (_: A) => currentExecution().downstreamKey(label);
  const downstream = await makeIdempotent(run, { namespace: 'pay', store, ...options })(argument);
  const { id, fingerprint } = store.records()[0]!;
  return { id, downstream, fingerprint };
}

describe('the frozen format of a namespace', () => {
  const key = (id: string): string => id;
  const archive = Symbol('a#b');

  class Invoices {
    @Idempotent({ key })
    async send(_id: string, _context?: object): Promise<void> {}
    @Idempotent({ key, namespace: 'remind' })
    async remind(_id: string): Promise<void> {}
    @Idempotent({ key, namespace: '' })
    async share(_id: string): Promise<void> {}
    @Idempotent({ key })
    async [archive](_id: string): Promise<void> {}
    @Idempotent({ key })
    static async close(_id: string): Promise<void> {}
  }
  @IdempotencyDefaults({ namespace: 'billing' })
  class Billing {
    @Idempotent({ key })
    async send(_id: string): Promise<void> {}
  }
  const getId = (self: { send(id: string): Promise<void> }) => getRecordId(self.send, ['k'], self);
  const invoices = new Invoices();

  it('that comes from a class and its member', () => {
    expect([
      getId(invoices),
      getRecordId(Invoices.close, ['k'], Invoices),
      getRecordId(invoices[archive], ['k'], invoices),
    ]).to.deep.equal(['Invoices.send#k', 'Invoices.static.close#k', 'Invoices.[a%23b]#k']);
  });

  it('that a subclass inherits', () => {
    class Rush extends Invoices {}
    class Overnight extends Rush {}
    @IdempotencyDefaults({ namespace: 'eu' })
    class Named extends Invoices {}
    @IdempotencyDefaults({ namespace: '' })
    class Shared extends Invoices {}
    const Anonymous = (() => class extends Invoices {})();

    expect([Overnight, Named, Shared, Anonymous].map((Type) => getId(new Type()))).to.deep.equal([
      'Invoices.send/Overnight#k',
      'Invoices.send/eu#k',
      'Invoices.send#k',
      'Invoices.send#k',
    ]);
    expect(getRecordId(invoices.remind, ['k'], new Rush())).to.equal('remind/Rush#k');
  });

  it('whose class name has underscores or digits', () => {
    const ids = ['__Rush', 'RushV2', 'Form1099'].map((name) => {
      const Type = Object.defineProperty(class extends Invoices {}, 'name', { value: name });
      return getId(new Type());
    });

    expect(ids).to.deep.equal([
      'Invoices.send/Rush#k',
      'Invoices.send/RushV2#k',
      'Invoices.send/Form1099#k',
    ]);
  });

  it("with an application's name, on Lambda", () => {
    const env = process.env;
    process.env = { ...env, AWS_LAMBDA_FUNCTION_NAME: 'fn' };
    const restore = configureIdempotency({ namespace: 'shop' });
    try {
      expect([
        getId(invoices),
        getId(new Billing()),
        getRecordId(invoices.remind, ['k'], invoices),
        getRecordId(invoices.share, ['k'], invoices),
      ]).to.deep.equal(['shop/fn/Invoices.send#k', 'shop/billing.send#k', 'shop/remind#k', 'k']);
    } finally {
      restore();
      process.env = env;
    }
  });

  it('with a Lambda tenant', () => {
    const lambdaContext = { getRemainingTimeInMillis: () => 1000, tenantId: 'Ac/me%#@' };
    const durable = { lambdaContext, executionContext: { durableExecutionArn: 'arn' } };

    for (const context of [lambdaContext, durable]) {
      expect(getRecordId(invoices.send, ['k', context], invoices)).to.equal(
        'Invoices.send@Ac/me%25%23%40#k',
      );
    }
  });
});

describe('the frozen format of a key', () => {
  it('that is readable', () => {
    const readable = [' A#b@c%e\u0301 ', 1.5, 12n, ['a', 1, 2n, ['b']], new Date(0), '{x'];

    expect(readable.map((key) => getIdForKey(key))).to.deep.equal([
      'orders# A#b@c%e\u0301 ',
      'orders#1.5',
      'orders#12',
      'orders#["a",1,"2",["b"]]',
      'orders#1970-01-01T00:00:00.000Z',
      'orders#{x',
    ]);
  });

  it('that is hashed', () => {
    const hashed = [{ b: 1, a: 2 }, ['a', { b: 1 }], 'sha256:a', '[1]', '{"a":1}'];
    const json = ['{"a":2,"b":1}', '["a",{"b":1}]', '"sha256:a"', '"[1]"', '"{\\"a\\":1}"'];

    expect(hashed.map((key) => getIdForKey(key))).to.deep.equal(
      json.map((text) => `orders#${hashKey(text)}`),
    );
  });

  it('that makes the ID longer than 1,024 bytes', () => {
    const longest = `${'é'.repeat(508)}x`;

    expect(getIdForKey(longest)).to.equal(`orders#${longest}`);
    expect(getIdForKey(`${longest}x`)).to.equal(`orders#${hashKey(`"${longest}x"`)}`);
  });

  it('that defaults to the arguments', () => {
    const context = { getRemainingTimeInMillis: () => 1000, awsRequestId: 'r-1' };
    const callback = (): void => undefined;

    expect([
      getDefaultId('a'),
      getDefaultId('a', undefined),
      getDefaultId('a', context, callback),
      getDefaultId(undefined, 'a', callback),
    ]).to.deep.equal(
      ['["a"]', '["a"]', '["a"]', '[null,"a",null]'].map((json) => `orders#${hashKey(json)}`),
    );
  });

  const canonicalForms: [title: string, value: unknown, json: string][] = [
    ['properties', { é: 1, a: 2, B: 3, 9: 4, 10: 5 }, '{"10":5,"9":4,"B":3,"a":2,"é":1}'],
    ['missing values', { a: undefined, b: null, c: [undefined] }, '{"b":null,"c":[null]}'],
    ['scalars', [-0, 1e-7, 2n, true, 'e\u0301\n"'], '[0,1e-7,"2",true,"e\u0301\\n\\""]'],
    ['half an emoji', { '\udf82': 'a\ud83c' }, '{"\\udf82":"a\\ud83c"}'],
    ['`toJSON`', [new Date(0), new URL('a:b')], '["1970-01-01T00:00:00.000Z","a:b"]'],
    ['a Buffer', Buffer.of(1, 2), '{"data":[1,2],"type":"Buffer"}'],
    ['a typed array', Uint8Array.of(1, 2), '{"0":1,"1":2}'],
    [
      'an error',
      Object.assign(new AggregateError([1], 'a', { cause: 'b' }), { code: 2 }),
      '{"cause":"b","code":2,"errors":[1],"message":"a","name":"AggregateError"}',
    ],
  ];
  for (const [title, value, json] of canonicalForms) {
    it(`with ${title}`, () => {
      expect(getDefaultId(value)).to.equal(`orders#${hashKey(`[${json}]`)}`);
    });
  }

  it('from each kind of event', () => {
    const kinesis = sampleEvents.kinesis().Records[0]!;
    const byOrder = jsonBody((order: { id: string }) => order.id);

    expect([
      getEventRecordId(keys.sqsMessageId, sampleEvents.sqs().Records[0]!),
      getEventRecordId(keys.snsMessageId, sampleEvents.sns()),
      getEventRecordId(keys.eventBridgeId, sampleEvents.eventBridge()),
      getEventRecordId(keys.dynamodbStreamEventId, sampleEvents.dynamoDBStream().Records[0]!),
      getEventRecordId(keys.kinesisSequence, kinesis),
      getEventRecordId(keys.kinesisSequence, { eventSourceARN: 'stream/dev-null', eventID: 'e' }),
      getEventRecordId(keys.s3Object, sampleEvents.s3()),
      getEventRecordId(byOrder, { body: '{"id":"o-1"}' }),
    ]).to.deep.equal([
      'events#7d0f3c11-52b4-4f0e-9c5b-6a1b8e2f4d01',
      'events#2f8b6d04-9c1e-5a73-b4d0-e6a8c0f21b35',
      'events#8c2e5f70-b1d4-3a96-7e08-4f5a6b7c8d91',
      'events#b7e2a94d10c5f3868e1d7b60429a5cf3',
      'events#["arn:aws:kinesis:eu-central-1:111122223333:stream/orders","shardId-000000000003:49661120384756102938475610293847561029384756102938475650"]',
      'events#["stream/dev-null~","e"]',
      'events#["ObjectCreated:Put","example-order-files/incoming/2026-05-18/order+file-7001.json","unversioned","006A0ADE3C7B1F20D4"]',
      'events#o-1',
    ]);
  });

  it('from an S3 event with a version and no sequencer', () => {
    const record = {
      eventName: 'ObjectRestore:Completed',
      responseElements: { 'x-amz-request-id': 'R1' },
      s3: { bucket: { name: 'files' }, object: { key: 'a+b%21_null~', versionId: 'null' } },
    };

    expect(getEventRecordId(keys.s3Object, record)).to.equal(
      'events#["ObjectRestore:Completed","files/a+b%21_null~~","null~","R1"]',
    );
  });
});

describe('the frozen format of a header() key and its fingerprint', () => {
  const key = header('Idempotency-Key', { scope: 'public' });
  const headers = { 'idempotency-key': '"K"' };
  const body = '{"b":1, "a":"é"}';
  const node = { method: 'POST', url: '/pay', headers };
  const rest = { httpMethod: 'POST', path: '/pay', headers, body };
  const queryStringParameters = { x: '1' };

  const text = '{"a":"é","b":1}';
  const requests: [title: string, request: object, query: string, content: string | Buffer][] = [
    [
      'Fetch',
      new Request('https://example.com/pay?x=1', { method: 'POST', headers, body }),
      '"?x=1"',
      text,
    ],
    ['node:http', { ...node, url: '/pay?x=1', body }, '"x=1"', text],
    ['Express', { ...node, url: '/', originalUrl: '/pay', body: { b: 1, a: 'é' } }, 'null', text],
    ['a REST API', { ...rest, queryStringParameters }, '{"x":"1"}', text],
    [
      'a REST API with multi-value parameters',
      { ...rest, queryStringParameters, multiValueQueryStringParameters: { x: ['1'] } },
      '{"x":["1"]}',
      text,
    ],
    [
      'an HTTP API',
      {
        requestContext: { http: { method: 'POST' } },
        ...{ rawPath: '/pay', rawQueryString: 'x=1', queryStringParameters, headers },
        ...{ body: Buffer.from(body).toString('base64'), isBase64Encoded: true },
      },
      '"x=1"',
      text,
    ],
    ['a request without a body', node, 'null', ''],
    ['a form', { ...node, body: 'b=1&a=2 ' }, 'null', 'b=1&a=2 '],
    ['a binary body', { ...node, body: Buffer.of(233, 255) }, 'null', Buffer.of(233, 255)],
    [
      'an unsafe integer',
      { ...node, body: { b: 2 ** 53, a: 1 } },
      'null',
      '{"b":9007199254740992,"a":1}',
    ],
    ['half an emoji', { ...node, body: { b: '\ud83c', a: 1 } }, 'null', '{"a":1,"b":"\\ud83c"}'],
    [
      'half an emoji in JSON text',
      { ...node, body: '{"b": "\\uD83C", "a": 1}' },
      'null',
      '{"a":1,"b":"\\ud83c"}',
    ],
    [
      'a multipart body',
      {
        ...node,
        headers: { ...headers, 'content-type': 'multipart/form-data; boundary=XY' },
        body: '--XY\r\na\r\n--XY--',
      },
      'null',
      '--\r\na\r\n----',
    ],
  ];
  for (const [title, request, query, content] of requests) {
    it(`for ${title}`, async () => {
      expect(await call(request as HttpRequest, { key })).to.include({
        id: 'pay#{"endpoint":"POST /pay","key":"\\"K\\""}',
        fingerprint: sha256(`[${query},"${sha256(content)}"]`),
      });
    });
  }

  // RFC 2046 allows 70 characters. The search stops at 200, so that its cost has a limit.
  for (const [length, kept] of [
    [70, ''],
    [200, ''],
    [201, 'X'],
    [9000, 'X'.repeat(8800)],
  ] as const) {
    it(`for a multipart boundary of ${length} characters`, async () => {
      const boundary = 'X'.repeat(length);
      for (const parameter of [boundary, `"${boundary}"`]) {
        const request = {
          ...node,
          headers: { ...headers, 'content-type': `multipart/form-data; boundary=${parameter}` },
          body: `--${boundary}\r\na\r\n--${boundary}--`,
        };

        expect(await call(request, { key })).to.include({
          fingerprint: sha256(`[null,"${sha256(`--${kept}\r\na\r\n--${kept}--`)}"]`),
        });
      }
    });
  }

  it('with a scope, `compare` and a repeated header, inside a larger key', async () => {
    const scoped = header('Idempotency-Key', { scope: () => ['acme', 7], compare: () => 5 });
    const request = { ...node, url: '/Pay/a%20b/', headers: { 'Idempotency-Key': ['a', 'b'] } };

    expect(await call(request, { key: (each) => [scoped(each), 'item'] })).to.include({
      id: 'pay#[{"caller":["acme",7],"endpoint":"POST /Pay/a%20b/","key":"a, b"},"item"]',
      fingerprint: sha256('5'),
    });
  });
});

describe('the frozen format of', () => {
  it('a downstream key', async () => {
    const plain = await call('o-1', { key: (id) => id });
    const unusual = await call('o-1', { key: (id) => id, fingerprint: () => 5 }, ' Card:É ');

    expect(plain.downstream).to.equal('7ad9828c-e0db-4dcd-869b-2041811a1af3');
    expect(unusual.downstream).to.equal('559cc9e3-9e5a-476e-81aa-94652a4c0f59');
  });

  it('a fingerprint', async () => {
    const options = { key: () => 'o-1', fingerprint: (order: object) => order };

    expect((await call({ total: 5, id: 'o-1' }, options)).fingerprint).to.equal(
      '2f46a9a140c0b9c876c7525590caa1decfa6bcfa6789abcb3ba530980f365f50',
    );
  });

  it('a fingerprint with half an emoji', async () => {
    const options = { key: () => 'o-1', fingerprint: (order: object) => order };

    expect((await call({ note: 'a🎂'.slice(0, 2) }, options)).fingerprint).to.equal(
      'b44f7aa8117e7c5a3143da4e27c953a5e27914350dc2abb761a1e6ae546d313c',
    );
  });
});
