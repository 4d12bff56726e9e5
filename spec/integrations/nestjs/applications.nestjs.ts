import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect } from 'chai';
import { build, type BuildOptions } from 'esbuild';
import { root } from '../../support/docs/pages.js';
import { startPostgresServer, type PostgresServer } from '../../support/engines/postgres-server.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { runCommand } from '../../support/run-command.js';
import { buildProject, VERSIONS } from './projects.js';

for (const version of VERSIONS) {
  describe(`NestJS ${version.major} with PostgreSQL`, () => {
    let database: PostgresServer;

    before(async () => {
      database = await startPostgresServer();
    });
    after(() => database.stop());

    it(`compiles and passes its tests under ${version.runner}`, async () => {
      const project = await buildProject(version);
      await runCommand(project, [`../node_modules/.bin/${version.runner}`, ...version.args], {
        DATABASE_URL: database.url,
        NESTJS_MAJOR: String(version.major),
      });
    });
  });
}

describe('a bundled application', () => {
  const contents = `
    const { NestFactory } = require('@nestjs/core');
    const { MemoryStore } = require('./dist/index.js');
    const { IdempotencyModule } = require('./dist/nestjs.js');
    const appModule = IdempotencyModule.forRoot({ store: new MemoryStore() });
    NestFactory.createApplicationContext(appModule).then(() => console.log('started'));`;
  const external = [
    ...['@nestjs/microservices', '@nestjs/platform-express', '@nestjs/websockets'],
    ...['class-validator', 'mayfly-idempotency/dynamodb'],
  ];

  /** Runs the bundle in a directory that has no node_modules. */
  async function start(options: BuildOptions): Promise<string> {
    const directory = mkdtempSync(path.join(tmpdir(), 'nestjs-bundle-'));
    const outfile = path.join(directory, 'main.js');
    try {
      const stdin = { contents, resolveDir: root };
      await build({ stdin, outfile, bundle: true, platform: 'node', external, ...options });
      return await runCommand(directory, [process.execPath, outfile]);
    } finally {
      rmSync(directory, { recursive: true });
    }
  }

  it('starts with or without class-transformer', async () => {
    expect(await start({})).to.include('started');
    expect(await start({ external: [...external, 'class-transformer'] })).to.include('started');
  });

  it("does not start if it has two copies of class-transformer's metadata", async () => {
    const error = await expectRejection(start({ mainFields: ['module', 'main'] }), Error);

    expect(error.message).to.include('mark it as external');
  });
});

describe('an application with a call that takes 22 seconds', () => {
  const buildScript = (store: string, onShutdown = '') => `
    const { replayCache } = require('./dist/cache.js');
    const { NestFactory } = require('@nestjs/core');
    const { drainIdempotency, makeIdempotent, MemoryStore } = require('./dist/index.js');
    const { IdempotencyModule } = require('./dist/nestjs.js');
    let startedAtMs;
    const logTime = (event) => console.log(event, 'after', String(Date.now() - startedAtMs));
    const appModule = {
      module: class AppModule {
        onModuleDestroy() { logTime('destroyed'); }
        async onApplicationShutdown() { ${onShutdown} }
      },
      imports: [IdempotencyModule.forRoot({ store: ${store} })],
    };
    NestFactory.createApplicationContext(appModule).then(async (app) => {
      const pay = () => new Promise((resolve) => setTimeout(resolve, 22_000).unref());
      makeIdempotent(pay, { namespace: 'pay', key: () => 'o-1' })();
      startedAtMs = Date.now();
      await app.close();
      logTime('closed');
    });`;
  const run = (script: string) => runCommand(root, [process.execPath, '--eval', script]);

  it('closes at once in a test with MemoryStore', async () => {
    const output = await run(buildScript('new MemoryStore()'));

    expect(output).not.to.include('unfinished');
    expect(Number(/closed after (\d+)/.exec(output)?.[1])).to.be.below(5000);
  });

  it('continues the shutdown after 5 seconds, and closes with a warning after 20, unless it follows that warning', async () => {
    const store = 'replayCache(new MemoryStore(), { max: 1 })';
    const [output, drained] = await Promise.all([
      run(buildScript(store)),
      run(buildScript(store, 'await drainIdempotency()')),
    ]);

    expect(output).to.include('1 unfinished');
    expect(Number(/destroyed after (\d+)/.exec(output)?.[1])).to.be.within(4900, 8000);
    expect(Number(/closed after (\d+)/.exec(output)?.[1])).to.be.within(19_000, 29_000);
    expect(drained).to.include('closed after').and.not.include('unfinished');
  });
});
