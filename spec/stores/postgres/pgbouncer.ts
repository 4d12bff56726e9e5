import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort } from '../../support/engines/free-port.js';
import { startInTempFolder, waitForStartup } from '../../support/engines/startup.js';

/** Debian installs PgBouncer outside an ordinary user's PATH. */
const env = { PATH: `${process.env['PATH']}:/usr/sbin` };

/** Versions before 1.21 have no prepared statements, and reject the setting. */
function disablePreparedStatements(): string {
  const version = execFileSync('pgbouncer', ['--version'], { env, encoding: 'utf8' });
  return /^PgBouncer 1\.(1\d|20)\./.test(version) ? '' : 'max_prepared_statements = 0';
}

/**
 * Starts PgBouncer in transaction mode and without prepared statements, in front of a local server
 * that trusts `postgres`.
 */
export function startPgBouncer(serverPort: number) {
  return startInTempFolder('pgbouncer-', (folder) => spawnPgBouncer(folder, serverPort));
}

async function spawnPgBouncer(folder: string, serverPort: number) {
  const port = await freePort();
  const configPath = join(folder, 'pgbouncer.ini');
  await chmod(folder, 0o755);
  await writeFile(
    configPath,
    `[databases]
postgres = host=127.0.0.1 port=${serverPort} user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 5
${disablePreparedStatements()}
`,
  );
  // PgBouncer does not run as root.
  const user = process.getuid?.() === 0 ? ['--user', 'nobody'] : [];
  const child = spawn('pgbouncer', [...user, configPath], { env });
  const kill = () => child.kill('SIGKILL');
  process.once('exit', kill);
  await waitForStartup('PgBouncer', child, /process up/);
  return {
    url: `postgres://postgres@127.0.0.1:${port}/postgres`,
    async stop() {
      process.off('exit', kill);
      kill();
      await once(child, 'exit');
      await rm(folder, { recursive: true });
    },
  };
}
