import { createRequire } from 'node:module';
import { expect } from 'chai';
import { build, type BuildOptions, type Plugin } from 'esbuild';
import type * as core from '../../../lib/index.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { dialect, order, useStorePerTest, type Order } from '../decorator/support.js';

type Services = Readonly<Record<string, { handle(order: Order): Promise<string> }>>;

/** The source of a module that declares a class called `Handler`. */
const handler = (word: string, options = ''): string => `
  import { Idempotent } from '../../../lib/index.js';
  class Handler {
    @Idempotent({ key: (order) => order.id, ${options} })
    async handle(order: { id: string }): Promise<string> { return '${word} ' + order.id; }
  }
  export const ${word} = new Handler();
`;

/** Bundles the modules with esbuild, and returns a function that evaluates the bundle. */
async function bundle<T = Services>(
  modules: Readonly<Record<string, string>>,
  options: BuildOptions = {},
): Promise<() => T> {
  const resolveDir = __dirname;
  const sources: Plugin = {
    name: 'sources',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^source:/ }, ({ path }) => ({ path, namespace: 'source' }));
      onLoad({ filter: /./, namespace: 'source' }, ({ path }) => {
        return { contents: modules[path.slice('source:'.length)]!, loader: 'ts', resolveDir };
      });
    },
  };
  const all = Object.keys(modules).map((name) => `export * from 'source:${name}';`);
  const { outputFiles } = await build({
    ...{ bundle: true, write: false, platform: 'node', target: 'es2022', format: 'cjs' },
    stdin: { contents: all.join('\n'), resolveDir },
    tsconfigRaw: { compilerOptions: { experimentalDecorators: dialect() === 'legacy' } },
    external: ['@aws-sdk/*'],
    plugins: [sources],
    ...options,
  });
  // eslint-disable-next-line @typescript-eslint/no-implied-eval -- must share this realm's globals
  const evaluate = new Function('module', 'require', outputFiles![0]!.text) as (
    ...given: readonly unknown[]
  ) => void;
  return () => {
    const module = { exports: {} };
    evaluate(module, createRequire(__filename));
    return module.exports as T;
  };
}

describe('in a bundle', () => {
  const store = useStorePerTest();

  const builds: Readonly<Record<string, BuildOptions>> = {
    unminified: {},
    minified: { minify: true },
    'minified with keepNames': { minify: true, keepNames: true },
  };
  for (const [how, options] of Object.entries(builds)) {
    const call = (load: () => Services, name = 'ordered'): Promise<string> =>
      // With standard decorators, loading can throw because the module creates an instance.
      (async () => load()[name]!.handle(order))();

    it(`two classes with the same name are rejected before either runs: ${how}`, async () => {
      const modules = { ordered: handler('ordered'), refunded: handler('refunded') };
      const load = await bundle(modules, options);

      for (const name of Object.keys(modules)) await expectRejection(call(load, name), TypeError);
    });

    it(`a method either has a stable ID or is rejected: ${how}`, async () => {
      const named = await bundle({ ordered: handler('ordered', "namespace: 'o'") }, options);
      const derived = await bundle({ ordered: handler('ordered') }, options);

      await call(named);
      if (how === 'minified') await expectRejection(call(derived), TypeError);
      else await call(derived);

      const ids = ['o#o1', 'Handler.handle#o1'];
      expect(store().ids).to.deep.equal(how === 'minified' ? ids.slice(0, 1) : ids);
    });
  }

  it('a short class name is accepted if only whitespace is minified, as with tsx', async () => {
    const source = handler('ordered').replaceAll('Handler', 'Api');
    const load = await bundle({ ordered: source }, { minifyWhitespace: true, keepNames: true });

    await load()['ordered']!.handle(order);

    expect(store().ids).to.deep.equal(['Api.handle#o1']);
  });

  it('a short class name needs a namespace even with keepNames, as its error says', async () => {
    const call = async (options?: string): Promise<string> => {
      const source = handler('ordered', options).replaceAll('Handler', 'Job');
      const load = await bundle({ ordered: source }, { minify: true, keepNames: true });
      return load()['ordered']!.handle(order);
    };

    const { message } = await expectRejection(call(), TypeError);
    await call("namespace: 'orders'");

    expect(message).to.match(/"Job".*Set a namespace.*more than three characters.*`keepNames`/);
    expect(store().ids).to.deep.equal(['orders#o1']);
  });

  it('keepNames helps only if the code uses a different name, as the error says', async () => {
    const call = async (name: string, options: BuildOptions): Promise<string> => {
      const source = handler('ordered').replaceAll('Handler', name);
      return (await bundle({ ordered: source }, options))()['ordered']!.handle(order);
    };

    await expectRejection(call('Steps', { minify: true }), TypeError);
    await call('Steps', { minify: true, keepNames: true });
    const { message } = await expectRejection(call('Step2', { keepNames: true }), TypeError);

    expect(message).to.match(/"Step2".*a different name.*`keepNames`/);
    expect(store().ids).to.deep.equal(['Steps.handle#o1']);
  });

  describe('a subclass without methods of its own', () => {
    /** A minifier gives a class a name such as `Ze` only in a large bundle, so this one has it. */
    async function callSubclass(declaration: string, options: BuildOptions): Promise<void> {
      const base = handler('base', "namespace: 'o'");
      const source = `${base} import { IdempotencyDefaults } from '../../../lib/index.js';
        const library = { Handler }, $ = Handler;
        ${declaration}
        export const ordered = new Ze();`;
      const load = await bundle({ source }, { minifyWhitespace: true, ...options });
      await load()['ordered']!.handle(order);
    }

    for (const declaration of [
      'class Ze extends Handler {}',
      'class Ze extends Handler { rate = 2; }',
      'class Ze extends library.Handler {}',
      'class Ze extends $ {}',
    ]) {
      it(`is rejected if it is minified: ${declaration}`, async () => {
        const { message } = await expectRejection(callSubclass(declaration, {}), TypeError);

        expect(message).to.match(/"Ze" looks minified.*this subclass's `@IdempotencyDefaults`/);
        expect(store().ids).to.deep.equal([]);
      });
    }

    it('is accepted with a namespace, as its error says', async () => {
      const defaults = "@IdempotencyDefaults({ namespace: 'Gifts' })";
      await callSubclass(`${defaults} class Ze extends Handler {}`, { minify: true });

      expect(store().ids).to.deep.equal(['o/Gifts#o1']);
    });

    for (const [how, options] of Object.entries({
      'without minification': { minifyWhitespace: false },
      'with tsx': { keepNames: true },
    })) {
      it(`keeps a short name ${how}`, async () => {
        await callSubclass('class Ze extends Handler {}', options);

        expect(store().ids).to.deep.equal(['o/Ze#o1']);
      });
    }
  });
});

describe('two copies of the package in one process', () => {
  const store = useStorePerTest();
  const withPackage = (word: string): Promise<() => typeof core & Services> =>
    bundle({ [word]: `${handler(word)} export * from '../../../lib/index.js';` });

  it('share defaults and methods, and do not report identical code as a collision', async () => {
    const load = await withPackage('ordered');
    const [one, other] = [load(), load()]; // This is also what a test runner's module reset does.

    for (const copy of [one, other]) {
      expect(await copy['ordered']!.handle(order)).to.equal('ordered o1');
    }

    const { handle } = one['ordered']!;
    expect(other.getRecordId(handle, [order], one['ordered'])).to.equal(store().ids[0]);
    expect(store().size).to.equal(1);
  });

  it('detect a collision between them', async () => {
    const [ordered, refunded] = [await withPackage('ordered'), await withPackage('refunded')];

    await ordered()['ordered']!.handle(order);
    await expectRejection(refunded()['refunded']!.handle(order), TypeError);
  });
});
