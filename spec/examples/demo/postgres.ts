/*
 * `npm run demo -- --postgres` kills processes to show that an order and its idempotency record
 * always commit together.
 */
import { PGlite } from '@electric-sql/pglite';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeIdempotent } from '../../../lib/index.js';
import { idempotencyTableSql, PostgresStore } from '../../../lib/stores/postgres/index.js';

const KILL_POINTS = [
  'after the INSERT, before the COMMIT',
  'after the COMMIT, before it can respond',
] as const;

type KillPoint = (typeof KILL_POINTS)[number] | undefined;

/** On Windows, a process that kills itself looks like one that failed, so the parent does it. */
function waitForKill(): Promise<never> {
  process.once('disconnect', () => process.exit(1)); // Never outlive the parent.
  process.send?.('ready');
  return new Promise(() => {});
}

/** Places an order. If `killAt` is set, the process is killed at that point. */
async function place(database: PGlite, orderId: string, killAt?: KillPoint): Promise<unknown> {
  const store = new PostgresStore({ client: database });
  const placeOnce = makeIdempotent(
    async (id: string) => {
      const tx = store.transaction();
      const { rows } = await tx.query('insert into orders (id) values ($1) returning n', [id]);
      if (killAt === KILL_POINTS[0]) await waitForKill();
      return rows[0];
    },
    { namespace: '', key: (id) => id, store, transaction: true },
  );
  const placed = await placeOnce(orderId);
  if (killAt === KILL_POINTS[1]) await waitForKill();
  return placed;
}

/** Prints the order's rows and its idempotency record. Returns the number of rows. */
async function printState(database: PGlite, label: string, id: string): Promise<number> {
  const orders = await database.query('select n from orders where id = $1', [id]);
  const records = await database.query<{ status: string }>(
    'select status from idempotency where id = $1',
    [id],
  );
  const rowCount = orders.rows.length;
  console.log(
    `  ${label.padEnd(18)} order rows: ${rowCount}   idempotency record: ${records.rows[0]?.status ?? 'none'}`,
  );
  return rowCount;
}

export async function runPostgresDemo(): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'demo-postgres-'));
  try {
    let database = await PGlite.create(folder);
    await database.exec(`${idempotencyTableSql()} create table orders (n serial, id text)`);
    for (const [index, killAt] of KILL_POINTS.entries()) {
      const id = `order-${String(index + 1)}`;
      console.log(`\nThe process placing ${id} is killed ${killAt}.`);
      await database.close(); // Only one process can open a PGlite database at a time.
      const child = fork(__filename, [folder, id, killAt]);
      child.once('message', () => child.kill('SIGKILL'));
      const [, signal] = (await once(child, 'exit')) as [number | null, string | null];
      if (signal !== 'SIGKILL') throw new Error('The worker exited before it could be killed');

      database = await PGlite.create(folder);
      await printState(database, 'after the kill', id);
      await place(database, id);
      if ((await printState(database, 'after a retry', id)) !== 1) process.exitCode = 1;
    }
    await database.close();
    console.log(process.exitCode === 1 ? '\nFAILED' : '\nEvery order was inserted exactly once.');
  } finally {
    await rm(folder, { recursive: true });
  }
}

async function runWorker(folder: string, id: string, killAt: KillPoint): Promise<void> {
  await place(await PGlite.create(folder), id, killAt);
}

if (require.main === module) {
  const [, , folder = '', id = '', killAt] = process.argv;
  void runWorker(folder, id, killAt as KillPoint);
}
