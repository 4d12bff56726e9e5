import { expect } from 'chai';
import { MemoryStore } from '../../../lib/index.js';
import { processState } from '../../internals.js';
import { captureWarnings } from '../../support/capture-warnings.js';

describe('the warning about MemoryStore on Lambda', () => {
  const createStores = () => [new MemoryStore(), new MemoryStore()];

  beforeEach(() => processState.warnings.delete('MAYFLY_MEMORY_STORE_ON_LAMBDA'));

  for (const [kind, variable, value] of [
    ['an ordinary function', 'AWS_LAMBDA_FUNCTION_NAME', 'orders'],
    ['a Web Function', 'AWS_LAMBDA_HTTP_ENDPOINT', '127.0.0.1:3000'],
  ] as const) {
    it(`is emitted once per process in ${kind}`, async () => {
      process.env[variable] = value;

      const warnings = await captureWarnings(createStores).finally(() =>
        Reflect.deleteProperty(process.env, variable),
      );

      expect(warnings.map(({ code }) => code)).to.deep.equal(['MAYFLY_MEMORY_STORE_ON_LAMBDA']);
    });
  }

  it('is not emitted outside Lambda', async () => {
    expect(await captureWarnings(createStores)).to.deep.equal([]);
  });
});
