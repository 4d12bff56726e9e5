/**
 * Test helpers: swap the store, check that a method is safe to retry, control time, and verify a
 * custom store. They work with any test runner.
 *
 * @module mayfly-idempotency/testing
 */
export { manualClock, type ManualClock } from './manual-clock.js';
export { overrideIdempotency, withIdempotencyOverrides } from './override.js';
export { checkRetries } from './retries/check-retries.js';
export type { RetryFixture, WrapEffect } from './retries/types.js';
export { describeStoreContract } from './store-contract.js';
export type {
  ContractRunner,
  EffectsHarness,
  StoreHarness,
  StoreUnderTest,
} from './store-harness.js';
