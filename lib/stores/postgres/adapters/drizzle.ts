import { safeGet } from '../../../core/values.js';
import { implementsMethods, type Adapter, type TransactionScope } from './adapter.js';
import { createTransactionEndedError, interceptMethods, isFinalStatement } from './guards.js';

interface Drizzle {
  /** A pool from pg or postgres.js. */
  readonly $client?: { readonly options?: { readonly max?: unknown } };
  execute(query: object): PromiseLike<unknown>;
  transaction(work: (tx: object) => Promise<void>): PromiseLike<unknown>;
  /** Internal to Drizzle. */
  readonly session?: { client?: Connection };
}

interface Connection {
  savepoint?(work: (nested: Connection) => unknown): unknown;
  on?(event: 'error', listener: () => void): unknown;
  off?(event: 'error', listener: () => void): unknown;
}

/** The transaction of each guarded connection. */
const scopes = new WeakMap<object, TransactionScope>();

export function createDrizzleAdapter(client: Drizzle): Adapter<Drizzle> {
  return {
    async query(db, sql, params) {
      try {
        return await db.execute({ getSQL: () => ({ toQuery: () => ({ sql, params }) }) });
      } catch (error) {
        // Drizzle's own message lists the parameters, which include keys and results.
        throw safeGet(error, 'cause') ?? error;
      }
    },
    transact: (work) => client.transaction(work),
    isTransaction: (value) => implementsMethods(value, 'execute', 'rollback'),
    identify: (tx) => scopes.get(tx.session?.client ?? tx) ?? tx,
    // Without a pool, every transaction uses the client's own session, which must keep working.
    guard: (tx, scope) => (tx.session === client.session ? undefined : guardSession(tx, scope)),
    pool: client.$client,
    poolSize: client.$client?.options?.max,
    neverReopens: true,
  };
}

/** Wrapping `tx` would not be enough, because query builders use the session directly. */
function guardSession({ session }: Drizzle, scope: TransactionScope): (() => void) | undefined {
  if (session?.client === undefined) return undefined;
  const connection = session.client;
  session.client = guardConnection(connection, scope);
  // Without a listener, a lost connection crashes the process. The next statement reports it.
  const onError = (): void => undefined;
  connection.on?.('error', onError);
  return () => connection.off?.('error', onError);
}

function guardConnection(connection: Connection, scope: TransactionScope): Connection {
  // pg and PGlite use `query`. postgres.js uses `unsafe`, and creates an object for each savepoint.
  const methods = ['query', 'unsafe', 'savepoint'];
  const guarded = interceptMethods(connection, methods, (proceed, [first], name) => {
    if (scope.state !== 'open' && !isFinalStatement(first)) throw createTransactionEndedError();
    if (name !== 'savepoint') return proceed();
    const work = first as (nested: Connection) => unknown;
    return connection.savepoint?.((nested) => work(guardConnection(nested, scope)));
  });
  scopes.set(guarded, scope);
  return guarded;
}
