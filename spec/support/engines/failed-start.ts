import childProcess, { type SpawnOptions } from 'node:child_process';
import { chmod, mkdtemp, readdir, rm } from 'node:fs/promises';
import os from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { expectRejection } from '../expect-rejection.js';
import { mock } from '../mock.js';
import { START_TIMEOUT_MS } from './startup.js';

export type StartServer = () => Promise<{ stop(): Promise<void> }>;

const HUNG_SERVER = join(__dirname, 'hung-server.sh');

/** Asserts that `start` fails and leaves no folder. Restores all mocks, and returns the message. */
export async function expectFailedStart(start: StartServer): Promise<string> {
  const parent = await mkdtemp(join(os.tmpdir(), 'start-'));
  await chmod(parent, 0o755); // A server may run as another user.
  mock.method(os, 'tmpdir', () => parent);
  try {
    const { message } = await expectRejection(start().then((server) => server.stop()));
    expect(await readdir(parent), 'folders left behind').to.deep.equal([]);
    return message;
  } finally {
    mock.restoreAll();
    await rm(parent, { recursive: true });
  }
}

/** Replaces the server's program with one that hangs, and skips the wait once it has printed. */
export function itStopsHungServer(start: StartServer): void {
  it('stops a server that hangs, and reports its output', async () => {
    const { spawn } = childProcess;
    const { now } = Date;
    let skippedMs = 0;
    let hasStopped = false;
    mock.method(Date, 'now', () => now() + skippedMs);
    mock.method(childProcess, 'spawn', (program: string, args: string[], options: SpawnOptions) => {
      // RabbitMQ runs under our own script, whose last argument is the program.
      const server =
        program === 'sh'
          ? spawn(program, [...args.slice(0, -1), HUNG_SERVER], options)
          : spawn(HUNG_SERVER);
      server.stderr!.once('data', () => (skippedMs = START_TIMEOUT_MS));
      // `close` also waits for child processes, because they share the pipes.
      return server.once('close', () => (hasStopped = true));
    });

    expect(await expectFailedStart(start)).to.match(/did not start.*Loading data/s);
    expect(hasStopped, 'has stopped').to.equal(true);
  });
}
