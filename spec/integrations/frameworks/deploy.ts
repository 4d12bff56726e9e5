import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue } from 'bullmq';
import { expect } from 'chai';
import { build } from 'esbuild';
import { Redis } from 'ioredis';
import { systemClock } from '../../../lib/core/clock.js';
import { RedisStore } from '../../../lib/stores/redis/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { entryPoints } from '../../support/docs/compile.js';
import { SAMPLE_APP_FOLDER, namedExamples } from '../../support/docs/examples.js';
import type { Order, payments } from '../../support/docs/sample-app/orders.js';
import { guide } from '../../support/docs/pages.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { deferred } from '../../support/deferred.js';
import { startRedisServer } from '../../support/engines/redis-server.js';
import { listen } from '../../support/listen.js';
import type { Settings } from './stopping-process.js';

export interface OrderQueue {
  add(orders: readonly Order[]): Promise<unknown>;
  /** Returns the orders that the queue would deliver to the next worker. */
  listRemaining(): Promise<Order[]>;
  close(): Promise<unknown>;
}

export interface Scenario extends Pick<Settings, 'server' | 'rabbitMq'> {
  /** @default A BullMQ queue */
  readonly queue?: OrderQueue;
  readonly edits?: readonly Edit[];
  /** @default 'SIGTERM' */
  readonly signal?: Settings['signal'];
  /** The time from the signal to the provider's responses. */
  readonly chargeMs?: number;
  /** The time from the signal to SIGKILL. Shorten it for a control that never stops. */
  readonly graceMs?: number;
  readonly signalsTwice?: boolean;
}

/** The result of a deploy that goes well. */
export const CLEAN = { exit: 0, doubleCharges: 0, lost: 0, interrupted: 0 };

/** Leaves SIGTERM to end the process at once. */
export const NO_RECIPE: Edit = [/process\.on\(.*/, "process.on('unused', async () => {"];

/** More than a worker can charge within a shortened grace period. */
const ORDERS = Array.from({ length: 100 }, (_, index) => ({ id: `o-${index}`, amount: 5 }));
const CHARGE_MS = 300;
const SLOW_CHARGE_MS = 1500;

/**
 * Stops a busy process with a signal, and then lets the next version retry what it left.
 *
 * @returns `exit` is the exit code or the fatal signal. `interrupted` counts the orders that were
 * charged, but not acknowledged or answered.
 */
export async function deploy(scenario: Scenario) {
  const {
    server,
    rabbitMq,
    edits = [],
    signal = 'SIGTERM',
    chargeMs = CHARGE_MS,
    graceMs = 30_000,
  } = scenario;
  const redis = await startRedisServer();
  const provider = await startProvider(chargeMs);
  const queue = scenario.queue ?? openBullMqQueue(redis.port);
  const settings = { server, rabbitMq, signal, redisPort: redis.port, providerUrl: provider.url };
  const child = spawn(process.execPath, { cwd: __dirname });
  const exited = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));

  async function waitUntil(isDone: () => boolean): Promise<void> {
    const endMs = Date.now() + 30_000;
    while (!isDone()) {
      if (Date.now() > endMs) throw new Error(`The process is stuck:\n${output}`);
      await sleep(5);
    }
  }

  try {
    child.stdin.end(await bundle(settings, edits));
    await waitUntil(() => output.includes('started'));
    await queue.add(ORDERS);
    const request = server && sendThroughLoadBalancer(Number(/started (\d+)/.exec(output)![1]));
    await waitUntil(() => provider.charges.length === (rabbitMq ? 10 : 1) + (server ? 1 : 0));

    child.kill(signal);
    await waitUntil(() => output.includes('stopping') || child.signalCode !== null);
    if (scenario.signalsTwice) child.kill(signal);
    // The provider falls silent a second early, so that SIGKILL never comes between two charges.
    provider.respondFor(graceMs - 1000);
    const killer = setTimeout(() => child.kill('SIGKILL'), graceMs);
    await exited;
    clearTimeout(killer);

    const remaining = await queue.listRemaining();
    if (request && !(await request).startsWith('HTTP/1.1 200'))
      remaining.push({ id: 'web', amount: 5 });
    const interrupted = remaining.filter(({ id }) => provider.charges.includes(id)).length;
    const charges = [...provider.charges, ...(await retryLater(remaining, redis.port))];
    return {
      exit: child.exitCode ?? child.signalCode,
      doubleCharges: charges.length - new Set(charges).size,
      lost: ORDERS.filter(({ id }) => !charges.includes(id)).length,
      interrupted,
    };
  } finally {
    child.kill('SIGKILL');
    provider.close();
    await queue.close();
    await redis.stop();
  }
}

/**
 * A payment provider that charges at once, but responds only after `respondFor`. It gets no
 * downstream keys, so every run of the method is a charge.
 */
async function startProvider(chargeMs: number) {
  const charges: string[] = [];
  const endMs = deferred<number>();
  const server = createServer(async ({ url }, response) => {
    charges.push(url!.slice(1));
    // One of RabbitMQ's ten handlers outlasts the others.
    const delayMs = charges.length === 10 ? SLOW_CHARGE_MS : chargeMs;
    const silentFromMs = await endMs.promise;
    await sleep(delayMs);
    if (Date.now() < silentFromMs) response.end('receipt');
  });
  return {
    charges,
    url: `http://127.0.0.1:${await listen(server)}`,
    respondFor: (durationMs: number) => endMs.resolve(Date.now() + durationMs),
    close: () => server.close().closeAllConnections(),
  };
}

function openBullMqQueue(port: number): OrderQueue {
  const queue = new Queue<Order>('orders', { connection: { host: '127.0.0.1', port } });
  return {
    add: (orders) => queue.addBulk(orders.map((data) => ({ name: 'charge', data }))),
    listRemaining: async () => (await queue.getJobs(['active', 'waiting'])).map(({ data }) => data),
    close: () => queue.close(),
  };
}

/** Leaves the connection open, and resolves to the response once the server has closed it. */
function sendThroughLoadBalancer(port: number): Promise<string> {
  let response = '';
  const socket = connect(port, '127.0.0.1').on('data', (text) => (response += String(text)));
  socket.write('POST / HTTP/1.1\r\nHost: shop\r\nContent-Length: 0\r\n\r\n');
  return new Promise((resolve) => socket.on('error', String).on('close', () => resolve(response)));
}

/** Runs the guide's service after every lease has expired, and returns the orders that it charged. */
async function retryLater(orders: readonly Order[], port: number): Promise<string[]> {
  const charges: string[] = [];
  const { billing } = await runGuideExample<{ billing: typeof payments }>(
    'workers.md',
    'class Billing',
    {
      edits: [['./orders.js', 'orders']],
      load: () => ({ payments: { charge: ({ id }: Order) => String(charges.push(id)) } }),
    },
  );
  const client = new Redis({ host: '127.0.0.1', port });
  // `inProcess` skips the pause before a takeover.
  const store = Object.assign(new RedisStore({ client }), { inProcess: true });
  const clock = { ...systemClock, now: () => Date.now() + 60_000 };
  await withIdempotencyOverrides({ store, clock }, () =>
    Promise.all(orders.map((order) => billing.charge(order))),
  ).finally(() => client.disconnect());
  return charges;
}

/** Builds the application from the guides' code. A bundle starts much faster than ts-node. */
async function bundle(settings: Settings, edits: readonly Edit[]): Promise<string> {
  const marker = settings.rabbitMq ? "from 'amqplib'" : "from 'bullmq'";
  let code = [
    namedExamples.get('billing')!,
    namedExamples.get('shutdown')!,
    guide('workers.md').blocks.find((block) => block.code.includes(marker))!.code,
  ].join('');
  code = code
    .replace(/^import .*'\.\/billing\.js';/m, '')
    .replaceAll('./orders', `${SAMPLE_APP_FOLDER}/orders`);
  for (const [from, to] of edits) {
    expect(code.replace(from, to), `the edit of ${String(from)}`).not.to.equal(code);
    code = code.replace(from, to);
  }
  const start = settings.rabbitMq ? 'startConsumer' : 'startWorker';
  const contents = `${code}
    import { main } from './stopping-process.js';
    void main({ billing, shutDownOnSigterm, ${start} }, ${JSON.stringify(settings)});`;
  const { outputFiles } = await build({
    stdin: { contents, loader: 'ts', resolveDir: __dirname },
    alias: entryPoints,
    packages: 'external',
    platform: 'node',
    target: 'node20',
    bundle: true,
    keepNames: true,
    write: false,
  });
  return outputFiles[0]!.text;
}
