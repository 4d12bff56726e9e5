import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { describeBlocks } from '../support/docs/blocks.js';
import { examples, findSuite, namedExamples } from '../support/docs/examples.js';
import { root } from '../support/docs/pages.js';
import { runExample } from '../support/docs/run-example.js';

const load = (name: string): unknown => import(name);

describe('the examples in the README and the guides', () => {
  describeBlocks({ folder: root, load });

  it('have unique file names', () => {
    const named = examples.filter(({ code }) => /^\/\/ [\w.-]+\.ts\n/.test(code));

    expect(named.map(({ code }) => code)).to.deep.equal([...namedExamples.values()]);
  });

  it('each belong to a suite that has their packages', () => {
    const untested = examples.filter(({ code }) => findSuite(code) === undefined);

    expect(untested.map(({ location }) => location)).to.deep.equal([]);
  });
});

/** Runs the example `NAME.spec.ts` against an edited `NAME.ts`. */
function runEdited(name: string, pattern: RegExp, replacement: string): Promise<unknown> {
  const files = new Map([[name, namedExamples.get(name)!.replace(pattern, replacement)]]);
  return runExample(namedExamples.get(`${name}.spec`)!, { load, files });
}

describe('README.md: the test', () => {
  it('fails with a double charge if the decorator is removed', async () => {
    await rejects(runEdited('order-service', /@Idempotent.*/, ''), { actual: [500, 500, 700] });
  });

  it('fails with a missing charge if all orders have the same key', async () => {
    await rejects(runEdited('order-service', /\be\.orderId/, "'constant'"), { actual: [500] });
  });

  it('fails if the service does not use the injected store', async () => {
    await rejects(runEdited('order-service', /@IdempotencyDefaults.*/, ''), /No idempotency store/);
  });
});

describe('testing.md: the handler test', () => {
  it('fails if the decorator is removed', async () => {
    await rejects(runEdited('handler', /@Idempotent.*/, ''), { expected: 'COMPLETED' });
  });
});

describe('custom-stores.md: the contract tests', () => {
  it('fail if the store lets a renewal shorten the lease', async () => {
    await rejects(runEdited('map-store', /if \(inProgressUntilMs <= .*?\)/, ''), /Rule: renew/);
  });
});
