/* Stops a busy NestJS server as `docker stop` does, and retries the work that it left unfinished. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { Agent, request } from 'node:http';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { build } from 'esbuild';
import { makeIdempotent } from '../../../lib/index.js';
import { idempotencyTableSql, PostgresStore } from '../../../lib/stores/postgres/index.js';
import { RedisStore, type RedisStoreOptions } from '../../../lib/stores/redis/index.js';
import type { PgPool } from '../../stores/postgres/test-database.js';
import { startPostgresServer } from '../../support/engines/postgres-server.js';
import { startRedisServer } from '../../support/engines/redis-server.js';
import { startGroup, type OnStop } from '../../support/engines/startup.js';
import { buildProject, type Version } from './projects.js';

const DEFAULT_GRACE_PERIOD_MS = 10_000;
/** More than a pg pool has connections. */
const HTTP_CLIENTS = 12;

/** The sources of work, and how many orders of each are charged before SIGTERM. */
const CHARGES_BEFORE_STOP = {
  'steady requests': 20,
  'keep-alive requests': 20,
  'five slow calls': 5,
  'clients that hang up': 10,
  'a busy worker': 10,
  'a worker with slow jobs': 6,
  'messages with two calls': 10,
  'a 4-second job': 3,
  'a 12-second job': 3,
};

export type Work = keyof typeof CHARGES_BEFORE_STOP;

export interface Setup {
  readonly work: Work;
  readonly hasLibrary: boolean;
  readonly client: 'pg' | 'ioredis';
  readonly closesIn: 'onModuleDestroy' | 'onApplicationShutdown' | 'no hook';
  /** Whether the method itself uses the pg pool, after its charge. */
  readonly savesOrders: boolean;
  /** The parts of the guide that the application does not follow. */
  readonly skips: readonly (
    'enabling hooks' | 'stopping work' | 'draining' | 'ending keep-alive'
  )[];
  readonly gracePeriodMs?: number;
}

export interface Outcome {
  /** Orders that the stopped server charged. */
  readonly charged: number;
  /** Those that a retry charged again. */
  readonly repeated: number;
  /** Those whose call was still running when the process ended. */
  readonly killed: number;
  /** Queue jobs that used up their only attempt. */
  readonly failed: number;
  readonly neededSigkill: boolean;
}

interface Queue {
  addBulk(jobs: readonly object[]): Promise<unknown>;
  getCompleted(): Promise<{ readonly data: { readonly orderId: string } }[]>;
  getFailedCount(): Promise<number>;
  close(): Promise<void>;
}

type Redis = RedisStoreOptions['client'] & {
  publish(channel: string, message: string): Promise<unknown>;
  quit(): Promise<unknown>;
};

interface Packages {
  readonly Pool: new (options: object) => PgPool;
  readonly Redis: new (options: object) => Redis;
  readonly Queue: new (name: string, options: object) => Queue;
}

/** Loads a package from the suite, so that the project compiles without it. */
const load = createRequire(path.join(__dirname, 'v11/package.json')) as (name: string) => Packages;

export type Platform = Awaited<ReturnType<typeof startPlatform>>;

/** A bundle starts in less than half the time, which matters for dozens of servers. */
async function bundleServer(version: Version, outfile: string): Promise<void> {
  const entryPoints = [path.join(await buildProject(version), 'dist/src/server.js')];
  const external = [
    ...['@nestjs/websockets', 'class-transformer', 'class-validator'],
    ...['file-type', 'mayfly-idempotency/dynamodb'],
    ...['@grpc/*', '@nats-io/*', 'amqp-connection-manager', 'amqplib', 'kafkajs', 'mqtt', 'nats'],
  ];
  await build({ entryPoints, outfile, external, bundle: true, platform: 'node', keepNames: true });
}

/** Starts the databases that all servers of one NestJS version share. */
export function startPlatform(version: Version) {
  return startGroup((onStop) => setUpPlatform(version, onStop));
}

async function setUpPlatform(version: Version, onStop: OnStop) {
  const folder = await mkdtemp(path.join(tmpdir(), 'nestjs-shutdown-'));
  onStop(() => rm(folder, { recursive: true }));
  const program = path.join(folder, 'server.cjs');
  await bundleServer(version, program);
  const postgres = await startPostgresServer({ max_connections: '400' });
  onStop(() => postgres.stop());
  const redisServer = await startRedisServer();
  onStop(() => redisServer.stop());
  const connection = { host: '127.0.0.1', port: redisServer.port };
  const pool = new (load('pg').Pool)({ connectionString: postgres.url });
  onStop(() => pool.end());
  const redis = new (load('ioredis').Redis)(connection);
  onStop(() => redis.quit());
  await pool.query(idempotencyTableSql());
  const stores = {
    pg: new PostgresStore({ client: pool }),
    ioredis: new RedisStore({ client: redis }),
  };
  /** Servers start one after another, to leave some CPU for those that are stopping. */
  let lastStart: Promise<unknown> = Promise.resolve();

  async function deploy(setup: Setup): Promise<Outcome> {
    const name = randomUUID();
    const invoiceCount = 2 * Number(/(\d+)-second/.exec(setup.work)?.[1] ?? 0);
    const settings = {
      ...setup,
      name,
      connection,
      databaseUrl: postgres.url,
      invoices: Array.from({ length: invoiceCount }, () => randomUUID()),
      hasFullPool: setup.work === 'steady requests' && setup.client === 'pg',
    };
    const starting = lastStart.then(() => new Server(program, settings).start());
    lastStart = starting;
    const server = await starting;

    const queue = new (load('bullmq').Queue)('payments', { connection, prefix: name });
    const working =
      setup.work === 'messages with two calls'
        ? publishSteadily(server, redis, name)
        : startWork(setup.work, server, queue);
    await server.waitFor('charged', (ids) => ids.length >= CHARGES_BEFORE_STOP[setup.work]);
    const neededSigkill = await server.stop(setup.gracePeriodMs);
    const confirmed = await working;
    const failed = await queue.getFailedCount();
    await queue.close();

    const charged = server.list('charged');
    let repeated = 0;
    const retry = makeIdempotent(async (_id: string) => ++repeated, {
      namespace: 'pay',
      store: stores[setup.client],
      wait: 30,
      key: (id) => id,
    });
    await Promise.all(charged.filter((id) => !confirmed.includes(id)).map((id) => retry(id)));
    const killed = charged.filter((id) => !server.list('ended').includes(id)).length;
    return { charged: charged.length, repeated, killed, failed, neededSigkill };
  }

  return { deploy };
}

class Server {
  readonly exited: Promise<unknown>;
  hasExited = false;
  readonly #process;
  readonly #reports: string[][] = [];
  #errors = '';

  constructor(program: string, settings: object) {
    this.#process = spawn(process.execPath, [program], {
      env: { ...process.env, SETUP: JSON.stringify(settings) },
      // Ends the server if the test fails before it can stop it.
      timeout: 120_000,
      killSignal: 'SIGKILL',
    });
    this.exited = once(this.#process, 'close').then(() => (this.hasExited = true));
    createInterface(this.#process.stdout).on('line', (line) => this.#reports.push(line.split(' ')));
    this.#process.stderr.on('data', (text) => (this.#errors += String(text)));
  }

  async start(): Promise<this> {
    await this.waitFor('listening', (urls) => urls.length > 0);
    if (this.hasExited) throw new Error(`The server did not start: ${this.#errors}`);
    return this;
  }

  list(type: string): string[] {
    return this.#reports.filter(([each]) => each === type).map(([, value]) => value!);
  }

  /** Also resolves if the process exits first. */
  async waitFor(type: string, isDone: (values: string[]) => boolean): Promise<void> {
    while (!this.hasExited && !isDone(this.list(type))) await sleep(20);
  }

  /** Resolves to whether the process outlasted its grace period. */
  async stop(gracePeriodMs = DEFAULT_GRACE_PERIOD_MS): Promise<boolean> {
    const timer = setTimeout(() => this.#process.kill('SIGKILL'), gracePeriodMs);
    this.#process.kill('SIGTERM');
    await this.exited;
    clearTimeout(timer);
    return this.#process.signalCode === 'SIGKILL';
  }
}

/** Keeps the server busy until it exits. Resolves to the orders that nobody will send again. */
async function startWork(work: Work, server: Server, queue: Queue): Promise<string[]> {
  if (work.includes('worker')) {
    const prefix = work === 'a worker with slow jobs' ? 'slow-' : '';
    const createJob = () => ({ name: 'charge', data: { orderId: prefix + randomUUID() } });
    // Staggers the worker's five slots, so that they are never all between two slow jobs.
    for (let count = 1; prefix && count < 5; count++) {
      await queue.addBulk([createJob()]);
      await server.waitFor('charged', (ids) => ids.length >= count);
      await sleep(800);
    }
    await queue.addBulk(Array.from({ length: 400 }, createJob));
    await server.exited;
    return (await queue.getCompleted()).map(({ data }) => data.orderId);
  }
  if (work === 'clients that hang up') return sendAndHangUp(server);
  if (work === 'five slow calls') {
    await Promise.all(Array.from({ length: 5 }, () => sendOrder(server, false, 'slow-').isPaid));
    return [];
  }
  if (work.endsWith('requests')) {
    const agent = new Agent({ keepAlive: work === 'keep-alive requests' });
    const clients = Array.from({ length: HTTP_CLIENTS }, (_, index) =>
      sleep(40 * index).then(() => sendSteadily(server, agent)),
    );
    return (await Promise.all(clients)).flat();
  }
  await server.exited;
  return server.list('succeeded');
}

/** The messages overlap, so that a first call is running whenever the transport closes. */
async function publishSteadily(server: Server, redis: Redis, pattern: string): Promise<string[]> {
  while (!server.hasExited) {
    await redis.publish(pattern, JSON.stringify({ pattern, data: randomUUID() }));
    await sleep(150);
  }
  return [];
}

function sendOrder(server: Server, agent: Agent | false, prefix = '') {
  const orderId = prefix + randomUUID();
  const sent = request(`${server.list('listening')[0]!}/${orderId}`, { method: 'POST', agent });
  const isPaid = new Promise<boolean>((resolve) => {
    sent.on('response', (response) => resolve(response.resume().statusCode === 201));
    sent.on('error', () => resolve(false)).end();
  });
  return { orderId, sent, isPaid };
}

async function sendSteadily(server: Server, agent: Agent): Promise<string[]> {
  const paid: string[] = [];
  while (!server.hasExited) {
    const { orderId, isPaid } = sendOrder(server, agent);
    if (await isPaid) paid.push(orderId);
    else await sleep(200);
  }
  return paid;
}

/** The calls overlap, so that one is running whenever the server closes. */
async function sendAndHangUp(server: Server): Promise<string[]> {
  while (!server.hasExited) {
    const { orderId, sent, isPaid } = sendOrder(server, false);
    await Promise.race([server.waitFor('charged', (ids) => ids.includes(orderId)), isPaid]);
    sent.destroy();
    await sleep(150);
  }
  return [];
}
