import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import type { CliResult } from './harness.js';

const ROOT = join(__dirname, '../..');

const BASE_ENV = {
  AWS_ACCESS_KEY_ID: 'local',
  AWS_SECRET_ACCESS_KEY: 'local',
  AWS_REGION: 'eu-central-1',
  // The AWS SDK prints a deprecation notice on older versions of Node.js.
  NODE_NO_WARNINGS: '1',
};

/**
 * Runs the CLI as a process. A string goes through /bin/sh, so that quoting is tested too. An array
 * needs no shell, so it also works on Windows.
 */
export type Shell = (
  args: string | readonly string[],
  options?: { env: NodeJS.ProcessEnv },
) => Promise<CliResult>;

/**
 * Bundles the CLI into a temporary project for the enclosing suite.
 *
 * @param drivers The project's packages, as names mapped to paths in this repository.
 */
export function bundleCli(drivers: Readonly<Record<string, string>> = {}): Shell {
  let cwd: string;

  before('bundle the CLI', () => {
    cwd = mkdtempSync(join(tmpdir(), 'mayfly-cli-'));
    mkdirSync(join(cwd, 'node_modules'));
    for (const [name, path] of Object.entries({
      ...drivers,
      '@aws-sdk': 'node_modules/@aws-sdk',
    })) {
      // On Windows, other kinds of links require administrator rights.
      symlinkSync(join(ROOT, path), join(cwd, 'node_modules', name), 'junction');
    }
    buildSync({
      entryPoints: [join(ROOT, 'lib/cli/main.ts')],
      outfile: join(cwd, 'cli.js'),
      bundle: true,
      platform: 'node',
      external: ['@aws-sdk/*'],
      logLevel: 'error',
    });
  });
  after('remove the bundle', () => rmSync(cwd, { recursive: true }));

  return (args, options) =>
    new Promise((resolve, reject) => {
      const env = { ...BASE_ENV, ...options?.env };
      const [file, ...argv] =
        typeof args === 'string'
          ? ['/bin/sh', '-c', `exec "$0" cli.js ${args}`, process.execPath]
          : [process.execPath, 'cli.js', ...args];
      execFile(file, argv, { cwd, env, timeout: 30_000 }, (error, out, err) => {
        if (error?.signal) reject(new Error(`The CLI did not exit: ${String(args)}\n${err}`));
        else resolve({ code: Number(error?.code ?? 0), out, err });
      });
    });
}

/** Starts a server that accepts connections but never responds. Returns a getter for its port. */
export function startSilentServer(): () => number {
  const server = createServer((socket) => socket.resume().on('error', () => socket.destroy()));
  before('start a silent server', () => once(server.listen(0, '127.0.0.1'), 'listening'));
  after('stop the silent server', () => void server.close());
  return () => (server.address() as AddressInfo).port;
}
