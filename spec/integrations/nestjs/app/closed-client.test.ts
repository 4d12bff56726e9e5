import { randomUUID } from 'node:crypto';
import { Controller, Post } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { Idempotent, observeIdempotency, type IdempotencyStore } from 'mayfly-idempotency';
import { IdempotencyModule } from 'mayfly-idempotency/nestjs';
import { idempotencyTableSql, PostgresStore } from 'mayfly-idempotency/postgres';
import { DataSource } from 'typeorm';
import { deferred } from './support.js';

const table = 'closed_client';

describe('a server that closes its database client in onModuleDestroy', () => {
  let dataSource: DataSource;
  let events: string[];
  let stopObserving: () => void;

  beforeEach(async () => {
    dataSource = new DataSource({ type: 'postgres', url: process.env.DATABASE_URL });
    await dataSource.initialize();
    await dataSource.query(idempotencyTableSql(table));
    events = [];
    stopObserving = observeIdempotency(({ type }) => void events.push(type));
  });

  afterEach(async () => {
    stopObserving();
    if (dataSource.isInitialized) await dataSource.destroy();
  });

  /** Closes the client during a late request, and resolves when that request has its response. */
  async function shutDown(store: IdempotencyStore, closeClient: () => Promise<void>) {
    const [started, closed, answered] = [deferred(), deferred(), deferred()];
    let receipt: string | undefined;

    @Controller()
    class Payments {
      @Post()
      @Idempotent({ namespace: randomUUID(), key: () => 'o-1' })
      async pay(): Promise<string> {
        started.resolve();
        await closed.promise;
        return 'receipt';
      }

      async onModuleDestroy(): Promise<void> {
        void fetch(url, { method: 'POST' })
          .then(async (response) => (receipt = await response.text()))
          .finally(() => answered.resolve());
        await started.promise;
        await closeClient();
        closed.resolve();
        await answered.promise;
      }
    }

    const imports = [IdempotencyModule.forRoot({ store })];
    const module = await Test.createTestingModule({ imports, controllers: [Payments] }).compile();
    const app = module.createNestApplication();
    await app.listen(0, '127.0.0.1');
    const url = await app.getUrl();
    const stopped = app.close();
    await answered.promise;
    return { receipt, stopped };
  }

  it('answers and stops without retrying on a pg pool', async () => {
    const { Pool } = (dataSource.driver as any).postgres;
    const client = new Pool({ connectionString: process.env.DATABASE_URL });

    const { receipt, stopped } = await shutDown(new PostgresStore({ client, table }), () =>
      client.end(),
    );
    await stopped;

    expect(receipt).toBe('receipt');
    expect(events).toEqual(['claimed', 'store-error', 'completion-failed', 'completion-abandoned']);
  });

  it('answers at once, and stores the result later if the client is reopened', async () => {
    const store = new PostgresStore({ client: dataSource, table });

    const { receipt, stopped } = await shutDown(store, () => dataSource.destroy());
    const eventsUntilAnswer = events.slice(0, 3);
    await dataSource.initialize();
    await stopped;

    expect(receipt).toBe('receipt');
    expect(eventsUntilAnswer).toEqual(['claimed', 'store-error', 'completion-failed']);
    expect(events.at(-1)).toBe('completed');
  });
});
