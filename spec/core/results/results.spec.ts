import { Readable } from 'node:stream';
import { inspect } from 'node:util';
import { expect } from 'chai';
import { IdempotencyRecordError, IdempotencyResultUnavailableError } from '../../../lib/index.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { captureWarnings } from '../../support/capture-warnings.js';
import { markedCodec, MethodFixture, getReplay } from './support.js';

describe('a result', () => {
  for (const result of [undefined, null, 0, false, '', 'ä€😀', [], {}, { nested: [1, null] }]) {
    it(`of ${inspect(result)} is replayed as itself`, async () => {
      expect(await getReplay(result)).to.deep.equal(result);
    });
  }

  it('is stored as plain JSON', async () => {
    const method = new MethodFixture(() => ({ a: 1 }));
    await method.call();

    expect(await method.record())
      .to.include({ result: '{"a":1}' })
      .and.not.have.property('encoding');
  });

  it('is not affected by mutations of the original or of a replay', async () => {
    const live = { list: [1] };
    const method = new MethodFixture(() => live);
    await method.call();
    live.list.push(2);
    const replayed = (await method.call()) as typeof live;
    replayed.list.push(3);

    expect(await method.call()).to.deep.equal({ list: [1] });
  });

  const cycle: Record<string, unknown> = {};
  cycle['self'] = cycle;
  const throws = (): never => {
    throw new Error('no');
  };
  for (const [what, result] of Object.entries({
    'a Node.js stream': Readable.from([]),
    'a nested web stream': { body: new ReadableStream() },
    'an async generator': (async function* () {
      yield 1;
    })(),
    'a cycle': cycle,
    'a function': () => 1,
    'a getter that throws': Object.defineProperty({}, 'a', { get: throws, enumerable: true }),
    'too many levels': Array.from({ length: 100_000 }).reduce<unknown>((inner) => [inner], []),
  })) {
    it(`with ${what} reaches the first caller and never causes a second run`, async () => {
      const method = new MethodFixture(() => result);
      await captureWarnings(async () => {
        expect((await method.call()) === result).to.equal(true);
      });

      const error = await expectRejection(method.call(), IdempotencyResultUnavailableError);
      expect(error).to.include({
        reason: 'not-encodable',
        method: method.namespace,
        id: method.id,
      });
      expect(error.completedAt).to.be.a('date');
      expect(error.ref).to.equal((await method.record()).claimToken?.slice(-8));
      expect(method.runs).to.equal(1);
    });
  }

  it('that is corrupt throws IdempotencyRecordError without quoting the data', async () => {
    for (const codec of [undefined, markedCodec]) {
      const method = new MethodFixture(() => 1);
      await method.call(codec);
      await method.tamper({ result: '!4111-secret}' });

      const error = await expectRejection(method.call(codec), IdempotencyRecordError);
      expect(inspect(error)).to.not.match(/4111|secret/);
      expect(method.runs).to.equal(1);
    }
  });

  it('that is marked as failed without an error throws IdempotencyRecordError', async () => {
    const method = new MethodFixture(() => 1);
    await method.call();
    await method.tamper({ status: 'FAILED' });

    await expectRejection(method.call(), IdempotencyRecordError);
  });
});
