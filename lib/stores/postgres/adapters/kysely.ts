import { safeGet } from '../../../core/values.js';
import { implementsMethods, type Adapter, type TransactionScope } from './adapter.js';
import { createTransactionEndedError } from './guards.js';

interface Kysely {
  executeQuery(query: object): Promise<unknown>;
  withPlugin(plugin: object): Kysely;
  withoutPlugins(): Kysely;
  transaction(): { execute(work: (tx: Kysely) => Promise<void>): Promise<unknown> };
}

export function createKyselyAdapter(client: Kysely): Adapter<Kysely> {
  return {
    query(db, sql, parameters) {
      const query = { kind: 'RawNode', sqlFragments: [sql], parameters: [] };
      const compiled = { sql, parameters, query, queryId: { queryId: 'idempotency' } };
      // Plugins may parse the stored JSON and rename its properties.
      return db.withoutPlugins().executeQuery(compiled);
    },
    transact: (work, scope) =>
      client.transaction().execute((tx) => work(tx.withPlugin(createGuardPlugin(scope)))),
    isTransaction: (value) =>
      implementsMethods(value, 'executeQuery') && safeGet(value, 'isTransaction') === true,
    neverReopens: true,
  };
}

function createGuardPlugin(scope: TransactionScope): object {
  return {
    transformQuery({ node }: { node: unknown }) {
      if (scope.state !== 'open') throw createTransactionEndedError();
      return node;
    },
    transformResult: ({ result }: { result: unknown }) => Promise.resolve(result),
  };
}
