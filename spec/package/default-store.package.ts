import { expect } from 'chai';
import type { BuildOptions } from 'esbuild';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { runIdempotent } from '../../lib/index.js';
import { peerDependencies } from '../../package.json';
import { createTableVariables } from '../stores/dynamodb/endpoints.js';
import { TableFixture } from '../stores/dynamodb/table-fixture.js';
import { startDynamoDBLocal } from '../support/engines/dynamodb-local.js';
import { expectRejection } from '../support/expect-rejection.js';
import { runCommand } from '../support/run-command.js';
import { createEmptyFolder, packTarball, Project } from './project.js';

const SDK = '@aws-sdk/client-dynamodb';
const OLDEST_SDK = peerDependencies[SDK].replace('^', '');
const SOURCES = ['handler.ts', 'invoke.ts'];
const tools = path.join(__dirname, 'tools', 'node_modules');
const findTool = (name: string): string => path.join(tools, '.bin', name);

const esbuildSetups: Record<string, BuildOptions> = {
  'as CommonJS': {},
  'and minified with keepNames': { minify: true, keepNames: true, mainFields: ['module', 'main'] },
  'as ESM': { format: 'esm', mainFields: ['module', 'main'] },
  'as ESM with the SDK external': { format: 'esm', external: ['@aws-sdk/*'], outfile: 'out.mjs' },
};

describe('the packed package on DynamoDB Local', () => {
  const fixture = new TableFixture().register(startDynamoDBLocal);
  const project = new Project('default-store');

  before(async () => {
    await project.install(await packTarball());
    await project.compile('module', SOURCES);
    await project.compile('commonjs', SOURCES);
  });

  function run(command: string[], variables: object, { folder } = project): Promise<string> {
    const tableVariables = createTableVariables(fixture.running.engine.endpoint, fixture.table);
    return runCommand(folder, command, {
      ...tableVariables,
      DENO_NO_UPDATE_CHECK: '1',
      ...variables,
    });
  }

  /** Runs the handler in two processes and expects the second to replay the stored result. */
  async function expectReplay(command: string[], target = project): Promise<void> {
    const ORDER_ID = randomUUID();

    const result = await run(command, { ORDER_ID }, target);

    expect(await run(command, { ORDER_ID }, target)).to.equal(result);
    expect(await fixture.getItem({ id: `OrderHandler.handle#${ORDER_ID}` })).to.include({ result });
  }

  describe('needs only MAYFLY_IDEMPOTENCY_TABLE', () => {
    for (const type of ['module', 'commonjs']) {
      it(`on Node.js (${type})`, () => expectReplay(['node', `${type}/invoke.js`]));

      it(`bundled by webpack (${type})`, async () => {
        const output = createEmptyFolder();
        project.add('webpack.cjs');
        await project.run(
          'node',
          'webpack.cjs',
          path.join(tools, 'webpack'),
          `./${type}/invoke.js`,
          output,
        );
        await expectReplay(['node', path.join(output, 'main.js')]);
      });
    }

    for (const [name, options] of Object.entries(esbuildSetups)) {
      it(`bundled by esbuild ${name}`, async () => {
        await expectReplay(['node', await project.bundle('module/invoke.ts', options)]);
      });
    }

    it('under Jest', async () => {
      project.add('handler.test.js', 'commonjs/handler.test.js');
      await expectReplay([findTool('jest'), '--runInBand', 'handler.test']);
    });

    it('on Bun', () => expectReplay([findTool('bun'), 'module/invoke.js']));

    it('on Deno', () => expectReplay([findTool('deno'), 'run', '-A', 'module/invoke.js']));
  });

  it("works with Jest's module resets, fake timers and module mocks", async () => {
    project.add('isolation.test.js', 'commonjs/isolation.test.js');
    await run([findTool('jest'), '--runInBand', 'isolation.test'], { ORDER_ID: randomUUID() });
  });

  it("explains how to fix an ESM bundle that contains the SDK's CommonJS build", async () => {
    const bundle = await project.bundle('module/invoke.ts', { format: 'esm' });

    const { message } = await expectRejection(run(['node', bundle], { ORDER_ID: 'o-1' }));

    expect(message).to.include('Dynamic require').and.include('--main-fields=module,main');
  });

  it('shows a compressed result in the CLI', async () => {
    const result = 'receipt '.repeat(1000);
    await runIdempotent('o-1', () => result, {
      namespace: 'receipts',
      key: 'o-1',
      store: fixture.createStore(),
    });

    expect(await fixture.getItem({ id: 'receipts#o-1' })).to.include({ encoding: 'json+gzip' });
    expect(
      await run(['npx', 'mayfly-idempotency', 'get', 'receipts#o-1', '--show-result'], {}),
    ).to.include(result);
  });

  for (const [name, manager] of Object.entries({ npm: 'npm', pnpm: findTool('pnpm') })) {
    it(`neither upgrades nor duplicates an application's SDK ${OLDEST_SDK} with ${name}`, async () => {
      const application = new Project(`oldest-sdk-${name}`);
      await application.run(manager, 'add', '--prefer-offline', `${SDK}@${OLDEST_SDK}`);
      await application.run(manager, 'add', '--prefer-offline', await packTarball());

      const manifests = await application.run(
        'find',
        application.folder,
        '-path',
        `*/${SDK}/package.json`,
      );
      const versions = manifests
        .trim()
        .split('\n')
        .map((file) => String(JSON.parse(readFileSync(file, 'utf8')).version));
      expect(versions).to.deep.equal([OLDEST_SDK]);

      await application.compile('module', SOURCES);
      await expectReplay(['node', 'module/invoke.js'], application);
      await run(['npx', 'mayfly-idempotency', 'create-table'], {}, application);
    });
  }
});
