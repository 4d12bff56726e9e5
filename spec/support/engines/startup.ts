import type { ChildProcess } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Must end before Mocha's timeout, whose error lacks the server's output. */
export const START_TIMEOUT_MS = 45_000;
const STOP_TIMEOUT_MS = 1000;
const POLL_INTERVAL_MS = 20;
const MAX_OUTPUT_LENGTH = 8000;

/** Gives a server a temporary folder, and removes it if the server fails to start. */
export async function startInTempFolder<Server>(
  prefix: string,
  start: (folder: string) => Promise<Server>,
): Promise<Server> {
  const folder = await mkdtemp(join(tmpdir(), prefix));
  try {
    return await start(folder);
  } catch (error) {
    await rm(folder, { recursive: true });
    throw error;
  }
}

export type OnStop = (cleanup: () => unknown) => void;

/** Starts several servers. Their cleanups run in reverse on `stop()`, or at once if `start` fails. */
export async function startGroup<Group>(start: (onStop: OnStop) => Promise<Group>) {
  const cleanups: (() => unknown)[] = [];
  async function stop(): Promise<void> {
    for (const cleanup of cleanups) await cleanup();
  }
  try {
    return { ...(await start((cleanup) => cleanups.unshift(cleanup))), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * Waits for a server that was just spawned with piped output. If it exits or does not start in
 * time, it is stopped, and the error contains its last output.
 *
 * @param ready Matches the server's output, or probes it. Prefer the output, because a probe can
 * reach another program that has taken the port.
 */
export async function waitForStartup(
  name: string,
  server: ChildProcess,
  ready: RegExp | (() => Promise<boolean>),
): Promise<void> {
  let output = '';
  let failure: string | undefined;
  const collect = (text: unknown) => (output += String(text));
  const streams = [server.stdout, server.stderr];
  for (const stream of streams) stream?.on('data', collect);
  server.once('error', collect);
  // Unlike `exit`, `close` comes after the last output.
  server.once('close', (code, signal) => (failure = `exited during startup (${code ?? signal})`));
  const closed = new Promise((resolve) => server.once('close', resolve));

  const endMs = Date.now() + START_TIMEOUT_MS;
  while (!(ready instanceof RegExp ? ready.test(output) : await ready())) {
    if (Date.now() > endMs) failure ??= `did not start within ${START_TIMEOUT_MS / 1000} seconds`;
    if (failure !== undefined) {
      const error = new Error(`${name} ${failure}:\n${output.slice(-MAX_OUTPUT_LENGTH)}`);
      // SIGTERM lets a server stop its child processes, but one that hangs may ignore it.
      for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
        server.kill(signal);
        await Promise.race([closed, sleep(STOP_TIMEOUT_MS, undefined, { ref: false })]);
      }
      throw error;
    }
    await sleep(POLL_INTERVAL_MS);
  }
  // The streams keep flowing, so a full pipe never blocks the server.
  for (const stream of streams) stream?.off('data', collect);
}
