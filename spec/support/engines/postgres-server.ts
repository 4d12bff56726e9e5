import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chownSync, existsSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { freePort } from './free-port.js';
import { startInTempFolder, waitForStartup } from './startup.js';

const DEBIAN_VERSIONS_DIRECTORY = '/usr/lib/postgresql';

type Settings = Readonly<Record<string, string>>;

/** An empty PostgreSQL database for one suite. */
export interface PostgresServer {
  readonly url: string;
  readonly port: number;
  /** Stops the server abruptly and starts it again. Absent if the suite does not own the server. */
  restart?(): Promise<void>;
  /** Deletes the database. Also stops the server if the suite started it. */
  stop(): Promise<void>;
}

/**
 * Starts a temporary server. If `DATABASE_URL` is set, creates a scratch database on that server
 * instead. The database that the URL names is never modified.
 *
 * @param settings For example, `{ default_transaction_isolation: 'serializable' }`.
 * @param encoding Replaces the default encoding, and sets the `C` locale, which allows any.
 */
export function startPostgresServer(
  settings: Settings = {},
  encoding?: string,
): Promise<PostgresServer> {
  const externalUrl = process.env['DATABASE_URL'];
  return externalUrl
    ? createScratchDatabase(externalUrl, settings, encoding)
    : startInTempFolder('postgres-server-', (folder) => spawnServer(folder, settings, encoding));
}

interface Pool {
  query(sql: string): Promise<unknown>;
  end(): Promise<void>;
}

async function createScratchDatabase(
  connectionString: string,
  settings: Settings,
  encoding: string | undefined,
): Promise<PostgresServer> {
  const load = createRequire(join(__dirname, '../../stores/postgres/package.json'));
  const pg = load('pg') as { readonly Pool: new (options: object) => Pool };
  const admin = new pg.Pool({ connectionString });
  const database = `mayfly_test_${randomBytes(6).toString('hex')}`;
  const options = encoding ? `encoding '${encoding}' locale 'C'` : '';
  await admin.query(`create database ${database} template template0 ${options}`);
  // The connection limit can only be set for a whole server.
  const { max_connections, ...databaseSettings } = settings;
  for (const [name, value] of Object.entries(databaseSettings)) {
    await admin.query(`alter database ${database} set ${name} = '${value}'`);
  }
  const url = new URL(connectionString);
  url.pathname = database;
  return {
    url: url.href,
    port: Number(url.port || 5432),
    stop: async () => {
      await admin.query(`drop database ${database} with (force)`);
      await admin.end();
    },
  };
}

async function spawnServer(
  folder: string,
  settings: Settings,
  encoding: string | undefined,
): Promise<PostgresServer> {
  const owner = findUnprivilegedUser();
  if (owner !== undefined) chownSync(folder, owner.uid, owner.gid);
  const [data, port] = [join(folder, 'data'), await freePort()];
  const options = encoding ? ['-E', encoding, '--locale', 'C'] : ['-E', 'UTF8'];
  const initdb = ['-D', data, '-U', 'postgres', '-A', 'trust', '--no-sync', ...options];
  execFileSync(findProgram('initdb'), initdb, { ...owner, cwd: folder, stdio: 'pipe' });

  const config = { listen_addresses: '127.0.0.1', port, fsync: 'off', ...settings };
  const launch = () =>
    spawn(
      findProgram('postgres'),
      [
        ...['-D', data, '-k', folder],
        ...Object.entries(config).flatMap(([name, value]) => ['-c', `${name}=${String(value)}`]),
      ],
      { ...owner, cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] },
    );
  let server = launch();
  // SIGQUIT is PostgreSQL's immediate shutdown, which also stops its child processes.
  const killAtExit = () => server.kill('SIGQUIT');
  process.once('exit', killAtExit);
  const shutDown = async () => {
    // After a failed restart, the server has already exited.
    if (server.kill('SIGQUIT')) await once(server, 'exit');
  };
  await waitUntilReady(server);
  return {
    url: `postgres://postgres@127.0.0.1:${port}/postgres`,
    port,
    restart: async () => {
      await shutDown();
      server = launch();
      await waitUntilReady(server);
    },
    stop: async () => {
      process.removeListener('exit', killAtExit);
      await shutDown();
      await rm(folder, { recursive: true });
    },
  };
}

/** Debian keeps the server programs outside PATH. On other systems, the bare name is enough. */
function findProgram(name: string): string {
  const versions = existsSync(DEBIAN_VERSIONS_DIRECTORY)
    ? readdirSync(DEBIAN_VERSIONS_DIRECTORY)
    : [];
  const paths = versions
    .sort((a, b) => Number(b) - Number(a))
    .map((version) => join(DEBIAN_VERSIONS_DIRECTORY, version, 'bin', name));
  return paths.find(existsSync) ?? name;
}

/** Returns the `postgres` user if the specs run as root, because PostgreSQL cannot run as root. */
function findUnprivilegedUser(): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const id = (option: string) =>
    Number(execFileSync('id', [option, 'postgres'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}

function waitUntilReady(server: ChildProcess): Promise<void> {
  return waitForStartup('PostgreSQL', server, /ready to accept connections/);
}
