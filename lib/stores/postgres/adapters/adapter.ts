import { safeGet } from '../../../core/values.js';

/** Connects the store to one client library. `Db` is the client or one of its transactions. */
export interface Adapter<Db extends object = object> {
  /** Runs a statement with `$1`-style parameters and returns the client's raw response. */
  query(db: Db, sql: string, values: readonly unknown[]): PromiseLike<unknown>;
  /** Opens a transaction that commits if `work` resolves and rolls back if it rejects. */
  transact(work: (tx: object) => Promise<void>, scope: TransactionScope): PromiseLike<unknown>;
  /** Only used to reject mistakes, never to choose a transaction. */
  isTransaction(value: unknown): boolean;
  /** Returns the same object for a transaction and all of its savepoints. Defaults to `tx`. */
  identify?(tx: Db): object;
  /** Patches `tx` to reject queries after the method has ended. Returns a cleanup function. */
  guard?(tx: Db, scope: TransactionScope): (() => void) | undefined;
  /** If so, the client's commit would only release the savepoint. */
  hasOpenSavepoint?(tx: Db): boolean;
  /** Builds the client's own transaction options, for a manager to pass on. */
  buildOptions?(scope: TransactionScope): object;
  /** Writes the entity changes that an ORM such as MikroORM is holding in memory. */
  flush?(tx: Db): Promise<void>;
  /** The ORM's `schema` option. */
  readonly schema?: string | undefined;
  /** Identifies the connection pool, which several clients can share. Defaults to the client. */
  readonly pool?: object | undefined;
  /** The pool's configured size, if the client makes it public. Not validated. */
  readonly poolSize?: unknown;
  /** Whether closing is final. TypeORM, for one, reports an ended pg pool but can open another. */
  readonly neverReopens?: true;
  readonly manager?: TransactionManager | undefined;
}

/** A library that tracks the current transaction in the async context. */
export interface TransactionManager {
  getTransaction(): object | undefined;
  /** Runs a statement on another connection, outside the calling code's transaction. */
  queryOutside(sql: string, values: readonly unknown[]): PromiseLike<unknown>;
}

/** The state and limits of a transaction that the store opens. */
export interface TransactionScope {
  /** Leaves `'open'` before COMMIT or ROLLBACK is sent. A later query would commit on its own. */
  state: 'open' | 'committing' | 'rolling-back';
  readonly connectTimeoutMs: number;
  /** The method's `transaction.timeout`. */
  readonly timeoutMs: number | undefined;
}

/** Unlike `hasMethods`, accepts a function, which is what a Knex instance is. */
export function implementsMethods(value: unknown, ...names: readonly string[]): boolean {
  return names.every((name) => typeof safeGet(value, name) === 'function');
}
