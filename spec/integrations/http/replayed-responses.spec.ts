import { Readable } from 'node:stream';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { markReplayed, responseCodec } from '../../../lib/integrations/http/index.js';
import { makeIdempotent, MemoryStore } from '../../../lib/index.js';
import { streamBytes } from '../../support/byte-stream.js';
import { captureWarnings } from '../../support/capture-warnings.js';

const MARK = { 'Idempotent-Replayed': 'true' };

describe('markReplayed', () => {
  it('adds its header without changing the stored response', () => {
    const reply = { statusCode: 201, headers: { Location: '/orders/1' }, body: '' };

    expect(markReplayed(reply)).to.deep.equal({ ...reply, headers: { ...reply.headers, ...MARK } });
    expect(reply.headers).to.deep.equal({ Location: '/orders/1' });
    expect(markReplayed({ statusCode: 204 })).to.deep.equal({ statusCode: 204, headers: MARK });
  });

  it('uses multiValueHeaders if the response has them', () => {
    const reply = { statusCode: 201, multiValueHeaders: { Location: ['/orders/1'] } };
    const multiValueHeaders = { Location: ['/orders/1'], 'Idempotent-Replayed': ['true'] };

    expect(markReplayed(reply)).to.deep.equal({ statusCode: 201, multiValueHeaders });
    expect(markReplayed({ ...reply, headers: {} })).to.deep.equal({
      statusCode: 201,
      headers: MARK,
      multiValueHeaders,
    });
  });

  it('removes cookies in every format', () => {
    const reply = {
      statusCode: 200,
      cookies: ['session=1'],
      headers: { 'set-cookie': 'session=1' },
      multiValueHeaders: { 'Set-Cookie': ['session=1'] },
    };

    expect(markReplayed(reply)).to.deep.equal({
      statusCode: 200,
      headers: MARK,
      multiValueHeaders: { 'Idempotent-Replayed': ['true'] },
    });
  });

  it('does not change a result that is only a body', () => {
    const data = [{ id: 'o-1' }, ['o-1']] as object[];
    for (const reply of ['placed', undefined, null, ...data]) {
      expect(markReplayed(reply)).to.equal(reply);
    }
  });
});

describe('responseCodec', () => {
  it('replays the status, headers and body of a Response, without cookies', async () => {
    const replies = [
      new Response('{"id":1}', { status: 201, headers: { Location: '/1', 'Set-Cookie': 's=1' } }),
      new Response(null, { status: 204 }),
    ];
    const answer = makeIdempotent(async (index: number) => replies[index]!, {
      key: (index) => index,
      namespace: 'web',
      codec: responseCodec,
      onReplay: markReplayed,
      store: new MemoryStore(),
    });
    const first = await answer(0);
    const again = await answer(0);
    await answer(1);

    expect(await first.text()).to.equal('{"id":1}');
    expect([again.status, await again.text()]).to.deep.equal([201, '{"id":1}']);
    expect(Object.fromEntries(again.headers))
      .to.include({ location: '/1' })
      .and.not.have.property('set-cookie');
    expect(again.headers.get('Idempotent-Replayed')).to.equal('true');
    expect((await answer(1)).status).to.equal(204);
  });

  it('keeps cookies out of the record, but in the first response', async () => {
    const response = new Response('welcome', { headers: { 'Set-Cookie': 'session=SECRET' } });

    expect(await responseCodec.encode(response)).not.to.include('SECRET');
    expect(response.headers.getSetCookie()).to.deep.equal(['session=SECRET']);
  });

  it('does not replay a whole body as chunked', async () => {
    const headers = { 'Transfer-Encoding': 'chunked', Trailer: 'Server-Timing' };
    const response = new Response('paid', { headers });

    const replay = await responseCodec.decode((await responseCodec.encode(response))!);

    expect([...replay.headers.keys()]).to.deep.equal(['content-type']);
  });

  it('replays a compressed body with its `Content-Encoding`', async () => {
    const response = new Response(gzipSync('paid'), { headers: { 'Content-Encoding': 'gzip' } });

    const replay = await responseCodec.decode((await responseCodec.encode(response))!);

    expect(replay.headers.get('Content-Encoding')).to.equal('gzip');
    expect(String(gunzipSync(await replay.arrayBuffer()))).to.equal('paid');
  });

  it('leaves one chunk queued for a whole body, and every chunk for a stream', async () => {
    async function countQueuedChunks(response: Response): Promise<number> {
      const replay = await responseCodec.decode((await responseCodec.encode(response))!);
      expect(await replay.text()).to.equal('receipt');
      return (await Readable.from(response.body!).toArray()).length;
    }

    expect(await countQueuedChunks(new Response('receipt'))).to.equal(1);
    expect(await countQueuedChunks(new Response(streamBytes('receipt').body))).to.equal(7);
  });

  it('does not warn about a Response subclass', async () => {
    class FrameworkResponse extends Response {}
    const answer = makeIdempotent(async (): Promise<Response> => new FrameworkResponse('paid'), {
      key: () => 'o-1',
      namespace: 'framework',
      codec: responseCodec,
      store: new MemoryStore(),
    });

    expect(await captureWarnings(answer)).to.deep.equal([]);
  });
});
