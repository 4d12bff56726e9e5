import { expect } from 'chai';
import { isFinalResponse, makeIdempotent, MemoryStore } from '../../lib/index.js';
import { captureWarnings } from '../support/capture-warnings.js';
import { findInlineCode } from '../support/docs/pages.js';
import { runEditedExample } from '../support/docs/run-guide-example.js';

describe('serialization.md', () => {
  /** Calls a method three times. It returns `failure` at first, and then has its side effect. */
  async function countSent<R extends object>(
    [failure, success]: [R, R],
    options: { recordResultIf?: (result: R) => boolean } = {},
  ): Promise<number> {
    let runs = 0;
    const attempt = async () => (runs++ === 0 ? failure : success);
    const send = makeIdempotent(attempt, {
      namespace: 'send',
      key: () => 'o-1',
      store: new MemoryStore(),
      ...options,
    });
    await captureWarnings(() => send().then(send).then(send));
    return runs - 1;
  }

  it('set `recordResultIf` to retry a returned failure', async () => {
    const results: [{ error?: string }, { error?: string }] = [{ error: 'unavailable' }, {}];

    expect(await countSent(results, { recordResultIf: (result) => !result.error })).to.equal(1);
    expect(await countSent(results)).to.equal(0);
  });

  it('set `recordResultIf: isFinalResponse` for HTTP responses', async () => {
    const results: [object, object] = [{ statusCode: 503 }, { statusCode: 201 }];

    expect(await countSent(results, { recordResultIf: isFinalResponse })).to.equal(1);
    expect(await countSent(results)).to.equal(0);
  });

  it('isFinalResponse retries a `status` next to a `body`, but not a saved row', async () => {
    const options = { recordResultIf: isFinalResponse };

    expect(await countSent<object>([{ status: 503, body: {} }, {}], options)).to.equal(1);
    expect(await countSent<object>([{ id: 'o-1', status: 500 }, {}], options)).to.equal(0);
  });

  it('pass isFinalResponse the status of any other shape', async () => {
    const advised = await runEditedExample<{ recordResultIf: (result: object) => boolean }>(`
      import { isFinalResponse } from 'mayfly-idempotency';
      export const recordResultIf = ${findInlineCode('serialization.md', '=> isFinalResponse(')};`);
    const results: [object, object] = [{ status: 503, data: {} }, { status: 201 }];

    expect(await countSent(results, advised)).to.equal(1);
    expect(await countSent(results, { recordResultIf: isFinalResponse }), 'control').to.equal(0);
  });
});
