import { AsyncLocalStorage } from 'node:async_hooks';
import { processState } from '../core/configuration/process-state.js';
import { validateOverrides } from '../core/configuration/validate-options.js';
import type { DefaultOptions } from '../core/options.js';
import { assertFunction } from '../core/validation.js';

type Overrides = DefaultOptions & { readonly namespace?: never };

/**
 * Overrides the options of every idempotent method in the process until you restore them. Use it
 * in `beforeEach` to swap the store.
 *
 * Unlike `configureIdempotency`, this also overrides a `store` or `table` that is set on a method
 * or class. If tests run concurrently in one process, use `withIdempotencyOverrides` instead.
 *
 * @returns A function that removes these overrides. Calling it again has no effect.
 * @throws TypeError or RangeError if an option is invalid, or if `namespace` is set.
 * @example
 * ```ts
 * let restore: () => void;
 * beforeEach(() => {
 *   restore = overrideIdempotency({ store: new MemoryStore() });
 * });
 * afterEach(() => restore());
 * ```
 */
export function overrideIdempotency(overrides: Overrides): () => void {
  validateOverrides(overrides, 'overrideIdempotency');
  const layer = { ...overrides };
  processState.testOverrides = [layer, ...processState.testOverrides];
  return () => {
    processState.testOverrides = processState.testOverrides.filter((each) => each !== layer);
  };
}

/**
 * Overrides options for every idempotent call inside `fn`, including asynchronous calls. It does
 * not make `fn` idempotent. The overrides take priority over method, class, and process options, so
 * a test can swap the store of any method. Nested overrides are merged, and the innermost wins.
 *
 * @returns The return value of `fn`.
 * @throws TypeError or RangeError if an option is invalid, or if `namespace` is set.
 * @example
 * ```ts
 * await withIdempotencyOverrides({ store: new MemoryStore() }, () => orders.place(order));
 * ```
 */
export function withIdempotencyOverrides<T>(overrides: Overrides, fn: () => T): T {
  validateOverrides(overrides, 'withIdempotencyOverrides');
  assertFunction(fn, 'fn', 'withIdempotencyOverrides');
  const storage = (processState.overrides ??= new AsyncLocalStorage());
  return storage.run([{ ...overrides }, ...(storage.getStore() ?? [])], fn);
}
