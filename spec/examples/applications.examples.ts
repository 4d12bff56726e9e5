import { expect } from 'chai';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { getExpectedTable, getPolicyStatement } from '../infrastructure/expected.js';
import type { Project } from '../package/project.js';
import { freePort } from '../support/engines/free-port.js';
import { startPostgresServer } from '../support/engines/postgres-server.js';
import { waitForStartup } from '../support/engines/startup.js';
import { installExample } from './install-example.js';
import { readBlocks } from './readme.js';
import { bundleFunction, template } from './sam-template.js';

function runTests(project: Project): Promise<string> {
  return project.run('sh', '-ec', readBlocks(project, 'Running the tests').join(''));
}

describe('the lambda-orders example', () => {
  const { IdempotencyTable, PlaceOrder } = template.Resources;
  let project: Project;
  before(async () => {
    project = await installExample('lambda-orders');
  });

  it('passes its tests as its README describes', async () => {
    expect(await runTests(project)).to.match(/[1-9]\d* passing/);
  });

  it('deploys the table, the variable and the permissions that the store needs', async () => {
    const { Environment, Policies } = PlaceOrder.Properties;

    expect(IdempotencyTable.Properties).to.deep.equal(await getExpectedTable());
    expect(Environment.Variables).to.include({ MAYFLY_IDEMPOTENCY_TABLE: 'IdempotencyTable' });
    expect(Policies[0].Statement[0].Action).to.have.members((await getPolicyStatement()).Action);
  });

  it('still starts after a CommonJS package is added', async () => {
    const [entry] = PlaceOrder.Metadata.BuildProperties.EntryPoints;
    project.write('node_modules/payment-sdk/index.js', "exports.agent = require('https').Agent;");
    project.write('with-sdk.ts', `import 'payment-sdk'; export * from './${entry}';`);
    const bundle = await bundleFunction(project, 'with-sdk.ts');

    // `node --eval` would define a global `require`, which an ES module on Lambda does not have.
    project.write('start.mjs', 'console.log(typeof (await import(process.argv[2])).handler);');

    expect(await project.run('node', 'start.mjs', bundle)).to.equal('function\n');
  });
});

describe('the nestjs-payments example', () => {
  const cleanups: (() => Promise<unknown>)[] = [];
  let project: Project;
  before(async () => {
    project = await installExample('nestjs-payments');
  });
  after(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });

  /** Runs commands that end by starting a server. Resolves when it listens. */
  async function openTerminal(commands: string, variables: NodeJS.ProcessEnv) {
    const shell = spawn('sh', ['-ec', commands.replace(/.+\n$/, 'exec $&')], {
      cwd: project.folder,
      env: { ...process.env, NODE_OPTIONS: '', ...variables },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const closed = once(shell, 'close');
    let output = '';
    const close = async (): Promise<string> => {
      shell.kill();
      await closed;
      return output;
    };
    cleanups.push(close);
    shell.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    shell.stderr.pipe(process.stderr);
    await waitForStartup('The server', shell, /Listening on/);
    return { close };
  }

  it('passes its tests as its README describes', async () => {
    expect(await runTests(project)).to.match(/pass [1-9]/);
  });

  it('answers the requests in its README', async () => {
    const database = await startPostgresServer();
    cleanups.push(() => database.stop());
    const [startProvider, startServer, sendOrders] = readBlocks(project, 'Running the server');
    const providerPort = await freePort();
    const provider = await openTerminal(startProvider!, { PORT: `${providerPort}` });
    const serverPort = await freePort();
    await openTerminal(startServer!.replace(':4000', `:${providerPort}`), {
      DATABASE_URL: database.url,
      PORT: `${serverPort}`,
    });

    const output = await project.run('sh', '-ec', sendOrders!.replace(':3000', `:${serverPort}`));

    const [first, second] = output.split('\n');
    expect(first).to.match(/^{"orderId":1,"chargeId":"ch-.+"} 201$/);
    expect(second).to.equal(first);
    expect(output.match(/\d+$/gm)).to.deep.equal(['201', '201', '422', '402']);
    expect((await provider.close()).match(/^Charged .*/gm)).to.deep.equal(['Charged 2000 cents']);
  });
});
