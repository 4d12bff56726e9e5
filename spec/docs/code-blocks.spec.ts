import { rejects } from 'node:assert/strict';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { describeBlocks } from '../support/docs/blocks.js';
import {
  describeLateDuplicate,
  describeProviderTimeout,
  WITH_DEFAULT_TTL,
} from '../support/docs/charging-recipe.js';
import {
  examples,
  findSuite,
  listImportedExamples,
  namedExamples,
} from '../support/docs/examples.js';
import type { Checkout } from '../support/docs/load-checkout.js';
import { guides, readme, root } from '../support/docs/pages.js';
import { runExample } from '../support/docs/run-example.js';
import { runEditedExample, runGuideExample, type Edit } from '../support/docs/run-guide-example.js';
import type { Order } from '../support/docs/sample-app/orders.js';
import { listProtectedMethods } from '../support/docs/syntax.js';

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

describe('an edit that no longer matches its guide', () => {
  it('names the guide and the missing text, and says what to do', async () => {
    const run = runGuideExample('keys.md', '// owned-order.ts', { edits: [['const gone', '']] });

    await rejects(run, /`const gone`.* lib\/docs\/keys\.md:\d+ .*Update the edit/);
  });
});

describe('the examples that use `downstreamKey` or `recover`', () => {
  /** The methods that need no long `ttl`, and why. */
  const EXCEPTIONS = {
    'lib/docs/testing.md: pay': 'It is a test of checkRetries, which sends no late retry.',
  };

  /** Lists the methods without a `ttl` of over a day, in these blocks and in those they import. */
  function listShortLived(edit = (code: string) => code): string[] {
    return [readme, ...guides].flatMap((page) =>
      page.blocks
        .filter(({ code }) => /\b(downstreamKey|recover)\b/.test(code))
        .flatMap(({ code }) => [code, ...listImportedExamples(code).map(([, source]) => source)])
        .flatMap((code) => listProtectedMethods(edit(code)))
        .filter(({ ttl }) => ttl === undefined || !(runInNewContext(ttl) > 86_400))
        .map(({ name }) => `${page.name}: ${name}`),
    );
  }

  it('keep their results for over a day', () => {
    expect(listShortLived()).to.have.members(Object.keys(EXCEPTIONS));
  });

  for (const [mistake, replacement] of [
    ['the default `ttl`', ''],
    ['an undefined `ttl`', 'ttl: undefined,'],
    ['a `ttl` of one day', 'ttl: 24 * 3600,'],
    ['a second, short `ttl`', 'ttl: 14 * 86_400, ttl: 3600,'],
  ] as const) {
    it(`control: are reported with ${mistake}`, () => {
      const reported = listShortLived((code) => code.replace(WITH_DEFAULT_TTL[0], replacement));

      expect(reported).to.include.members([
        'README.md: pay',
        'lib/docs/crash-recovery.md: charge', // Has only `recover`, and is its block's second method.
        'lib/docs/middy.md: payOnce', // Wraps a function that is declared elsewhere.
      ]);
      // Express, Fastify, and the block that Hono and Next.js each import.
      expect(reported.filter((name) => name.includes('web-frameworks'))).to.have.length(4);
    });
  }
});

describe('README.md: the downstream key', () => {
  async function start(...edits: Edit[]) {
    const { code, location } = readme.blocks.find((block) => block.code.includes('downstreamKey'))!;
    const example = await runEditedExample<{ Checkout: new () => Checkout }>(code, {
      edits,
      location,
    });
    const checkout = new example.Checkout();
    return (order: Order) => checkout.pay(order);
  }

  describeProviderTimeout(start);
  describeLateDuplicate(start, 25);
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
