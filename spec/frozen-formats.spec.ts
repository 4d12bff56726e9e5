/*
 * Released versions have stored these values, or sent them to payment providers. If a spec here
 * fails, fix the code: with a new value, a retry that crosses the upgrade runs again or fails.
 */
import { expect } from 'chai';
import { currentExecution, jsonCodec, makeIdempotent, MemoryStore } from '../lib/index.js';
import { header, responseCodec } from '../lib/integrations/http/index.js';
import * as keys from '../lib/integrations/lambda/index.js';
import { getDefaultId } from './core/keys/support.js';
import { encodeId, encodeOutcome, TableLayout } from './internals.js';
import { getEventRecordId } from './support/record-id.js';
import { sampleEvents } from './support/sample-events.js';

/** Makes one call, and returns what outlives it. */
async function record<A>(argument: A, options: { key: (a: A) => object | string }) {
  const store = new MemoryStore();
  const run = (_: A) => {
    const { id, downstreamKey } = currentExecution();
    return Promise.resolve({ id, downstream: downstreamKey('charge') });
  };
  const pay = makeIdempotent(run, { namespace: 'pay', store, ...options });
  const { id, downstream } = await pay(argument);
  return { downstream, fingerprint: (await store.get(id))?.fingerprint };
}

describe('the frozen format of', () => {
  it('a downstream key and a fingerprint', async () => {
    const options = { key: () => 'o-1', fingerprint: (order: object) => order };

    expect(await record({ total: 5, id: 'o-1' }, options)).to.deep.equal({
      downstream: '7ad9828c-e0db-4dcd-869b-2041811a1af3',
      fingerprint: '2f46a9a140c0b9c876c7525590caa1decfa6bcfa6789abcb3ba530980f365f50',
    });
  });

  it("header()'s fingerprint, for each kind of request", async () => {
    const key = header('Idempotency-Key', { scope: 'public' });
    const init = { method: 'POST', headers: { 'idempotency-key': 'k' }, body: '{"b":1, "a":"é"}' };
    const requests = [
      new Request('https://example.com/pay?x=1', init),
      { ...init, url: '/pay?x=1' },
      { ...init, httpMethod: 'POST', path: '/pay', queryStringParameters: { x: '1' } },
    ];

    const records = await Promise.all(requests.map((request) => record(request, { key })));

    expect(records.map(({ fingerprint }) => fingerprint)).to.deep.equal([
      '9b8541cd7b42f53d765199d943e7999c50394f5d9f8d528e3788fbad1e9b6f25',
      'e7c75ac671b1ff59caaa50a4bad2aeaa2ce950d7700c26e048798e4e6176c46c',
      '4e03d4598994be7eabb4e8fc0ccebb69eb2ac00752e2d24152ae327b88946daa',
    ]);
  });

  it('each event key', () => {
    const s3 = sampleEvents.s3();
    s3.Records[0]!.s3.object.key = 'report_null';

    expect([
      getEventRecordId(keys.sqsMessageId, sampleEvents.sqs().Records[0]!),
      getEventRecordId(keys.snsMessageId, sampleEvents.sns()),
      getEventRecordId(keys.eventBridgeId, sampleEvents.eventBridge()),
      getEventRecordId(keys.dynamodbStreamEventId, sampleEvents.dynamoDBStream().Records[0]!),
      getEventRecordId(keys.kinesisSequence, sampleEvents.kinesis().Records[0]!),
      getEventRecordId(keys.s3Object, s3),
    ]).to.deep.equal([
      'events#7d0f3c11-52b4-4f0e-9c5b-6a1b8e2f4d01',
      'events#2f8b6d04-9c1e-5a73-b4d0-e6a8c0f21b35',
      'events#8c2e5f70-b1d4-3a96-7e08-4f5a6b7c8d91',
      'events#b7e2a94d10c5f3868e1d7b60429a5cf3',
      'events#["arn:aws:kinesis:eu-central-1:111122223333:stream/orders","shardId-000000000003:49661120384756102938475610293847561029384756102938475650"]',
      'events#["ObjectCreated:Put","example-order-files/report_null~","unversioned","006A0ADE3C7B1F20D4"]',
    ]);
  });

  it('the IDs that are hashed', () => {
    expect([
      getDefaultId(new RangeError('a', { cause: 'b' })),
      new TableLayout({ keyPrefix: 'app#' }).key('x'.repeat(1024))['id']?.S,
      encodeId('a\0'),
    ]).to.deep.equal([
      'orders#sha256:8e6abdde3d5e77dc5f0b46ec6dcae930f4fc2bc0d5d5efe4411e3fd7464ad4d3',
      'app#sha256:49abd65bbf7f7e40c7055093ed2e3fd75f2f602f2c5fcf955c213e3135eb03f7',
      'sha256:a2d398922901344d08180dc41d3e9d73d8c148c7f6e092835bbb28e02dbcf184',
    ]);
  });

  it('stored results', async () => {
    const completion = { id: '', claimToken: '', completedAtMs: 1, expiresAtMs: 2 };

    expect([
      jsonCodec.encode({ $mayfly: 1 }),
      responseCodec.name,
      await responseCodec.encode(new Response(Buffer.from('ok'), { headers: { a: 'b' } })),
      encodeOutcome({
        ...completion,
        status: 'COMPLETED',
        result: Uint8Array.of(1),
        encoding: 'e',
      }),
    ]).to.deep.equal([
      '{"$mayfly":["Object",{"_$mayfly":1}]}',
      'response',
      '{"status":200,"headers":[["a","b"]],"body":"b2s="}',
      '{"completedAtMs":1,"base64":"AQ==","encoding":"e"}',
    ]);
  });
});
