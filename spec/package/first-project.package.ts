import { expect } from 'chai';
import { transformSync } from 'esbuild';
import path from 'node:path';
import { Script } from 'node:vm';
import { parse } from 'yaml';
import { getContractFiles, NESTED_VALUE_TEST } from '../support/docs/contract-example.js';
import { guide, readme, type Page } from '../support/docs/pages.js';
import { startDynalite } from '../support/engines/dynalite.js';
import type { Engine } from '../support/engines/engine.js';
import { expectRejection } from '../support/expect-rejection.js';
import { packTarball, Project } from './project.js';

/** No token is cached for this URL, so the SDK fails without sending a request. */
const LOGGED_OUT_PROFILE = `[profile shop]
sso_start_url = https://sso.invalid/start
sso_region = eu-central-1
sso_account_id = 111122223333
sso_role_name = Developer
`;

function findBlock({ name, blocks }: Page, text: string): { code: string; output?: string } {
  const found = blocks.find(({ code }) => code.includes(text));
  if (found === undefined) throw new Error(`${name} has no block with ${text}`);
  return found;
}

describe('following README.md and the guides in an empty project', () => {
  const project = new Project('guides');
  let engine: Engine;

  before(async () => {
    engine = await startDynalite();
    // Runs the README's commands from where they enter the new project, which then holds the
    // tarball. After the first release, the README installs from npm instead.
    const install = readme.blocks.map(({ code }) => code.split('cd ../my-app\n')[1]).find(Boolean);
    await project.run('cp', await packTarball(), '.');
    await project.run(
      'sh',
      '-ec',
      `rm package.json\n${install ?? 'npm init -y; npm install ./*.tgz'}`,
    );
    await project.run('sh', '-ec', findBlock(readme, 'npm install -D').code);
    project.write('tsconfig.json', findBlock(readme, 'compilerOptions').code);
  });
  after(() => engine.stop());

  it("passes the README's test, which fails without the decorator", async () => {
    const read = (text: string): string => findBlock(readme, text).code;
    for (const file of ['order-service.ts', 'handler.ts', 'order-service.spec.ts']) {
      project.write(file, read(`// ${file}`));
    }
    const runMocha = () => project.run('sh', '-ec', read('npx mocha'));

    expect(await runMocha()).to.include('1 passing');
    await project.run('npx', 'tsc', '--noEmit');

    project.write('order-service.ts', read('// order-service.ts').replace(/@Idempotent.*/, ''));
    expect((await expectRejection(runMocha())).message).to.include('1 failing');
  });

  it("runs a test in spec/ under transpile-only, which needs the README's `rootDir`", async () => {
    const read = (text: string): string => findBlock(readme, text).code;
    const test = read('// order-service.spec.ts').replace(
      "'./order-service'",
      "'../order-service'",
    );
    project.write('order-service.ts', read('// order-service.ts'));
    project.write('spec/order-service.spec.ts', test);
    function runMocha(tsconfig: string): Promise<string> {
      project.write('tsconfig.json', tsconfig);
      return project.run('npx', 'mocha', '-r', 'ts-node/register/transpile-only', 'spec/*.spec.ts');
    }
    const tsconfig = read('compilerOptions');

    const control = await runMocha(tsconfig.replace(/"rootDir".*/, '')).catch(String);

    expect(await runMocha(tsconfig).catch(String)).to.include('1 passing');
    expect(control, 'control').to.include('TS5011');
  });

  function runJest(testRegex: string): Promise<string> {
    const tools = path.join(__dirname, 'tools/node_modules');
    const transform = { '\\.ts$': path.join(tools, '@swc/jest') };
    const config = JSON.stringify({ transform, testRegex });
    return project.run(path.join(tools, '.bin/jest'), '--no-cache', '--json', '--config', config);
  }

  it("charges once under @swc/jest, which needs testing.md's .swcrc", async () => {
    const runTest = () => runJest('order-service.test.js');
    project.add('order-service.test.js');
    project.write('order-service.ts', findBlock(readme, '// order-service.ts').code);

    expect((await expectRejection(runTest())).message, 'control').to.include('Syntax Error');

    project.write('.swcrc', findBlock(guide('testing.md'), '"jsc"').code);
    await runTest();
  });

  it("passes custom-stores.md's contract tests under Jest, unless the store is faulty", async () => {
    function runContract(isFaulty: boolean): Promise<string> {
      const files = getContractFiles('@jest/globals', { isFaulty });
      for (const [file, code] of Object.entries(files)) project.write(file, code);
      return runJest('map-store.spec.ts').catch(String);
    }

    expect(await runContract(false)).to.include('"success":true');
    expect(await runContract(true))
      .to.match(/Tests: +1 failed/)
      .and.include(`● MapStore implements the store contract › complete › ${NESTED_VALUE_TEST}`);
  });

  describe('aws-lambda.md', () => {
    const page = guide('aws-lambda.md');
    const readYaml = (text: string) => parse(findBlock(page, text).code, { logLevel: 'silent' });
    const handler = findBlock(page, '@Idempotent').code;

    /** Applies the template's build properties over SAM's defaults. */
    function buildLikeSam(source: string, extraProperties: object = {}): Promise<string> {
      const { BuildProperties } = readYaml('BuildProperties').Resources.Orders.Metadata;
      const properties = { Minify: true, Format: 'cjs', ...BuildProperties, ...extraProperties };
      project.write('handler.ts', source);
      return project.bundle(properties.EntryPoints[0], {
        banner: { js: (properties.Banner?.[0] as string | undefined)?.replace('js=', '') ?? '' },
        format: properties.Format,
        keepNames: properties.KeepNames,
        mainFields: (properties.MainFields as string).split(','),
        minify: properties.Minify,
        target: properties.Target,
      });
    }

    const localSettings = findBlock(guide('dynamodb.md'), 'http://127.0.0.1:4567').code;

    function runOnTable(table: string, script: string, settings = localSettings): Promise<string> {
      return project.run(
        ...['sh', '-ec'],
        `${settings.replace('http://127.0.0.1:4567', engine.endpoint)}
        export AWS_LAMBDA_FUNCTION_NAME=orders MAYFLY_IDEMPOTENCY_TABLE=${table}
        ${script}`,
      );
    }

    const createInvokeCommand = (bundle: string, orderId: string): string =>
      `node -e "import('${bundle}').then((m) => m.handler({ orderId: '${orderId}' })).then(console.log)"`;

    before(() => runOnTable('idempotency', findBlock(guide('dynamodb.md'), 'create-table').code));

    it('installs esbuild as a production dependency, where SAM looks for it', () => {
      expect(findBlock(page, 'npm install').code).to.match(/^npm install( \w[\w-]*)* esbuild/m);
    });

    it("runs the handler with the template's build properties", async () => {
      const invoke = createInvokeCommand(await buildLikeSam(handler), 'o-1');

      const printed = await runOnTable(
        'idempotency',
        `${invoke}; ${invoke}; npx mayfly-idempotency list`,
      );

      expect(printed)
        .to.include("{ status: 'placed o-1' }\n".repeat(2))
        .and.include('orders/OrderHandler.handle#o-1');
    });

    it('starts the function whether the warm-up succeeds or fails', async () => {
      project.write('index.mts', findBlock(guide('performance.md'), '// index.mts').code);
      project.write('sdk.cjs', "require('node:https');"); // Needs the banner.
      const properties = parse(findBlock(guide('performance.md'), 'Format:').code) as object;
      const bundle = await buildLikeSam(`import './sdk.cjs';\n${handler}`, properties);

      expect(await runOnTable('idempotency', `${createInvokeCommand(bundle, 'o-2')} 2>&1`))
        .to.include('placed o-2')
        .and.not.include('Error');
      expect(await runOnTable('idempotency', 'npx mayfly-idempotency list')).to.include(
        'orders/OrderHandler.handle#o-2',
      );
      expect(await runOnTable('missing', `node '${bundle}' 2>&1`)).to.include(
        'IdempotencyStoreError',
      );
    });

    it("runs the README's handler once with dynamodb.md's local commands, despite a logged-out profile", async () => {
      const { code } = findBlock(guide('dynamodb.md'), 'npx tsx');
      await project.install('tsx');
      project.write('handler.ts', findBlock(readme, '// handler.ts').code);
      project.write('aws-config', LOGGED_OUT_PROFILE);
      const settings = `export AWS_CONFIG_FILE=aws-config AWS_PROFILE=shop\n${localSettings}`;

      const printed = await runOnTable('local', code, settings);

      expect(printed).to.include(`Charging o-1\n${"{ placed: 'o-1' }\n".repeat(2)}`);

      const invoke = code.replace(/.*create-table/, '');
      const withProfile = runOnTable('local', invoke, settings.replace('unset AWS_PROFILE', ''));
      expect((await expectRejection(withProfile)).message, 'control')
        .to.include('the AWS SSO session is missing or has expired')
        .and.include('Run `aws sso login`. For a local emulator, unset AWS_PROFILE');
    });

    it('gives Serverless Framework a target that compiles the decorator', () => {
      const { target } = readYaml('esbuild:').build.esbuild;
      const { code } = transformSync(handler, { loader: 'ts', format: 'cjs', target });

      expect(() => new Script(code)).not.to.throw();
    });
  });
});
