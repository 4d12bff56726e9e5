import { withTimeout } from '../../core/clock.js';
import { isIdempotencyError } from '../../core/errors.js';
import { realTime } from '../../core/real-time.js';
import type { OperationLimits } from '../../core/store/idempotency-store.js';
import type { FailureContext } from '../../core/store/request-failure.js';
import { safeGet } from '../../core/values.js';
import { toStoreError } from './failures.js';
import type { StoreConfig } from './options.js';
import { isSerializationFailure } from './sql-state.js';

/** Resolves to the statement's `record` column, or to `undefined` if there is none. */
export type Query = (sql: string, values: readonly unknown[]) => Promise<string | undefined>;

const MAX_SERIALIZATION_RETRIES = 5;
const MAX_BACKOFF_MS = 10;

/** Spreads out conflicting statements. Uses real time, so that a manual clock cannot hang it. */
export function backOff(): Promise<void> {
  return realTime.sleep(Math.random() * MAX_BACKOFF_MS);
}

export function createAutocommitQuery({ adapter, client }: StoreConfig): Query {
  return async (sql, values) => {
    for (let retries = 0; ; retries++) {
      try {
        const { manager } = adapter;
        const response = manager?.queryOutside(sql, values) ?? adapter.query(client, sql, values);
        return readRecordColumn(await response);
      } catch (error) {
        if (!isSerializationFailure(error) || retries === MAX_SERIALIZATION_RETRIES) throw error;
        await backOff();
      }
    }
  };
}

/** Never retries, because an error aborts the whole transaction. */
export function createTransactionQuery({ adapter }: StoreConfig, tx: object): Query {
  return async (sql, values) => readRecordColumn(await adapter.query(tx, sql, values));
}

function readRecordColumn(response: unknown): string | undefined {
  const first = safeGet(safeGet(response, 'rows') ?? response, 0);
  // For UPDATE and DELETE, TypeORM returns `[rows, count]`.
  const record = safeGet(Array.isArray(first) ? first[0] : first, 'record');
  return typeof record === 'string' ? record : undefined;
}

export function withStoreTimeout<T>(
  work: Promise<T>,
  { timeoutMs, clock }: StoreConfig,
  limits: OperationLimits | undefined,
): Promise<T> {
  return withTimeout(work, Math.min(timeoutMs, limits?.timeoutMs ?? Infinity), clock);
}

/** Like {@link withStoreTimeout}, but converts failures to `IdempotencyStoreError`. */
export async function awaitOperation<T>(
  work: Promise<T>,
  config: StoreConfig,
  limits: OperationLimits | undefined,
  context: FailureContext,
): Promise<T> {
  try {
    return await withStoreTimeout(work, config, limits);
  } catch (error) {
    throw isIdempotencyError(error) ? error : toStoreError(error, context, config.adapter);
  }
}
