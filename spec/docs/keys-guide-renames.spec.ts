import { compileFunction } from 'node:vm';
import { expect } from 'chai';
import { transform, type TransformOptions } from 'esbuild';
import * as library from '../../lib/index.js';
import { withIdempotencyOverrides } from '../../lib/testing/index.js';
import { InterceptedStore } from '../support/intercepted-store.js';
import { mock } from '../support/mock.js';
import { namedExamples } from '../support/docs/examples.js';
import { payments, type Order } from '../support/docs/sample-app/orders.js';
import { findInlineCode, guide } from '../support/docs/pages.js';

interface Deployment {
  /** A module that exports `pay`. */
  readonly code: string;
  readonly build?: TransformOptions;
  readonly lambdaFunction?: string | undefined;
}

const ONCE_EACH = ['o-1', 'o-2'];
const CHARGED_AGAIN = ['o-1', 'o-1', 'o-2'];

const example = namedExamples.get('purchases')!;
const pinnedName = /namespace: '(.+)'/.exec(example)![1]!;

/** Returns the guide's example with other names. */
function declareClass(name: string, method: string, namespace: string | undefined): string {
  return example
    .replace('{ Idempotent }', '{ Idempotent, IdempotencyDefaults }')
    .replace('export class Purchases', `class ${name}`)
    .replace('async submit', `async ${method}`)
    .replace(/, namespace: '.+'/, namespace === undefined ? '' : `, namespace: '${namespace}'`);
}

const exportCall = (name: string, method: string): string =>
  `export const pay = (order) => new ${name}().${method}(order);`;

const withNames = (name: string, method: string, namespace?: string): Deployment => ({
  code: declareClass(name, method, namespace) + exportCall(name, method),
});

/** Sets the function's name in `process.env`, and returns the module's exports. */
async function load<Exports>({ code, build, lambdaFunction }: Deployment): Promise<Exports> {
  if (lambdaFunction === undefined) delete process.env['AWS_LAMBDA_FUNCTION_NAME'];
  else process.env['AWS_LAMBDA_FUNCTION_NAME'] = lambdaFunction;
  const built = await transform(code, { loader: 'ts', format: 'cjs', target: 'es2022', ...build });
  const module = { exports: {} as Exports };
  const resolve = (name: string) => (name === 'mayfly-idempotency' ? library : { payments });
  Reflect.apply(compileFunction(built.code, ['module', 'require']), undefined, [module, resolve]);
  return module.exports;
}

async function deploy(
  deployment: Deployment,
  records: library.MemoryStore,
  orderIds: readonly string[],
): Promise<void> {
  const { pay } = await load<{ pay: (order: Order) => Promise<string> }>(deployment);
  // Each process has its own store object for the same records.
  await withIdempotencyOverrides({ store: new InterceptedStore(records) }, async () => {
    for (const id of orderIds) {
      expect(await pay({ id, amount: 500 })).to.equal(`receipt of ${id}`);
    }
  });
}

/** Pays an order, deploys, retries it and pays another. Returns the orders that were charged. */
async function chargeAcross(before: Deployment, after: Deployment): Promise<string[]> {
  const originalEnv = process.env;
  process.env = { ...originalEnv };
  const records = new library.MemoryStore();
  const charge = mock.method(payments, 'charge');
  try {
    await deploy(before, records, ['o-1']);
    await deploy(after, records, ['o-1', 'o-2']);
    return charge.mock.calls.map((call) => call.arguments[0].id);
  } finally {
    mock.restoreAll();
    process.env = originalEnv;
  }
}

describe('keys.md: give each method its own namespace', () => {
  const changes: Record<string, (namespace?: string) => Deployment> = {
    'the method is renamed': (namespace) => withNames('Orders', 'submit', namespace),
    'the class is renamed': (namespace) => withNames('Purchases', 'place', namespace),
    'the method moves to another class': (namespace) => withNames('Purchases', 'submit', namespace),
    'the method becomes a function': (namespace = 'place-order') => ({
      code: `
        import { makeIdempotent } from 'mayfly-idempotency';
        import { payments } from './orders.js';
        export const pay = makeIdempotent((order) => payments.charge(order), {
          key: (order) => order.id,
          namespace: '${namespace}',
        });`,
    }),
    // This one looks handwritten, so the library cannot reject it.
    'a build generates another class name': (namespace) => withNames('Xq7Lm', 'place', namespace),
    'the Lambda function is renamed': (namespace) => ({
      ...withNames('Orders', 'place', namespace),
      lambdaFunction: 'api-v2',
    }),
  };

  for (const [change, apply] of Object.entries(changes)) {
    for (const lambdaFunction of change.includes('Lambda') ? ['api'] : [undefined, 'api']) {
      const oldName = lambdaFunction ? `api/${pinnedName}` : pinnedName;
      const charge = (before?: string, after?: string) =>
        chargeAcross(
          { lambdaFunction, ...withNames('Orders', 'place', before) },
          { lambdaFunction, ...apply(after) },
        );

      it(`charges once ${lambdaFunction ? 'on Lambda' : 'on a server'} if ${change}`, async () => {
        expect(await charge('pay', 'pay'), 'from the start').to.deep.equal(ONCE_EACH);
        expect(await charge(undefined, oldName), 'pinned later').to.deep.equal(ONCE_EACH);
        expect(await charge(undefined, 'pay'), 'a new name').to.deep.equal(CHARGED_AGAIN);
        expect(await charge(), 'no namespace').to.deep.equal(CHARGED_AGAIN);
      });
    }
  }

  it("leaves the application's namespace out of the pinned name", async () => {
    const pin = (namespace: string) =>
      chargeAcross(withNames('Orders', 'place'), withNames('Purchases', 'submit', namespace));
    const undo = library.configureIdempotency({ namespace: 'shop' });
    try {
      expect(await pin(pinnedName)).to.deep.equal(ONCE_EACH);
      expect(await pin(`shop/${pinnedName}`)).to.deep.equal(CHARGED_AGAIN);
    } finally {
      undo();
    }
  });

  it("is needed because a class's namespace only survives a rename of the class", async () => {
    const inSales = (name: string, method: string): Deployment => ({
      code: withNames(name, method).code.replace(
        /^class/m,
        "@IdempotencyDefaults({ namespace: 'sales' }) class",
      ),
    });
    const before = inSales('Orders', 'place');

    expect(await chargeAcross(before, inSales('Purchases', 'place'))).to.deep.equal(ONCE_EACH);
    expect(await chargeAcross(before, inSales('Orders', 'submit'))).to.deep.equal(CHARGED_AGAIN);
  });

  it('lets an API function and a queue worker share their records', async () => {
    const charge = (namespace?: string) =>
      chargeAcross(
        { ...withNames('Orders', 'place', namespace), lambdaFunction: 'api' },
        { ...withNames('Orders', 'place', namespace), lambdaFunction: 'worker' },
      );

    expect(await charge('pay')).to.deep.equal(ONCE_EACH);
    expect(await charge()).to.deep.equal(CHARGED_AGAIN);
  });
});

describe('keys.md and options.md: pin the name that the records have', () => {
  /** Runs a script that calls `getRecordId`, and returns the part of the ID before `#`. */
  async function findName(lambdaFunction?: string): Promise<string> {
    const originalEnv = process.env;
    process.env = { ...originalEnv };
    const code = `${declareClass('Orders', 'place', undefined)}
      import { getRecordId } from 'mayfly-idempotency';
      const orders = new Orders();
      export const id = getRecordId(orders.place, [{ id: 'o-1' }], orders);`;
    const { id } = await load<{ id: string }>({ code, lambdaFunction }).finally(() => {
      process.env = originalEnv;
    });
    return id.split('#')[0]!;
  }

  it("set AWS_LAMBDA_FUNCTION_NAME in the script that finds a Lambda function's name", async () => {
    const pin = (namespace: string) =>
      chargeAcross(
        { ...withNames('Orders', 'place'), lambdaFunction: 'api' },
        { ...withNames('Purchases', 'submit', namespace), lambdaFunction: 'api' },
      );

    expect(await pin(await findName('api'))).to.deep.equal(ONCE_EACH);
    expect(await pin(await findName()), 'control').to.deep.equal(CHARGED_AGAIN);
  });

  it('do not set that variable on a server', async () => {
    const server = withNames('Orders', 'place');
    const control = { ...server, lambdaFunction: 'api' };

    expect(await chargeAcross(server, server)).to.deep.equal(ONCE_EACH);
    expect(await chargeAcross(server, control), 'control').to.deep.equal(CHARGED_AGAIN);
  });

  it("include `static` in a static method's name", async () => {
    const asStatic = ({ code }: Deployment): Deployment => ({
      code: code.replace('async ', 'static $&').replace(/new (\w+)\(\)/, '$1'),
    });
    const pin = (namespace: string) =>
      chargeAcross(
        asStatic(withNames('Orders', 'place')),
        asStatic(withNames('Purchases', 'submit', namespace)),
      );
    const advised = findInlineCode('options.md', '.static.')
      .replace('Class', 'Orders')
      .replace('method', 'place');

    expect(await pin(advised)).to.deep.equal(ONCE_EACH);
    expect(await pin(pinnedName), 'control').to.deep.equal(CHARGED_AGAIN);
  });
});

/** Calls `place` on a subclass of `base`. */
function inSubclass(base: string, name: string, namespace?: string): Deployment {
  const defaults =
    namespace === undefined ? '' : `@IdempotencyDefaults({ namespace: '${namespace}' })`;
  const parent = /^class (\w+)/m.exec(base)![1]!;
  return {
    code: `${base} ${defaults} class ${name} extends ${parent} {} ${exportCall(name, 'place')}`,
  };
}

describe('keys.md: give a subclass a namespace', () => {
  const [renamed, inherited] = [...guide('keys.md').text.matchAll(/\| `'(\w*)'` \|$/gm)].map(
    ([, namespace]) => namespace,
  );

  for (const lambdaFunction of [undefined, 'api']) {
    const place = lambdaFunction ? 'on Lambda' : 'on a server';
    const oldName = lambdaFunction ? `api/${pinnedName}` : pinnedName;
    const charge = (before: Deployment, after: Deployment) =>
      chargeAcross({ ...before, lambdaFunction }, { ...after, lambdaFunction });

    it(`charges once if the subclass is renamed, ${place}`, async () => {
      const base = declareClass('Orders', 'place', 'pay');
      const rename = (before?: string, after?: string) =>
        charge(inSubclass(base, 'Gifts', before), inSubclass(base, 'Presents', after));

      expect(await rename('gifts', 'gifts'), 'from the start').to.deep.equal(ONCE_EACH);
      expect(await rename(undefined, renamed), 'pinned later').to.deep.equal(ONCE_EACH);
      expect(await rename(), 'no namespace').to.deep.equal(CHARGED_AGAIN);
    });

    it(`charges once if the method moves to a base class, ${place}`, async () => {
      const move = (method: string | undefined, subclass?: string) =>
        charge(
          withNames('Orders', 'place', method),
          inSubclass(declareClass('Sales', 'place', method ?? oldName), 'Orders', subclass),
        );

      expect(await move('pay', inherited), 'from the start').to.deep.equal(ONCE_EACH);
      expect(await move(undefined, inherited), 'pinned later').to.deep.equal(ONCE_EACH);
      expect(await move('pay'), 'only on the method').to.deep.equal(CHARGED_AGAIN);
    });
  }
});

describe('keys.md: on Lambda', () => {
  it("pin a subclass's own methods before you give it a namespace", async () => {
    const asSubclass = ({ code }: Deployment, defaults = ''): Deployment => ({
      lambdaFunction: 'api',
      code: code.replace(/^class \w+/m, `class Base {} ${defaults} $& extends Base`),
    });
    const rename = (namespace?: string) =>
      chargeAcross(
        asSubclass(withNames('Gifts', 'wrap')),
        asSubclass(
          withNames('Presents', 'wrap', namespace),
          "@IdempotencyDefaults({ namespace: 'Gifts' })",
        ),
      );

    expect(await rename('api/Gifts.wrap')).to.deep.equal(ONCE_EACH);
    expect(await rename()).to.deep.equal(CHARGED_AGAIN);
  });

  it("pin each function's own name if several functions run the method", async () => {
    const [, ownName] = /`` `(.+)` ``/.exec(guide('keys.md').text)!;
    const rename = (pinned: string) =>
      chargeAcross(
        { ...withNames('Orders', 'place'), lambdaFunction: 'worker' },
        {
          code: withNames('Purchases', 'submit', 'PIN').code.replace("'PIN'", `\`${pinned}\``),
          lambdaFunction: 'worker',
        },
      );

    expect(await rename(ownName!)).to.deep.equal(ONCE_EACH);
    expect(await rename(`api/${pinnedName}`)).to.deep.equal(CHARGED_AGAIN);
  });

  it('call the method on the same class in both functions', async () => {
    const base = declareClass('Orders', 'place', 'pay');
    const share = (inApi: string, inWorker: string) =>
      chargeAcross(
        { ...inSubclass(base, inApi), lambdaFunction: 'api' },
        { ...inSubclass(base, inWorker), lambdaFunction: 'worker' },
      );

    expect(await share('Gifts', 'Gifts')).to.deep.equal(ONCE_EACH);
    expect(await share('ApiOrders', 'WorkerOrders')).to.deep.equal(CHARGED_AGAIN);
  });
});

// A Web Function has no AWS_LAMBDA_FUNCTION_NAME.
describe('keys.md: on Lambda Web Functions', () => {
  const orders = (namespace?: string) => withNames('Orders', 'place', namespace);

  it("pin a moved method's old name as a literal string", async () => {
    const move = (moved: Deployment) => chargeAcross({ ...orders(), lambdaFunction: 'api' }, moved);
    const fromVariable = "process.env.AWS_LAMBDA_FUNCTION_NAME + '/Orders.place'";
    const computed = { code: orders('PIN').code.replace("'PIN'", fromVariable) };

    expect(await move(orders('api/Orders.place'))).to.deep.equal(ONCE_EACH);
    expect(await move(orders())).to.deep.equal(CHARGED_AGAIN);
    expect(await move(computed)).to.deep.equal(CHARGED_AGAIN);
  });

  it('give different operations different namespaces, or the second skips an order', async () => {
    expect(await chargeAcross(orders('bill'), orders('ship'))).to.deep.equal(['o-1', 'o-1', 'o-2']);
    expect(await chargeAcross(orders(), orders())).to.deep.equal(['o-1', 'o-2']);
  });
});

describe('keys.md: set namespaces or keep names in a minified build', () => {
  const minify = (before: Deployment, after: Deployment, keepNames = false) =>
    chargeAcross(before, { ...after, build: { minify: true, keepNames } }).catch(String);
  const orders = (namespace?: string) => withNames('Orders', 'place', namespace);
  const gifts = (method?: string, subclass?: string) =>
    inSubclass(declareClass('Orders', 'place', method), 'Gifts', subclass);

  it('charges once with a namespace on the method', async () => {
    expect(await minify(orders('pay'), orders('pay'))).to.deep.equal(ONCE_EACH);
    expect(await minify(orders(), orders(pinnedName))).to.deep.equal(ONCE_EACH);
    expect(await minify(orders(), orders('pay'))).to.deep.equal(CHARGED_AGAIN);
    expect(await minify(orders(), orders())).to.include('looks minified');
  });

  it('charges once with another namespace on the subclass', async () => {
    expect(await minify(gifts('pay', 'gifts'), gifts('pay', 'gifts'))).to.deep.equal(ONCE_EACH);
    expect(await minify(gifts(), gifts(pinnedName, 'Gifts'))).to.deep.equal(ONCE_EACH);
    expect(await minify(gifts(), gifts(pinnedName))).to.include('looks minified');
  });

  it('charges once with keepNames', async () => {
    expect(await minify(gifts(), gifts(), true)).to.deep.equal(ONCE_EACH);
    expect(await minify(gifts(), gifts(), false)).to.include('looks minified');
  });
});
