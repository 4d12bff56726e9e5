import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

const START_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 20;
const MAX_OUTPUT_LENGTH = 8000;

/**
 * Waits for a server that was just spawned with piped output. If it exits or does not start in
 * time, the error contains its last output.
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

  const endMs = Date.now() + START_TIMEOUT_MS;
  while (!(ready instanceof RegExp ? ready.test(output) : await ready())) {
    if (Date.now() > endMs) failure ??= `did not start within ${START_TIMEOUT_MS / 1000} seconds`;
    if (failure !== undefined) {
      server.kill(); // A server that hangs would keep Mocha alive.
      throw new Error(`${name} ${failure}:\n${output.slice(-MAX_OUTPUT_LENGTH)}`);
    }
    await sleep(POLL_INTERVAL_MS);
  }
  // The streams keep flowing, so a full pipe never blocks the server.
  for (const stream of streams) stream?.off('data', collect);
}
