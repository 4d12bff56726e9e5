import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from './free-port.js';
import { startInTempFolder, waitForStartup } from './startup.js';

/** Debian's `rabbitmq-server` command is a wrapper that runs this script as another user. */
const SERVER = process.env['RABBITMQ_SERVER'] ?? '/usr/lib/rabbitmq/bin/rabbitmq-server';

/**
 * The node would start epmd as a daemon that outlives it, so this script starts one first. It kills
 * its process group when either exits, on SIGTERM, or when its input closes, even if the test
 * process crashed. epmd prints nothing if its port is taken.
 */
const SCRIPT = `trap 'kill -9 0' TERM
(epmd; echo "epmd exited. Is port $ERL_EPMD_PORT already in use?"; kill -9 0) &
("$0"; kill -9 0) &
read -r _; kill -9 0`;

/** A temporary RabbitMQ node that listens only on loopback. */
export interface RabbitMqServer {
  readonly url: string;
  /** Kills the node and deletes its data directory. */
  stop(): Promise<void>;
}

/** Set `RABBITMQ_SERVER` to the path of another installation's `rabbitmq-server` script. */
export function startRabbitMqServer(): Promise<RabbitMqServer> {
  return startInTempFolder('rabbitmq-server-', spawnServer);
}

async function spawnServer(folder: string): Promise<RabbitMqServer> {
  const [port, epmdPort, nodePort] = await Promise.all([freePort(), freePort(), freePort()]);
  await writeFile(join(folder, 'rabbitmq.conf'), `listeners.tcp.1 = 127.0.0.1:${String(port)}\n`);
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    ERL_EPMD_ADDRESS: '127.0.0.1',
    ERL_EPMD_PORT: String(epmdPort),
    RABBITMQ_NODENAME: 'spec@localhost',
    RABBITMQ_DIST_PORT: String(nodePort),
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '-kernel inet_dist_use_interface {127,0,0,1}',
    RABBITMQ_CONFIG_FILE: join(folder, 'rabbitmq.conf'),
    RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, 'plugins'),
    RABBITMQ_MNESIA_BASE: folder,
    RABBITMQ_LOG_BASE: folder,
    RABBITMQ_LOGS: '-',
  };
  const group = spawn('sh', ['-c', SCRIPT, SERVER], { env, cwd: folder, detached: true });
  const closed = once(group, 'close');

  await waitForStartup('RabbitMQ', group, /Server startup complete/);
  return {
    url: `amqp://127.0.0.1:${String(port)}`,
    stop: async () => {
      group.stdin.end();
      await closed;
      await rm(folder, { recursive: true });
    },
  };
}
