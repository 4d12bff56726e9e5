import { expect } from 'chai';
import { MemoryStore, runIdempotent } from '../../../lib/index.js';
import { hashKey, getDefaultId, expectKeyError } from './support.js';

class Money {
  readonly currency = 'EUR';
  readonly #cents: number;
  constructor(cents: number) {
    this.#cents = cents;
  }
  get cents(): number {
    return this.#cents;
  }
}

class Order {
  readonly items = [3, 4];
  declare private sum?: number;
  get total(): number {
    return (this.sum ??= this.items.reduce((sum, price) => sum + price));
  }
  pay(): void {
    return;
  }
}

describe('the default key', () => {
  it('is the SHA-256 of the canonical JSON of all arguments', () => {
    expect(getDefaultId({ b: 1, a: 'é' }, 5)).to.equal(`orders#${hashKey('[{"a":"é","b":1},5]')}`);
  });

  it('treats the payload of runIdempotent as the only argument', async () => {
    const store = new MemoryStore();

    await runIdempotent({ b: [1], a: null }, () => 'done', { namespace: 'orders', store });

    expect(await store.get(`orders#${hashKey('[{"a":null,"b":[1]}]')}`)).to.not.equal(undefined);
  });

  it('ignores undefined properties and trailing undefined arguments, but not null', () => {
    expect(getDefaultId('o1', undefined)).to.equal(getDefaultId('o1'));
    expect(getDefaultId({ a: undefined, b: 1 })).to.equal(getDefaultId({ b: 1 }));
    expect(getDefaultId('o1', null)).to.not.equal(getDefaultId('o1'));
    expect(getDefaultId('o1', undefined, 1)).to.equal(getDefaultId('o1', null, 1));
  });

  it('is missing if there are no arguments or only functions', () => {
    for (const args of [[], [undefined, undefined], [() => 1]]) {
      expect(expectKeyError(() => getDefaultId(...args))).to.include({
        missing: true,
        method: 'orders',
      });
    }
  });

  it('rejects events with a field that changes between deliveries', () => {
    const message = { messageId: 'm1', receiptHandle: 'AQEB1', body: 'o1' };
    const events = [
      { body: 'o1', requestContext: { requestId: 'r1' } },
      { body: 'o1', requestContext: { elb: {} }, headers: { 'x-amzn-trace-id': 'Root=1' } },
      { body: 'o1', multiValueHeaders: { 'x-amzn-trace-id': ['Root=1'] } },
      { body: 'o1', requestContext: { serviceArn: 'arn', timeEpoch: '1690497599177430' } },
      { arguments: { id: 'o1' }, request: { headers: { 'x-amzn-trace-id': 'Root=1' } } },
      { event: { arguments: { id: 'o1' } }, context: { awsRequestId: 'r1' } },
      message,
      { Records: [message] },
      [message],
      { id: '1', name: 'charge', data: { id: 'o1' }, attemptsMade: 0 }, // BullMQ
      { content: Buffer.from('o1'), fields: { deliveryTag: 1, redelivered: false } }, // RabbitMQ
      { id: 'm1', data: Buffer.from('o1'), ackId: 'a1' }, // Pub/Sub
      { messageId: 'm1', body: 'o1', lockToken: 't1' }, // Azure Service Bus
      { id: 'evt_1', type: 'invoice.paid', pending_webhooks: 2 }, // Stripe
      't=1492774577,v1=5257a869e7ecebeda32affa62cdca3fa51cad7e77a0e56ff536d0ce8e108d8bd', // Stripe-Signature
      { sub: 'u1', iat: 1_790_000_000, exp: 1_790_000_900 }, // JWT claims
      { topic: 'pay', payload: Buffer.from('o1'), dup: false }, // MQTT
      { args: ['pay', { payload: Buffer.from('o1'), dup: false }] }, // NestJS MQTT context
    ];

    for (const event of events) {
      expect(expectKeyError(() => getDefaultId(event)).missing).to.equal(false);
    }
    expect(getDefaultId({ requestId: 'r1', amount: 5 })).to.match(/^orders#sha256:/);
  });

  const received = { MessageId: 'm1', ReceiptHandle: 'AQEB1', Body: 'o1' };
  for (const [what, argument, field] of [
    ['message', received, 'ReceiptHandle'],
    ['array of messages', [received], '[0].ReceiptHandle'],
    ['whole response', { $metadata: {}, Messages: [received] }, 'Messages[0].ReceiptHandle'],
  ] as const) {
    it(`rejects the SQS client's ${what}`, () => {
      expect(expectKeyError(() => getDefaultId(argument)).reason).to.include(field);
    });
  }

  it('is stable for an entity with methods and caching getters', () => {
    const order = new Order();

    expect(getDefaultId(order)).to.equal(getDefaultId({ items: [3, 4] }));
    expect(getDefaultId(order)).to.equal(getDefaultId({ items: [3, 4] }));
  });

  it('rejects a class instance without visible data', () => {
    class Amount {
      readonly #cents = 5;
      static read(amount: Amount): number {
        return amount.#cents;
      }
    }

    expect(expectKeyError(() => getDefaultId('o1', new Amount())).missing).to.equal(false);
  });

  it('omits only the Lambda context and its callback', () => {
    const context = { awsRequestId: 'r1', getRemainingTimeInMillis: () => 1000 };

    expect(getDefaultId('o1', context, () => undefined)).to.equal(getDefaultId('o1'));
    expect(getDefaultId('o1', context, 'Ada')).to.equal(getDefaultId('o1', 'Ada'));
  });

  it('rejects an instance whose getter reads a private field', () => {
    for (const cents of [100, 999_900]) {
      expect(expectKeyError(() => getDefaultId('ada', new Money(cents))).missing).to.equal(false);
    }
  });

  it('distinguishes errors by name, message, and cause', () => {
    const errors = [
      new Error('disk full'),
      new Error('fire'),
      new TypeError('fire'),
      new Error('fire', { cause: new Error('match') }),
      Object.assign(new Error('fire'), { code: 'E1' }),
      new AggregateError([new Error('match')], 'fire'),
    ];

    expect(new Set(errors.map((error) => getDefaultId(error))).size).to.equal(errors.length);
    expect(getDefaultId(new Error('fire'))).to.equal(getDefaultId(new Error('fire')));
  });

  it('rejects circular and very deep values', () => {
    const node: Record<string, unknown> = { left: 1 };
    node['right'] = [{ up: node }];
    let deep: unknown = 1;
    for (let level = 0; level < 100_000; level++) deep = [deep];

    expect(expectKeyError(() => getDefaultId({ tree: node })).reason).to.match(
      /^`arguments\[0\].tree` /,
    );
    expect(expectKeyError(() => getDefaultId(deep)).missing).to.equal(false);
  });

  it('accepts a file of several megabytes', () => {
    expect(getDefaultId('photo', Buffer.alloc(3_000_000))).to.match(/^orders#sha256:/);
  });

  it('rejects a small input that expands to gigabytes of JSON', () => {
    let laughs: unknown = ['lol'];
    for (let level = 0; level < 12; level++) laughs = Array(9).fill(laughs);

    expect(expectKeyError(() => getDefaultId(laughs)).missing).to.equal(false);
  });

  it('reports the property path, without values or property names that look like data', () => {
    const order = { items: [0, 0, { id: 2 ** 60 }] };
    const shares = { 'jane.doe@example.com': { amount: NaN }, '4111 1111 1111 1111': 1 };

    expect(expectKeyError(() => getDefaultId(order)).reason).to.match(
      /^`arguments\[0\].items\[2\].id` /,
    );
    const { message } = expectKeyError(() => getDefaultId(shares));
    expect(message).to.match(/^`arguments\[0\]\[…\].amount` /);
  });
});
