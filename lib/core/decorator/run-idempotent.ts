import type { Outcome } from '../engine/outcome.js';
import { protect } from '../engine/protect.js';
import { Method } from '../method/method.js';
import type {
  CallOptions,
  KeyFunction,
  KeyValue,
  NamedFunction,
  StoreOrTable,
} from '../options.js';
import type { IdempotencyStore } from '../store/idempotency-store.js';
import { assertFunction } from '../validation.js';
import { isObject, safeGet } from '../values.js';

/** Options for {@link runIdempotent}. Callbacks receive the payload as their only argument. */
export type RunOptions<P, R> = NamedFunction &
  Omit<CallOptions<undefined, [payload: P], R>, 'key'> &
  StoreOrTable<IdempotencyStore | (() => IdempotencyStore)> & {
    /**
     * The idempotency key, or a function that selects it from the payload. `undefined` is a missing
     * key, and throws `IdempotencyKeyError`.
     *
     * @default the SHA-256 of the payload
     */
    readonly key?: KeyValue | KeyFunction<undefined, [payload: P]>;
  };

/**
 * Runs `fn` unless its key has a stored result. Unlike {@link Idempotent}, it returns a status
 * instead of throwing if a duplicate is in progress. A crash can still repeat a side effect.
 *
 * `namespace` is required. Give each operation its own, because two operations that share a
 * namespace can get each other's results, and `runIdempotent` does not detect this.
 *
 * `key` can be a value or a function. Only if you omit it is the payload hashed instead.
 *
 * @returns `executed` with a new result, `replayed` with a stored result, or `in-progress`.
 * @throws The error that `fn` throws, or an `IdempotencyError`.
 * @throws TypeError or RangeError if the options are invalid.
 * @example
 * ```ts
 * const outcome = await runIdempotent(order, () => payments.charge(order), {
 *   namespace: 'charge',
 *   key: order.id,
 * });
 * if (outcome.status === 'in-progress') return retryAfter(outcome.retryAfterMs);
 * return outcome.result;
 * ```
 */
export async function runIdempotent<P, R>(
  payload: P,
  fn: (payload: P) => R | PromiseLike<R>,
  options: RunOptions<P, R>,
): Promise<Outcome<R>> {
  assertFunction(fn, 'fn', 'runIdempotent');
  const where = (label: string): string => `runIdempotent(${label})`;
  const method = new Method({ name: '', where, options: withKeyFunction(options) });
  const outcome = await protect(method, undefined, [payload], ([given]) => fn(given as P));
  if (outcome.status !== 'in-progress') return outcome as Outcome<R>;
  const { status, until, retryAfterMs } = outcome;
  return { status, until, retryAfterMs };
}

function withKeyFunction(options: object): object {
  const key = safeGet(options, 'key');
  // `key: undefined` is a missing key, not a request for the default key.
  const isLiteral = isObject(options) && 'key' in options && typeof key !== 'function';
  return isLiteral ? { ...options, key: () => key } : options;
}
