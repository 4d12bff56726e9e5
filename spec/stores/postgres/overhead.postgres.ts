import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { makeIdempotent } from '../../../lib/index.js';
import { readIntegerEnv } from '../../faults/support/random.js';
import { TcpProxy } from '../../support/tcp-proxy.js';
import { createPlace, insertWithSql, withSweeps } from './orders.js';
import { withPgTransaction } from './pg-transaction.js';
import { TestDatabase, type PgPool } from './test-database.js';

/** Latency is printed but not asserted. Set SAMPLES=1000 for stable figures. */
const SAMPLES = readIntegerEnv('SAMPLES', 20);

/** The baseline: a minimal idempotent transaction, with no leases, expiry checks or timeouts. */
function placeByHand(pool: PgPool, id: string): Promise<unknown> {
  return withPgTransaction(pool, async (tx) => {
    const claimed = await tx.query(
      "insert into idempotency (id, status) values ($1, 'INPROGRESS') on conflict do nothing returning id",
      [id],
    );
    if (claimed.rows.length === 0) {
      return tx.query('select outcome from idempotency where id = $1', [id]);
    }
    const n = await insertWithSql(tx, id);
    return tx.query("update idempotency set status = 'COMPLETED', outcome = $2 where id = $1", [
      id,
      n,
    ]);
  });
}

interface Sample {
  readonly statements: number;
  readonly elapsedMs: number;
}

/** Returns a function that measures a call's latency and the statements that it sends to `pool`. */
function createMeter(pool: PgPool): (call: () => Promise<unknown>) => Promise<Sample> {
  let statements = 0;
  pool.on('connect', (connection) => {
    const query = connection.query.bind(connection);
    connection.query = (...args) => {
      statements++;
      return query(...args);
    };
  });
  return async (call) => {
    statements = 0;
    const startedMs = performance.now();
    await withSweeps('never', call);
    return { statements, elapsedMs: performance.now() - startedMs };
  };
}

function formatMedian(samples: readonly Sample[]): string {
  const sorted = samples.map(({ elapsedMs }) => elapsedMs).sort((a, b) => a - b);
  return `${sorted[Math.floor(sorted.length / 2)]!.toFixed(2)} ms`;
}

describe('The overhead of a call without a transaction', () => {
  const db = new TestDatabase();

  it('is two statements, or one for a replay', async () => {
    const pool = db.pool();
    const measure = createMeter(pool);
    const options = { namespace: 'pay', key: () => 'o-1', store: db.store({}, pool) };
    const pay = makeIdempotent(async () => 'receipt', options);

    expect(await measure(pay)).to.include({ statements: 2 });
    expect(await measure(pay)).to.include({ statements: 1 });
  });
});

describe('The overhead of a transactional call', function () {
  this.timeout(600_000);
  const db = new TestDatabase();
  let proxy: TcpProxy;
  before(async () => (proxy = await TcpProxy.start(db.url)));
  after(() => proxy.close());

  for (const delayMs of [0, 1]) {
    it(`is five statements, or three for a replay, with ${delayMs} ms of network delay`, async () => {
      proxy.delayMs = delayMs;
      const pool = db.pool({ connectionString: delayMs === 0 ? db.url : proxy.url });
      const measure = createMeter(pool);
      const variants = [
        { name: 'hand-written', place: (id: string) => placeByHand(pool, id), expected: [5, 4] },
        { name: 'default', place: createPlace(db.store({}, pool)), expected: [5, 3] },
        {
          name: 'prepared',
          place: createPlace(db.store({ preparedStatements: true }, pool)),
          expected: [5, 3],
        },
      ].map((variant) => ({ ...variant, firsts: [] as Sample[], replays: [] as Sample[] }));

      for (let round = 0; round < SAMPLES; round++) {
        for (const { place, expected, firsts, replays } of variants) {
          const id = randomUUID();
          const first = await measure(() => place(id));
          const replay = await measure(() => place(id));
          expect([first.statements, replay.statements]).to.deep.equal(expected);
          firsts.push(first);
          replays.push(replay);
        }
      }

      for (const { name, firsts, replays } of variants) {
        console.log(
          `      ${name}: first call ${formatMedian(firsts)}, replay ${formatMedian(replays)}`,
        );
      }
    });
  }
});
