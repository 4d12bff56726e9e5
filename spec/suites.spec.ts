/* A test file with the wrong suffix would never run, and nothing else would report it. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect } from 'chai';
import { globSync } from 'glob';
import { scripts } from '../package.json';
import { createTableVariables } from './stores/dynamodb/endpoints.js';
import { contributing, root } from './support/docs/pages.js';
import { START_TIMEOUT_MS } from './support/engines/startup.js';
import { runCommand } from './support/run-command.js';

interface MochaConfig {
  readonly spec?: string | string[];
  readonly ignore?: string | string[];
  readonly timeout?: number;
}

const GENERATED = ['**/node_modules/**', '**/dist/**'];

/** Tests that a spec copies into a scratch project, and runs there with Jest or Vitest. */
const COPIED_TESTS = ['spec/integrations/nestjs/app/*.test.ts', 'spec/package/programs/*.test.js'];

const SUITES_WITH_SERVERS = [
  'dynamodb-local',
  'examples',
  'frameworks',
  'lambda',
  'nestjs',
  'package',
  'postgres',
  'redis',
] as const;

const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');

function findFiles(patterns: string | string[], ignore: string | string[] = []): string[] {
  return globSync(patterns, { cwd: root, posix: true, ignore: GENERATED.concat(ignore) });
}

/** Helpers that register tests for several stores export a function. A test file exports nothing. */
function isTestFile(file: string): boolean {
  if (/\.(?:spec|test)\.\w+$/.test(file)) return true;
  const source = read(file);
  return /^\s*(?:describe\w*|it|test)\(/m.test(source) && !/^export /m.test(source);
}

/** Uses another process, because the configuration files read and write environment variables. */
function loadMochaConfig(script: string): MochaConfig {
  const file = /mocha --config (\S+)/.exec(script)?.[1];
  if (file === undefined) return JSON.parse(read('.mocharc.json')) as MochaConfig;
  const args = ['-p', `JSON.stringify(require('./${file}'))`];
  const json = execFileSync(process.execPath, args, { cwd: root, env: {}, encoding: 'utf8' });
  return JSON.parse(json) as MochaConfig;
}

/** Lists the files that a package.json script in `folder` names, directly or in a Mocha config. */
function listFilesOfScript(script: string, folder = '.'): string[] {
  const { spec = [], ignore } = loadMochaConfig(script);
  const named = (script.match(/[^\s"]+\.[jt]s\b/g) ?? []).map((file) =>
    // An example may run its compiled tests.
    path.posix.join(folder, file.replace(/^dist\/(.+)\.js$/, '$1.ts')),
  );
  return findFiles(named.concat(spec), ignore);
}

describe('the suites', function () {
  this.timeout(60_000);
  let suiteFiles: readonly string[];

  before(() => {
    suiteFiles = Object.entries(scripts)
      .filter(([name]) => /^test(?::|$)/.test(name))
      .flatMap(([, script]) => listFilesOfScript(script));
  });

  it('run every test file', () => {
    const exampleFiles = findFiles('spec/examples/*/package.json').flatMap((file) => {
      const example = JSON.parse(read(file)) as { scripts: { test: string } };
      return listFilesOfScript(example.scripts.test, path.posix.dirname(file));
    });
    const covered = new Set([...suiteFiles, ...exampleFiles, ...findFiles(COPIED_TESTS)]);
    const testFiles = findFiles('{lib,spec}/**/*.{,c,m}{j,t}s').filter(isTestFile);

    expect(testFiles).to.include('spec/compilers/every-compiler.ts');
    expect(
      testFiles.filter((file) => !covered.has(file)),
      'files that no suite runs (CONTRIBUTING.md lists the suffixes)',
    ).to.deep.equal([]);
  });

  it("have their suffixes in CONTRIBUTING.md's table", () => {
    const used = new Set(suiteFiles.flatMap((file) => /\.\w+\.ts$/.exec(file) ?? []));
    const listed = contributing.text.match(/(?<=\| `\*)\.\w+\.ts(?=` \|)/g);

    expect(listed).to.have.members([...used]);
  });

  it('outlast the wait for a server, with time to prepare and stop it', () => {
    for (const suite of SUITES_WITH_SERVERS) {
      const script = scripts[`test:${suite}`];
      const timeoutMs = /--timeout (\d+)/.exec(script)?.[1] ?? loadMochaConfig(script).timeout;

      expect(Number(timeoutMs), suite).to.be.at.least(START_TIMEOUT_MS + 10_000);
    }
  });

  it("ignore the caller's table, switches and AWS profile", async () => {
    const home = mkdtempSync(path.join(tmpdir(), 'home-'));
    mkdirSync(path.join(home, '.aws'));
    writeFileSync(path.join(home, '.aws/config'), '[default]\nuse_fips_endpoint = true\n');
    // Each of these settings, and the file above, would fail one of the specs below.
    const settings = {
      ...createTableVariables('http://127.0.0.1:1', 'real'),
      MAYFLY_IDEMPOTENCY_DISABLED: '1',
      AWS_PROFILE: 'shop',
      AWS_EC2_METADATA_DISABLED: 'true', // Keeps a failing run on loopback.
      NODE_ENV: 'development',
      HOME: home,
    };
    const command = [
      ...[process.execPath, 'node_modules/mocha/bin/mocha.js', '--bail', '--exit'],
      ...['--grep', 'README.md: the test|with only MAYFLY_IDEMPOTENCY_TABLE|anonymous subclasses'],
      'spec/docs/code-blocks.spec.ts',
      'spec/core/configuration/default-store.spec.ts',
      'spec/core/method/collisions.spec.ts',
    ];

    const output = await runCommand(root, command, settings).finally(() =>
      rmSync(home, { recursive: true }),
    );

    expect(output).to.match(/injected store.*with only MAYFLY.*anonymous subclasses/s);
  });
});
