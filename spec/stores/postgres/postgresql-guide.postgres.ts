/* eslint-disable @typescript-eslint/no-explicit-any, @typescript-eslint/no-unsafe-call --
   The client packages are loaded without their types. */
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { Idempotent, makeIdempotent } from '../../../lib/index.js';
import { IdempotencyModule } from '../../../lib/integrations/nestjs/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { manualClock, withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { FakeProvider } from '../../support/docs/fake-provider.js';
import { loadCheckout } from '../../support/docs/load-checkout.js';
import { findInlineCode, guide } from '../../support/docs/pages.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { listen } from '../../support/listen.js';
import { mock } from '../../support/mock.js';
import { countRunsAfterSilentDrop } from '../../support/silent-drop.js';
import { TcpProxy } from '../../support/tcp-proxy.js';
import { clients } from './clients.js';
import { createPlace, decline, failAndRetry, insertWithSql, type Finish } from './orders.js';
import { withPgTransaction } from './pg-transaction.js';
import { load, TestDatabase, type PgClient, type PgPool } from './test-database.js';

describe('postgresql.md', () => {
  const db = new TestDatabase();
  let charges: number;
  beforeEach(async () => {
    charges = 0;
    await db.query('delete from orders; delete from idempotency');
  });
  afterEach(() => mock.restoreAll());

  function charge(store: PostgresStore, options = {}, afterCharge?: () => void): Promise<void> {
    const method = async () => {
      charges++;
      afterCharge?.();
    };
    return makeIdempotent(method, { namespace: '', key: () => 'charge', store, ...options })();
  }

  describe('declare the table in the Drizzle schema', () => {
    it('has the columns, index and row-level security of the real table', async () => {
      const { idempotency } = await runGuideExample<any>('postgresql.md', 'pgTable', { load });
      const { columns, indexes, enableRLS } =
        load('drizzle-orm/pg-core').getTableConfig(idempotency);

      expect(
        columns.map((each: any) => ({
          name: each.name,
          type: each.getSQLType(),
          required: each.notNull,
        })),
      ).to.deep.equal(
        await db.query(`select column_name as name, data_type as type, is_nullable = 'NO' as required
          from information_schema.columns where table_name = 'idempotency' order by ordinal_position`),
      );
      expect(
        await db.query('select to_regclass($1) as name', indexes[0].config.name),
      ).to.deep.equal([{ name: indexes[0].config.name }]);
      expect(enableRLS).to.equal(true);
    });
  });

  describe('if requests run under a role that all users share', () => {
    const suffix = randomUUID().slice(0, 8);
    const [appRole, userRole] = [`app_${suffix}`, `authenticated_${suffix}`];
    const POOL_SIZE = 10; // The default of pg.
    let pool: PgPool;

    function giveAccess(role: string): Promise<unknown> {
      const { code } = guide('postgresql.md').blocks.find((block) =>
        block.code.includes('app_role'),
      )!;
      return db.query(code.replaceAll('app_role', role));
    }

    const runAsUser = <T>(work: (tx: PgClient) => Promise<T>) =>
      withPgTransaction(pool, (tx) => tx.query(`set local role ${userRole}`).then(() => work(tx)));

    const readAndDeleteRecords = () =>
      runAsUser(async (tx) => ({
        read: (await tx.query('select outcome from idempotency')).rows.length,
        deleted: (await tx.query('delete from idempotency returning id')).rows.length,
      }));

    const getRole = async (connection: PgClient) =>
      (await connection.query('select current_user')).rows[0]!['current_user'];

    async function listPooledRoles(): Promise<unknown[]> {
      const connections = await Promise.all(
        Array.from({ length: POOL_SIZE }, () => pool.connect()),
      );
      const roles = await Promise.all(connections.map(getRole));
      for (const connection of connections) connection.release();
      return [...new Set(roles)];
    }

    beforeEach(async () => {
      // The shared role has privileges on every table, so only row-level security stops it.
      await db.query(`create role ${userRole}; create role ${appRole} in role ${userRole};
        grant all on idempotency, orders, orders_n_seq to ${userRole}`);
      pool = db.pool({ options: `-c role=${appRole}` });
    });
    afterEach(() =>
      db.query(`drop owned by ${appRole}, ${userRole}; drop role ${appRole}, ${userRole}`),
    );

    it('switch to it inside the method, which keeps it from the records and the pool', async () => {
      await giveAccess(appRole);
      const rolesOfRuns: unknown[] = [];
      const place = createPlace(db.store({}, pool), {}, async (tx, id) => {
        await tx.query(`${findInlineCode('postgresql.md', 'local role')} ${userRole}`);
        rolesOfRuns.push(await getRole(tx));
        const n = await insertWithSql(tx, id);
        if (id === 'declined') await decline();
        await tx.query(findInlineCode('postgresql.md', 'reset role'));
        return n;
      });
      const ids = Array.from({ length: 3 * POOL_SIZE }, (_, index) => `o-${index}`);
      const placeAll = () => Promise.all(ids.map((id) => place(id).catch(String)));

      const results = await placeAll();
      expect(await db.count('%')).to.deep.equal({ orders: ids.length, records: ids.length });
      expect(await readAndDeleteRecords()).to.deep.equal({ read: 0, deleted: 0 });
      expect(await placeAll()).to.deep.equal(results);
      expect(rolesOfRuns).to.deep.equal(ids.map(() => userRole));

      await expectRejection(place('declined')); // This call never resets the role.
      expect(await listPooledRoles()).to.deep.equal([appRole]);
    });

    it("control: with a policy for it, a stranger reads and deletes the buyer's record", async () => {
      await giveAccess(userRole);
      const place = createPlace(db.store({}, pool));
      await runAsUser((tx) => place('o-1', { tx }));

      expect(await readAndDeleteRecords()).to.deep.equal({ read: 1, deleted: 1 });
      await runAsUser((tx) => place('o-1', { tx }));
      expect(await db.count('o-1')).to.include({ orders: 2 });
    });
  });

  describe("pass the transaction to Sequelize's models", () => {
    for (const [title, isPassed, orders] of [
      ['places one order, also in a nested method', true, 1],
      ['control: a retry repeats a write without it', false, 2],
    ] as const) {
      it(title, async () => {
        const { Sequelize, TEXT } = load('sequelize');
        const sequelize = new Sequelize(db.url, { logging: false });
        const id = { type: TEXT, primaryKey: true };
        const Order = sequelize.define('order', { id }, { timestamps: false });
        const { createStore } = await runGuideExample<any>('postgresql.md', 'Sequelize', { load });
        const store = createStore(sequelize);
        const place = createPlace(store, {}, async ({ transaction }: any, id) => {
          await Order.create({ id }, isPassed ? { transaction } : {});
          return 0;
        });

        await failAndRetry((finish) =>
          place('o-1', { afterInsert: (tx) => place('step', { tx }).then(finish) }),
        ).finally(() => sequelize.close());

        expect(await db.count('%')).to.deep.equal({ orders: 2 * orders, records: 2 });
      });
    }
  });

  describe("set `maxConcurrency` to the size of Sequelize's pool", () => {
    before(() => db.query('alter table orders add charge_id text'));

    /** Runs "Charge and save" for as many orders as Sequelize's default pool has connections. */
    async function placeFiveOrders(...edits: Edit[]) {
      const provider = new FakeProvider().install();
      const sequelize = new (load('sequelize').Sequelize)(db.url, { logging: false });
      const { createStore } = await runGuideExample<any>('postgresql.md', 'Sequelize', {
        load,
        edits,
      });
      const checkout = new (await loadCheckout('charge-and-insert'))(createStore(sequelize));

      await Promise.allSettled([...'abcde'].map((id) => checkout.place({ id, amount: 500 })));
      await sequelize.close();
      return { charges: provider.charges.length, orders: (await db.count('%'))!['orders'] };
    }

    it('charges and saves every order', async () => {
      expect(await placeFiveOrders()).to.deep.equal({ charges: 5, orders: 5 });
    });

    it('control: the transactions leave no connection for their charges', async () => {
      // The deadlock lasts until the store times out, so a shorter timeout saves eight seconds.
      const { orders } = await placeFiveOrders([/maxConcurrency.*/, 'timeout: 1,']);

      expect(orders).to.be.below(5);
    });
  });

  describe('give `transaction: false` methods a separate pool', () => {
    it("charges while your own transactions hold the first pool's connections", async () => {
      const pool = db.pool({ max: 1 });

      await withPgTransaction(pool, async () => {
        const options = { transaction: false, key: () => 'control' };
        await charge(db.store({ timeout: 0.1 }, pool), options).catch(() => undefined);
        expect(charges, 'control').to.equal(0);

        await charge(db.store(), { transaction: false });
        expect(charges).to.equal(1);
      });
    });
  });

  describe("set the pool's timeouts", () => {
    /** The pool's connection goes silent after the charge, and another server gets a retry. */
    async function chargeDuringFailover(timeouts: object, retryAfterMs: number): Promise<number> {
      const pool = db.pool({ max: 1, ...timeouts });
      const socket = new Promise<any>((resolve) =>
        pool.on('connect', ({ connection }: any) => resolve(connection.stream)),
      );
      await pool.query('select');
      const stream = await socket;
      const first = charge(db.store({}, pool), {}, () => stream.cork());
      await Promise.race([first, sleep(retryAfterMs, undefined, { ref: false })]);

      // The retry arrives after the lease. In a transaction, it takes over without a pause.
      await withIdempotencyOverrides({ clock: manualClock(Date.now() + 60_000) }, () =>
        charge(db.store(), { transaction: true }),
      ).finally(() => stream.destroy());
      await first.catch(() => undefined);
      return charges;
    }

    it('stores the result over a new connection', async () => {
      const timeouts = { connectionTimeoutMillis: 400, query_timeout: 400 };

      expect(await chargeDuringFailover(timeouts, 4000)).to.equal(1);
    });

    it('control: the retry charges again', async () => {
      expect(await chargeDuringFailover({}, 1000)).to.equal(2);
    });

    it("lets onStoreUnavailable: 'run' work if the server does not respond", async () => {
      const silent = createServer((socket) => socket.setTimeout(500, () => socket.destroy()));
      const connectionString = `postgres://postgres@127.0.0.1:${await listen(silent)}/postgres`;
      silent.unref();
      const chargeWith = (connectionTimeoutMillis: number) => {
        const pool = db.pool({ connectionString, connectionTimeoutMillis });
        return charge(db.store({ timeout: 0.3 }, pool), { onStoreUnavailable: 'run' });
      };

      await chargeWith(0).catch(() => undefined);
      expect(charges, 'control').to.equal(0);
      await chargeWith(50).finally(() => silent.close());
      expect(charges).to.equal(1);
    });
  });

  describe('under an ORM, create a second store with its own pool', () => {
    const ORMS = ['TypeORM', 'Knex', 'Drizzle'];
    // Loading a package blocks the event loop, which could use up the pool's timeouts.
    before(() => ['typeorm', 'knex', 'drizzle-orm/node-postgres'].map((name) => load(name)));

    function createSecondStore(connectionString = db.url): PostgresStore {
      const settings = guide('postgresql.md').blocks[0]!.code.matchAll(/^ +(\w+): (\d+),/gm);
      const timeouts = Object.fromEntries([...settings].map(([, name, ms]) => [name, Number(ms)]));
      return db.store({}, db.pool({ connectionString, ...timeouts }));
    }

    /** Without `orm`, the method uses the second store. */
    async function countRuns(orm?: string): Promise<number> {
      const proxy = await TcpProxy.start(db.url);
      const { url } = proxy;
      const pool = (options = {}) =>
        db.pool({ connectionString: url, idleTimeoutMillis: 10_000, ...options });
      const client = orm === undefined ? undefined : await clients[orm]!({ url, pool });
      const store = client ? new PostgresStore(client.options) : createSecondStore(url);
      const runs = await countRunsAfterSilentDrop(proxy, store, db.store());
      await client?.close?.();
      proxy.close();
      return runs;
    }

    it('runs ten calls once each if the connections drop silently', async () => {
      mock.method(console, 'log', () => undefined); // Knex logs each lost connection.
      const [runs, ...controls] = await Promise.all([undefined, ...ORMS].map(countRuns));

      expect(runs).to.equal(10);
      expect(controls, "control: the ORM's store").to.deep.equal([20, 20, 20]);
    });

    for (const orm of ORMS) {
      it(`shares records with the store of ${orm}, as it must during the deploy`, async () => {
        const client = await clients[orm]!(db);
        const [first, second] = [new PostgresStore(client.options), createSecondStore()];

        for (const store of [first, second]) await charge(store, { key: () => 'old' });
        for (const store of [second, first]) await charge(store, { key: () => 'new' });
        await client.close?.();

        expect(charges).to.equal(2);
      });
    }

    it("keeps the ORM's store for a transactional method", async () => {
      const client = await clients['MikroORM']!(db);
      async function countOrders(id: string, store: PostgresStore): Promise<unknown> {
        const place = createPlace(store, {}, () => client.insert(undefined, id));
        await failAndRetry((afterInsert) => place(id, { afterInsert }));
        return (await db.count(id))!['orders'];
      }

      const orders = await countOrders('o-1', new PostgresStore(client.options));
      const control = await countOrders('o-2', createSecondStore()).finally(() => client.close?.());

      expect({ orders, control }).to.deep.equal({ orders: 1, control: 2 });
    });

    for (const orm of ['MikroORM', 'typeorm-transactional', 'nestjs-cls and TypeORM']) {
      it(`keeps the store of ${orm} for a method without \`transaction\` that runs inside one`, async () => {
        const client = await clients[orm]!(db);
        /** The first transaction rolls back after the call. Returns the retry's result or error. */
        async function rollBackAndRetry(store: PostgresStore): Promise<unknown> {
          const insert = (id: string) => client.insert(undefined, id).then(() => 'placed');
          const place = makeIdempotent(insert, { namespace: '', key: (id) => id, store });
          await expectRejection(client.transact(() => place('o-1').then(decline)));
          return client.transact(() => place('o-1')).catch(String);
        }

        const answer = await rollBackAndRetry(new PostgresStore(client.options));
        const control = await rollBackAndRetry(createSecondStore()).finally(() => client.close?.());

        expect(answer).to.match(/^TypeError: .*must set the `transaction` option/);
        expect(control, 'control: the second store').to.equal('placed');
        expect(await db.count('o-1')).to.deep.equal({ orders: 0, records: 1 });
      });
    }

    it("works beside the store of NestJS's module", async () => {
      const client = await clients['TypeORM']!(db);
      const store = new PostgresStore(client.options);
      class Checkout {
        @Idempotent({ key: (id) => id, transaction: true })
        async place(id: string, finish: Finish): Promise<void> {
          await client.insert(store.transaction(), id);
          await this.charge(id);
          await finish();
        }

        @Idempotent({ key: (id) => id, transaction: false, store: createSecondStore() })
        async charge(_id: string): Promise<void> {
          await sleep(200);
          charges++;
        }
      }
      // The module imports the root's copy of NestJS, and not this suite's.
      const { NestFactory } = load('../../../node_modules/@nestjs/core/index.js');
      const module = IdempotencyModule.forRoot({ store });
      const app = await NestFactory.createApplicationContext(module, {
        logger: false,
        abortOnError: false,
      });
      const checkout = new Checkout();

      await failAndRetry((finish) => checkout.place('o-1', finish));
      void checkout.charge('running at shutdown');
      await app.close();
      await client.close?.();

      expect(charges).to.equal(2);
      expect(await db.count('%')).to.deep.equal({ orders: 1, records: 3 });
    });
  });

  describe('never set query_timeout under an ORM', () => {
    type Connect = (settings: object) => Promise<{ client: any; close?: () => Promise<void> }>;

    const connectors: Readonly<Record<string, Connect>> = {
      pg: async (settings) => ({ client: db.pool(settings) }),
      Drizzle: async (settings) => ({
        client: load('drizzle-orm/node-postgres').drizzle(db.pool(settings)),
      }),
      async Knex(settings) {
        const connection = { connectionString: db.url, ...settings };
        const client = load('knex')({ client: 'pg', connection, pool: { min: 0, max: 1 } });
        return { client, close: () => client.destroy() };
      },
      async TypeORM(extra) {
        const client = new (load('typeorm').DataSource)({ type: 'postgres', url: db.url, extra });
        return { client: await client.initialize(), close: () => client.destroy() };
      },
    };

    /** A call fails after a slow query, and another succeeds. Counts the failed call's orders. */
    async function countFailedOrders(connect: Connect, settings: object): Promise<unknown> {
      const { client, close } = await connect({ max: 1, idleTimeoutMillis: 10_000, ...settings });
      const run = (tx: any, sql: string) => (tx.raw ?? tx.execute ?? tx.query).call(tx, sql);
      const place = createPlace(db.store({}, client), {}, async (tx, id) => {
        await run(tx, `insert into orders (id) values ('${id}')`);
        return 1;
      });
      const [failed, other] = [randomUUID(), randomUUID()];
      const afterInsert = (tx: unknown) => run(tx, 'select pg_sleep(2)').then(decline);

      await expectRejection(place(failed, { afterInsert }));
      await db.waitUntilEmpty("select from pg_stat_activity where wait_event = 'PgSleep'");
      await place(other);
      await close?.();
      return (await db.count(failed))!['orders'];
    }

    it("because only a plain pool discards the failed call's transaction", async () => {
      const count = (settings: object) =>
        Promise.all(Object.values(connectors).map((each) => countFailedOrders(each, settings)));

      expect(await count({})).to.deep.equal([0, 0, 0, 0]);
      expect(await count({ query_timeout: 400 })).to.deep.equal([0, 1, 1, 1]);
    });
  });

  describe('never set query_timeout on a pool that your own BEGIN uses', () => {
    const TIMEOUT = { query_timeout: 500 };

    /** The method inserts an order, and then waits for a lock. The caller retries a failure. */
    async function countOrders(pool: PgPool, store: PostgresStore): Promise<unknown> {
      const holder = await db.pool().connect();
      await holder.query('select pg_advisory_lock(1)');
      let unlocking: Promise<void> | undefined;
      const unlock = () =>
        (unlocking ??= holder.query('select pg_advisory_unlock(1)').then(() => holder.release()));
      const insert = (id: string) =>
        withPgTransaction(pool, async (tx) => {
          await insertWithSql(tx, id);
          await tx.query('select pg_advisory_xact_lock(1)');
        }).finally(unlock);
      const place = makeIdempotent(insert, { namespace: '', key: (id) => id, store });

      const first = place('o-1').catch(() => undefined);
      // By then, the query and its ROLLBACK have both timed out, if they can.
      await Promise.race([first, sleep(4 * TIMEOUT.query_timeout).then(unlock)]);
      await first;
      await place('o-1');
      return (await db.count('o-1'))!['orders'];
    }

    it('saves one order if only a second store has the timeout', async () => {
      expect(await countOrders(db.pool(), db.store({}, db.pool(TIMEOUT)))).to.equal(1);
    });

    it("control: the retry also commits the failed call's order", async () => {
      // A random sweep could otherwise open a second connection, which the retry would get.
      const pool = db.pool({ ...TIMEOUT, max: 1 });

      expect(await countOrders(pool, db.store({}, pool))).to.equal(2);
    });
  });
});
