/* eslint-disable @typescript-eslint/no-explicit-any, @typescript-eslint/no-unsafe-call --
   The client packages are loaded without their types. */
import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import {
  drainIdempotency,
  IdempotencyStoreError,
  makeIdempotent,
  observeIdempotency,
} from '../../../lib/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { expectWarning } from '../../support/capture-warnings.js';
import { deferred } from '../../support/deferred.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { clients } from './clients.js';
import { load, TestDatabase } from './test-database.js';

type Action = (client: any) => Promise<unknown>;

const closeForGood: Readonly<Record<string, Action>> = {
  pg: (pool) => pool.end(),
  Drizzle: (drizzle) => drizzle.$client.end(),
  'Drizzle on postgres.js': (drizzle) => drizzle.$client.end(),
  Kysely: (kysely) => kysely.destroy(),
};

const reopen: Readonly<Record<string, Action>> = {
  Knex: async (knex) => knex.initialize(),
  TypeORM: (dataSource) => dataSource.initialize(),
  MikroORM: (em) => em.getConnection().connect(),
};

describe('A closed PostgreSQL client', () => {
  const db = new TestDatabase();
  let stopObserving: (() => void) | undefined;
  afterEach(() => stopObserving?.());

  async function connect(name: string) {
    // The suite's own pools would be closed a second time.
    const pool = () => new (load('pg').Pool)({ connectionString: db.url });
    const fixture = await clients[name]!({ url: db.url, pool });
    const { client } = fixture.options;
    const store = new PostgresStore(fixture.options);
    const id = randomUUID();
    const options = { namespace: '', key: () => id, store, transaction: false } as const;
    return {
      client,
      close: () => closeForGood[name]?.(client) ?? fixture.close!(),
      pay: (work: () => Promise<unknown>) =>
        makeIdempotent(work, { ...options, onStoreUnavailable: 'run' })(),
    };
  }

  /** Resolves when the next store request has failed. */
  function waitForStoreError(): Promise<void> {
    const failed = deferred();
    stopObserving = observeIdempotency(({ type }) => {
      if (type === 'store-error') failed.resolve();
    });
    return failed.promise;
  }

  const custom = ['postgres.js as a custom client', 'Sequelize as a custom client'];
  for (const name of [...Object.keys({ ...closeForGood, ...reopen }), ...custom]) {
    it(`says what to do, and is not an outage, with ${name}`, async () => {
      const { close, pay } = await connect(name);
      await pay(async () => 'receipt');
      await close();

      const retry = pay(async () => 'second receipt');

      const { message, retryable } = await expectRejection(retry, IdempotencyStoreError);
      expect(retryable, 'another process can run the call').to.equal(true);
      expect(message).to.include('the client is closed').and.include('drainIdempotency()');
    });
  }

  for (const name of Object.keys(closeForGood)) {
    it(`delays neither the caller nor the shutdown with ${name}`, async () => {
      const { close, pay } = await connect(name);
      let failures = 0;
      stopObserving = observeIdempotency(({ type }) => {
        if (type === 'store-error') failures++;
      });

      const result = await expectWarning('MAYFLY_COMPLETION_FAILED', () =>
        pay(() => close().then(() => 'receipt')),
      );

      expect({ result, failures }).to.deep.equal({ result: 'receipt', failures: 1 });
      expect(await drainIdempotency({ timeout: 0 })).to.equal(0);
    });
  }

  for (const [name, open] of Object.entries(reopen)) {
    it(`stores the result once it is reopened, with ${name}`, async () => {
      const { client, close, pay } = await connect(name);
      const reopened = waitForStoreError().then(() => open(client));

      await Promise.all([pay(() => close().then(() => 'receipt')), reopened]);

      expect(await pay(async () => 'second receipt').finally(close)).to.equal('receipt');
    });
  }

  it('stores the result if TypeORM is reopened after its pool was still ending', async () => {
    const { client, close, pay } = await connect('TypeORM');
    const busyConnection = await client.driver.master.connect();
    let closed: Promise<unknown>;
    const reopened = waitForStoreError().then(async () => {
      busyConnection.release();
      await closed;
      await client.initialize();
    });

    const paid = pay(async () => {
      closed = close();
      return 'receipt';
    });
    await Promise.all([paid, reopened]);

    expect(await pay(async () => 'second receipt').finally(close)).to.equal('receipt');
  });

  it('reconnects by itself with Prisma', async () => {
    const { close, pay } = await connect('Prisma');

    await pay(() => close().then(() => 'receipt'));

    expect(await pay(async () => 'second receipt').finally(close)).to.equal('receipt');
  });
});
