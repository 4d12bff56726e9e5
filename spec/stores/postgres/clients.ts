/* eslint-disable @typescript-eslint/no-explicit-any, @typescript-eslint/no-unsafe-call --
   The client packages are loaded without their types. */
import type { PostgresStoreOptions } from '../../../lib/stores/postgres/index.js';
import { insertWithSql } from './orders.js';
import { withPgTransaction } from './pg-transaction.js';
import { INSERT_ORDER, load, type TestDatabase } from './test-database.js';

type Work = (tx: any) => Promise<unknown>;
type Database = Pick<TestDatabase, 'url' | 'pool'>;

/** A connected client library, and how an application would use it. */
export interface ClientFixture {
  readonly options: PostgresStoreOptions<any>;
  /** Inserts an order with the library's query builder and returns its number. */
  insert(tx: any, id: string): Promise<number>;
  transact(work: Work): Promise<unknown>;
  /** Runs `work` in a savepoint. Absent if the library has no callback API for savepoints. */
  savepoint?(tx: any, work: Work): Promise<unknown>;
  /** The decorator of a transaction manager. */
  readonly Transactional?: (options?: object) => MethodDecorator;
  /** Inserts an order in each way that bypasses a transaction manager. */
  readonly bypasses?: readonly ((id: string) => Promise<unknown>)[];
  close?(): Promise<unknown>;
}

/** `max` is the size of the pool, which is 10 by default. */
type Connect = (db: Database, max?: number) => ClientFixture | Promise<ClientFixture>;

/** For libraries whose client and transactions both have `transaction(work)`. */
function withTransactionMethod(client: any) {
  return {
    options: { client },
    transact: (work: Work) => client.transaction(work),
    savepoint: (tx: any, work: Work) => tx.transaction(work),
  };
}

function connectPg(db: Database, max?: number, options = {}): ClientFixture {
  const client = db.pool({ max });
  return {
    options: { client, ...options },
    insert: insertWithSql,
    transact: (work) => withPgTransaction(client, work),
    async savepoint(tx, work) {
      await tx.query('savepoint step');
      await work(tx).catch(async (error: unknown) => {
        await tx.query('rollback to savepoint step');
        throw error;
      });
    },
  };
}

export async function insertWithDrizzle(tx: any, id: string): Promise<number> {
  const { pgTable, serial, text } = load('drizzle-orm/pg-core');
  const orders = pgTable('orders', { n: serial(), id: text() });
  return (await tx.insert(orders).values({ id }).returning())[0].n;
}

export function connectPrisma(
  db: Database,
  max?: number,
  { schema, ...options }: { schema?: string; transactionOptions?: object } = {},
): ClientFixture {
  // ts-node cannot resolve the re-export in `@prisma/client`.
  const { PrismaClient } = load('./node_modules/.prisma/client/index.js');
  const { PrismaPg } = load('@prisma/adapter-pg');
  const adapter = new PrismaPg({ connectionString: db.url, max }, { schema });
  const client = new PrismaClient({ adapter, ...options });
  return {
    options: { client },
    insert: async (tx, id) => (await tx.order.create({ data: { id } })).n,
    transact: (work) => client.$transaction(work),
    close: () => client.$disconnect(),
  };
}

export async function connectTypeOrm(
  { url }: Pick<Database, 'url'>,
  poolSize?: number,
): Promise<ClientFixture> {
  const { DataSource, EntitySchema } = load('typeorm');
  const columns = { n: { type: 'int', primary: true, generated: true }, id: { type: 'text' } };
  const entities = [new EntitySchema({ name: 'orders', columns })];
  const client = await new DataSource({ type: 'postgres', url, entities, poolSize }).initialize();
  return {
    ...withTransactionMethod(client),
    insert: async (tx, id) => (await tx.getRepository('orders').insert({ id })).raw[0].n,
    close: () => client.destroy(),
  };
}

async function connectNestjsCls(inner: ClientFixture, adapter: object): Promise<ClientFixture> {
  const { ClsPluginTransactional, Transactional, TransactionHost } = load(
    '@nestjs-cls/transactional',
  );
  const providers = [{ provide: 'client', useValue: inner.options.client }];
  const database = { module: class DatabaseModule {}, providers, exports: providers };
  const plugins = [new ClsPluginTransactional({ imports: [database], adapter })];
  const imports = [load('nestjs-cls').ClsModule.forRoot({ global: true, plugins })];
  const app = await load('@nestjs/core').NestFactory.createApplicationContext(
    { module: class AppModule {}, imports },
    { logger: false, abortOnError: false },
  );
  const host = app.get(TransactionHost);
  return {
    ...inner,
    options: { client: host },
    insert: (tx, id) => inner.insert(tx ?? host.tx, id),
    transact: (work) => host.withTransaction(() => work(host.tx)),
    Transactional,
    bypasses: [(id) => inner.insert(inner.options.client, id)],
    close: () => Promise.all([app.close(), inner.close?.()]),
  };
}

/** With these clients, `insert(undefined, id)` uses the transaction of the async context. */
export const managedClients: Readonly<Record<string, Connect>> = {
  async 'typeorm-transactional'(db, max) {
    const library = load('typeorm-transactional');
    const { runInTransaction, Transactional } = library;
    library.initializeTransactionalContext({ storageDriver: 'ASYNC_LOCAL_STORAGE' });
    const inner = await connectTypeOrm(db, max);
    const client = library.addTransactionalDataSource(inner.options.client);
    const injectedManager = client.manager;
    return {
      ...inner,
      options: { client, runInTransaction },
      insert: (tx, id) => inner.insert(tx ?? client, id),
      transact: (work) => runInTransaction(() => work(client.manager)),
      Transactional,
      bypasses: [
        (id) => injectedManager.insert('orders', { id }),
        (id) => client.transaction((tx: any) => tx.insert('orders', { id })),
      ],
      close() {
        library.deleteDataSourceByName('default');
        return client.destroy();
      },
    };
  },

  async 'nestjs-cls and TypeORM'(db, max) {
    const { TransactionalAdapterTypeOrm } = load('@nestjs-cls/transactional-adapter-typeorm');
    const adapter = new TransactionalAdapterTypeOrm({ dataSourceToken: 'client' });
    return connectNestjsCls(await connectTypeOrm(db, max), adapter);
  },

  'nestjs-cls and Prisma'(db, max) {
    const { TransactionalAdapterPrisma } = load('@nestjs-cls/transactional-adapter-prisma');
    const adapter = new TransactionalAdapterPrisma({ prismaInjectionToken: 'client' });
    return connectNestjsCls(connectPrisma(db, max), adapter);
  },

  async MikroORM(db, max = 10) {
    const { EntitySchema, MikroORM, Transactional } = load('@mikro-orm/postgresql');
    const properties = { n: { type: 'number', primary: true }, id: { type: 'string' } };
    const entities = [new EntitySchema({ name: 'Order', tableName: 'orders', properties })];
    const orm = await MikroORM.init({ entities, clientUrl: db.url, pool: { min: 0, max } });
    return {
      options: { client: orm.em },
      insert: (tx, id) => (tx ?? orm.em).insert('Order', { id }),
      transact: (work) => orm.em.transactional(work),
      savepoint: (tx, work) => tx.transactional(work),
      Transactional: () => Transactional({ context: orm.em }),
      bypasses: [
        (id) => orm.em.fork().insert('Order', { id }),
        (id) => orm.em.getKnex()('orders').insert({ id }),
        (id) => orm.em.getConnection().execute('insert into orders (id) values (?)', [id]),
      ],
      close: () => orm.close(),
    };
  },
};

export const clients: Readonly<Record<string, Connect>> = {
  pg: connectPg,
  'pg with prepared statements': (db, max) => connectPg(db, max, { preparedStatements: true }),
  Prisma: connectPrisma,
  TypeORM: connectTypeOrm,

  Drizzle: (db, max) => ({
    ...withTransactionMethod(load('drizzle-orm/node-postgres').drizzle(db.pool({ max }))),
    insert: insertWithDrizzle,
  }),

  'Drizzle on postgres.js'(db, max = 10) {
    const sql = load('postgres').default(db.url, { max });
    return {
      ...withTransactionMethod(load('drizzle-orm/postgres-js').drizzle(sql)),
      insert: insertWithDrizzle,
      close: () => sql.end(),
    };
  },

  Knex(db, max = 10) {
    const client = load('knex')({ client: 'pg', connection: db.url, pool: { min: 0, max } });
    return {
      ...withTransactionMethod(client),
      insert: async (tx, id) => (await tx('orders').insert({ id }).returning('n'))[0].n,
      close: () => client.destroy(),
    };
  },

  Kysely(db, max) {
    const { Kysely, ParseJSONResultsPlugin, PostgresDialect } = load('kysely');
    const pool = db.pool({ max });
    // The guide tells Kysely users to add this listener.
    pool.on('connect', (connection) => connection.on('error', () => undefined));
    const plugins = [new ParseJSONResultsPlugin()];
    const client = new Kysely({ dialect: new PostgresDialect({ pool }), plugins });
    return {
      options: { client },
      insert: async (tx, id) =>
        (await tx.insertInto('orders').values({ id }).returning('n').executeTakeFirst()).n,
      transact: (work) => client.transaction().execute(work),
    };
  },

  'postgres.js as a custom client'(db, max = 10) {
    const sql = load('postgres').default(db.url, { max });
    const wrap = (tx: any) => ({
      query: (text: string, values: unknown[]) => tx.unsafe(text, values),
    });
    const transaction = (work: Work) => sql.begin((tx: any) => work(wrap(tx)));
    return {
      options: { client: { ...wrap(sql), transaction } },
      insert: async (tx, id) => (await tx.query(INSERT_ORDER, [id]))[0].n,
      transact: transaction,
      close: () => sql.end(),
    };
  },

  'Sequelize as a custom client'(db, max = 10) {
    const { Sequelize } = load('sequelize');
    const sequelize = new Sequelize(db.url, { logging: false, pool: { max } });
    const wrap = (transaction: unknown) => ({
      query: (sql: string, bind: unknown[]) =>
        sequelize.query(sql, { bind, transaction, type: 'SELECT' }),
    });
    const transaction = (work: Work) => sequelize.transaction((tx: unknown) => work(wrap(tx)));
    return {
      options: { client: { ...wrap(null), transaction } },
      insert: async (tx, id) => (await tx.query(INSERT_ORDER, [id]))[0].n,
      transact: transaction,
      close: () => sequelize.close(),
    };
  },

  ...managedClients,
};
