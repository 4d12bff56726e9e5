import { expect } from 'chai';
import { jsonBody, type JsonBodyEvent } from '../../../lib/integrations/http/index.js';
import { IdempotencyKeyError, Idempotent, type KeyFunction } from '../../../lib/index.js';
import { DAY_MS, LambdaFixture, MINUTE_MS } from '../../support/docs/lambda-fixture.js';
import { runDocstringExample } from '../../support/docs/run-docstring-example.js';
import type { Edit } from '../../support/docs/run-guide-example.js';
import type { Order } from '../../support/order.js';
import { sampleEvents } from '../../support/sample-events.js';
import { getEventRecordId } from '../../support/record-id.js';

const orderId = jsonBody((order: Order) => order.orderId);

function catchKeyError(event: JsonBodyEvent): IdempotencyKeyError {
  try {
    return expect.fail(getEventRecordId(orderId, event));
  } catch (error) {
    expect(error).to.be.an.instanceof(IdempotencyKeyError);
    return error as IdempotencyKeyError;
  }
}

describe('jsonBody', () => {
  it('reads a plain, base64-encoded or already parsed body', () => {
    const event = sampleEvents.httpRequest();
    const parsed = { ...event, isBase64Encoded: true, body: { orderId: 'order-7' } };

    expect(orderId(sampleEvents.restRequest())).to.equal('order-1001');
    expect(orderId(event)).to.equal('order-1002');
    expect(orderId(sampleEvents.alb())).to.equal('order-1003');
    expect(orderId(sampleEvents.sqs().Records[0]!)).to.equal('order-2001');
    expect(orderId(parsed)).to.equal('order-7');
  });

  it('passes the event to the selector', () => {
    const event = sampleEvents.functionUrl();
    const key = jsonBody((order: Order, e: typeof event) => [
      e.requestContext.authorizer.iam.userId,
      order.orderId,
    ]);

    expect(key(event)).to.deep.equal(['AIDAEXAMPLEPARTNERAPP', 'order-1005']);
  });

  it('returns no key if the body or the selected property is missing', () => {
    for (const body of [null, undefined, '', '{}']) {
      expect(catchKeyError({ body }), String(body)).to.include({ missing: true });
    }
  });

  it('rejects invalid JSON or UTF-8 without quoting it', () => {
    const bytes = Buffer.from([0x22, 0xff, 0x22]).toString('base64');

    for (const event of [{ body: '{"card":4242' }, { body: bytes, isBase64Encoded: true }]) {
      const error = catchKeyError(event);

      expect(error).to.include({ missing: false });
      expect(error.cause).to.equal(undefined);
      expect(error.message).not.to.include('4242');
    }
  });

  it('requires a function', () => {
    expect(() => jsonBody('orderId' as never)).to.throw(TypeError);
  });
});

describe("jsonBody's example, with a duplicate after two hours and another after 13 days", () => {
  async function countRuns(...edits: Edit[]): Promise<number> {
    const { options } = await runDocstringExample<{
      options: { key: KeyFunction<unknown, [JsonBodyEvent]> };
    }>('json-body.ts', { edits });
    let runs = 0;
    class Orders {
      @Idempotent(options)
      async place(_record: JsonBodyEvent) {
        return ++runs;
      }
    }
    const lambda = new LambdaFixture();
    for (const nowMs of [0, 120 * MINUTE_MS, 13 * DAY_MS]) {
      await lambda.invokeAt(nowMs, (record) => new Orders().place(record), { body: '{"id":"1"}' });
    }
    return runs;
  }

  it('replays both', async () => {
    expect(await countRuns()).to.equal(1);
  });

  it('runs both with the default `ttl`', async () => {
    expect(await countRuns([/, ttl: [^}]+/, ''])).to.equal(3);
  });
});
