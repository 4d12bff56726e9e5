import { secondsToMs } from '../../core/clock.js';
import { IdempotencyCommitError } from '../../core/errors.js';
import type { TransactionRequest } from '../../core/store/transactions.js';
import type { TransactionScope } from './adapters/adapter.js';
import { createTransactionEndedError } from './adapters/guards.js';
import { toCommitError, toStoreError } from './failures.js';
import type { StoreConfig } from './options.js';
import { withStoreTimeout } from './queries.js';
import { isRejectedByServer } from './sql-state.js';
import type { TransactionSlots } from './transaction-slots.js';

/**
 * A client returns one promise for BEGIN, the work and COMMIT. This class separates the phases,
 * because the store's timeout and error conversion must not apply to the user's method.
 */
export class OwnTransaction<T> {
  private readonly scope: TransactionScope;
  /** The promise of `work`, once the transaction has begun. */
  private result: Promise<T> | undefined;
  /** Settles after COMMIT or ROLLBACK. */
  private ended: Promise<void> = Promise.resolve();

  constructor(
    private readonly config: StoreConfig,
    private readonly slots: TransactionSlots,
    private readonly request: TransactionRequest,
    private readonly work: (tx: object) => Promise<T>,
  ) {
    const timeoutMs = request.timeout === undefined ? undefined : secondsToMs(request.timeout);
    this.scope = { state: 'open', connectTimeoutMs: config.timeoutMs, timeoutMs };
  }

  async run(): Promise<T> {
    const { details, getLimits } = this.request;
    await this.slots.acquire(this.config, this.request);
    await withStoreTimeout(this.begin(), this.config, getLimits()).catch((error: unknown) => {
      if (this.result !== undefined) return;
      this.scope.state = 'rolling-back';
      if (error instanceof TypeError) throw error;
      throw toStoreError(error, { operation: 'claim', id: details.id }, this.config.adapter);
    });
    if (this.result !== undefined) return this.finish(this.result);
    throw new TypeError(
      'The client did not open a transaction. If you mock the database client, make its ' +
        'transaction method call the callback that it receives, as in ' +
        `\`$transaction: (work) => work(prisma)\` (${details.method})`,
    );
  }

  private begin(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.ended = this.transact(resolve);
      this.ended.then(resolve, reject);
    });
  }

  /** `work` must start inside the client's callback, where a manager sets the async context. */
  private async transact(onBegin: () => void): Promise<void> {
    const { config, scope } = this;
    let removeGuard = undefined as (() => void) | undefined;
    try {
      await config.adapter.transact(async (tx) => {
        // The connection arrived after the timeout, or the client is retrying the callback.
        if (scope.state !== 'open') throw createTransactionEndedError();
        removeGuard = config.adapter.guard?.(tx, scope);
        this.result = this.runWork(tx);
        onBegin();
        await this.result;
      }, scope);
    } finally {
      // Not in `run`, because the connection stays busy after a timeout.
      this.slots.release({ hasBegun: this.result !== undefined });
      removeGuard?.();
    }
  }

  private async runWork(tx: object): Promise<T> {
    try {
      const value = await this.work(tx);
      this.assertNoOpenSavepoint(tx);
      this.scope.state = 'committing';
      return value;
    } catch (error) {
      this.scope.state = 'rolling-back';
      throw error;
    }
  }

  private assertNoOpenSavepoint(tx: object): void {
    if (this.config.adapter.hasOpenSavepoint?.(tx) !== true) return;
    throw new IdempotencyCommitError('a nested transaction is still open', {
      ...this.request.details,
      outcome: 'cancelled',
      hint: 'Await the nested transaction before the method returns',
    });
  }

  private async finish(result: Promise<T>): Promise<T> {
    const { details, getLimits } = this.request;
    const [{ status }] = await Promise.allSettled([result]);
    try {
      await withStoreTimeout(this.ended, this.config, getLimits());
    } catch (error) {
      // A failed rollback must not replace the error that caused it.
      if (status === 'rejected') return result;
      throw toCommitError(error, isRejectedByServer(error) ? 'cancelled' : 'unknown', details);
    }
    return result;
  }
}
