import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from './free-port.js';
import { startInTempFolder, waitForStartup } from './startup.js';

/** A temporary `redis-server` process with its own port and data directory. */
export interface RedisServer {
  readonly port: number;
  /** Kills the server and starts it again with the same port and data directory. */
  restart(): Promise<void>;
  /** Kills the server with SIGKILL, to simulate a crash. */
  kill(): Promise<void>;
  /** Starts the server again after {@link kill}. */
  start(): Promise<void>;
  /** Kills the server and deletes its data directory. */
  stop(): Promise<void>;
}

/**
 * Starts a server without persistence. Set `REDIS_SERVER` to use another program, such as
 * `valkey-server`.
 *
 * @param config Additional directives, such as `{ appendonly: 'yes' }`.
 */
export function startRedisServer(
  config: Readonly<Record<string, string>> = {},
  { isSentinel = false } = {},
): Promise<RedisServer> {
  return startInTempFolder('redis-server-', (folder) => spawnServer(folder, config, isSentinel));
}

async function spawnServer(
  folder: string,
  config: Readonly<Record<string, string>>,
  isSentinel: boolean,
): Promise<RedisServer> {
  const port = await freePort();
  const directives = {
    port: String(port),
    bind: '127.0.0.1',
    dir: folder,
    save: '',
    appendonly: 'no',
    ...config,
  };
  const args = Object.entries(directives).flatMap(([name, value]) => [`--${name}`, value]);
  if (isSentinel) {
    // Sentinel needs a file in which to save its state.
    const file = join(folder, 'sentinel.conf');
    await writeFile(file, '');
    args.unshift(file, '--sentinel');
  }
  let server: ChildProcess | undefined;
  const killAtExit = () => server?.kill('SIGKILL');
  process.once('exit', killAtExit);

  const start = async (): Promise<void> => {
    server = spawn(process.env['REDIS_SERVER'] ?? 'redis-server', args);
    await waitForStartup('redis-server', server, /Ready to accept connections|Sentinel ID is/);
  };
  const kill = async (): Promise<void> => {
    if (server?.kill('SIGKILL')) await once(server, 'exit');
  };

  await start();
  return {
    port,
    kill,
    start,
    restart: async () => {
      await kill();
      await start();
    },
    stop: async () => {
      process.removeListener('exit', killAtExit);
      await kill();
      await rm(folder, { recursive: true });
    },
  };
}
