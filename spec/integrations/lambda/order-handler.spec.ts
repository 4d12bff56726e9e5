import type { Context } from 'aws-lambda';
import { expect } from 'chai';
import { MemoryStore } from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { deferred, type Deferred } from '../../support/deferred.js';
import { OrderHandler } from './order-handler.js';
import { redeliverRequest } from '../../support/redeliver.js';
import { sampleEvents } from '../../support/sample-events.js';

describe('a class-based handler for HTTP and SQS', () => {
  const context = { getRemainingTimeInMillis: () => 30_000 } as Context;
  let placed: string[];
  let bank: Deferred<void>;
  let handler: OrderHandler;

  beforeEach(() => {
    placed = [];
    bank = deferred();
    handler = new OrderHandler({
      place: async ({ orderId, totalAmount }) => {
        await bank.promise;
        placed.push(orderId);
        return { id: 'placed-1', orderId, totalAmount, placedAt: '2026-05-18T09:30:00Z' };
      },
    });
  });

  it('replays a retry, and rejects a concurrent duplicate, a changed body and a missing key', async () => {
    const event = sampleEvents.httpRequest();
    const send = (changes: object = {}) =>
      handler.http({ ...redeliverRequest(event), ...changes }, context);

    await withIdempotencyOverrides({ store: new MemoryStore() }, async () => {
      const running = send();
      const concurrent = await send();
      bank.resolve();
      const first = await running;
      const others = [await send({ body: '{"orderId":"o2"}' }), await send({ headers: {} })];

      expect(first).to.include({ statusCode: 201 });
      expect(concurrent).to.include({ statusCode: 409 });
      expect(concurrent.headers).to.have.property('Retry-After');
      expect(await send()).to.deep.equal({ ...first, headers: { 'Idempotent-Replayed': 'true' } });
      expect(others.map(({ statusCode }) => statusCode)).to.deep.equal([422, 400]);
      expect(placed).to.have.length(1);
    });
  });

  it('places an order once if it arrives through both HTTP and SQS', async () => {
    const request = sampleEvents.restRequest();
    const [message] = sampleEvents.sqs().Records;
    const Records = [{ ...message!, body: request.body! }];
    bank.resolve();

    await withIdempotencyOverrides({ store: new MemoryStore() }, async () => {
      await handler.http(request, context);
      expect(await handler.sqs({ Records }, context)).to.deep.equal({ batchItemFailures: [] });
    });

    expect(placed).to.deep.equal(['order-1001']);
  });
});
