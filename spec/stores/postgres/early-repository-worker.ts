/* eslint-disable @typescript-eslint/no-unsafe-call -- The packages are loaded without their types. */
/*
 * Fails an order and retries it, through a TypeORM repository. This needs its own process, because
 * `initializeTransactionalContext` cannot be undone.
 */
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { connectTypeOrm } from './clients.js';
import { createPlace, failAndRetry } from './orders.js';
import { load } from './test-database.js';

async function placeOrder(url: string, created: string): Promise<void> {
  const library = load('typeorm-transactional');
  const dataSource = (await connectTypeOrm({ url })).options.client;
  if (created === 'after') library.initializeTransactionalContext();
  const repository = dataSource.getRepository('orders');
  if (created === 'before') library.initializeTransactionalContext();
  const client = library.addTransactionalDataSource(dataSource);
  const store = new PostgresStore({ client, runInTransaction: library.runInTransaction });
  const place = createPlace(
    store,
    {},
    async (_tx, id) => (await repository.insert({ id })).raw[0].n,
  );

  await failAndRetry((afterInsert) => place(created, { afterInsert }));
  await dataSource.destroy();
}

void placeOrder(process.argv[2]!, process.argv[3]!);
