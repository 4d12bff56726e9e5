import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { setImmediate } from 'node:timers/promises';
import { DynamoDBStore } from '../../../lib/stores/dynamodb/index.js';
import {
  isIdempotencyError,
  IdempotencyStoreError,
  runIdempotent,
  type SharedOptions,
} from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { ModelProcess } from '../support/model-process.js';
import { FaultyNetwork } from './faulty-network.js';

/** The time after which any claim has expired: the lease, the clock skew, and 1 ms. */
export const LEASE_AND_SKEW_MS = 61_001;

/** More event loop turns than the SDK and the engine need between two requests. */
const IDLE_TURNS = 3;

/**
 * One key, a simulated clock, and a faulty network. Outcomes are strings: `executed 1` is the
 * result of the method's first run, and `replayed 1` is a replay of that result.
 */
export class NetworkFixture {
  readonly network: FaultyNetwork;
  readonly world = { nowMs: Date.UTC(2030, 0, 1) };
  readonly process = new ModelProcess('a process', this.world);
  /** The outcomes of the calls so far. */
  readonly outcomes: string[] = [];
  private readonly client: DynamoDBClient;
  private readonly store: DynamoDBStore;
  private runs = 0;

  constructor(
    private readonly key: string,
    table: string,
    healthyClient: DynamoDBClient,
    returnsItems: boolean,
  ) {
    const { requestHandler, endpoint, region, credentials } = healthyClient.config;
    const network = new FaultyNetwork(requestHandler, returnsItems);
    const client = new DynamoDBClient({
      ...{ endpoint: endpoint!, region, credentials, maxAttempts: 3 },
      requestHandler: network as never,
    });
    this.network = network;
    this.client = client;
    this.store = new DynamoDBStore({
      table,
      client: { send: (command, options) => network.track(client.send(command, options)) },
      clock: this.process.clock,
    });
  }

  /** Keeps the SDK's retry strategy, but removes its real-time backoff. */
  async open(): Promise<this> {
    const backOff = { setDelayBase: () => undefined, computeNextBackoffDelay: () => 0 };
    const strategy = await this.client.config.retryStrategy();
    Object.assign(strategy, { retryBackoffStrategy: backOff });
    return this;
  }

  close(): void {
    this.client.destroy();
  }

  /** Calls the method and describes the outcome. */
  async call(
    options: Omit<SharedOptions, 'namespace'> = {},
    body?: (run: number) => unknown,
  ): Promise<string> {
    const run = async (): Promise<number> => {
      const number = ++this.runs;
      await body?.(number);
      return number;
    };
    const { store, key } = this;
    const { clock } = this.process;
    try {
      const outcome = await withIdempotencyOverrides({ clock, lease: 60, ...options }, () =>
        runIdempotent(undefined, run, { key, namespace: '', store }),
      );
      const { status } = outcome;
      return status === 'in-progress' ? status : `${status} ${String(outcome.result)}`;
    } catch (error) {
      return describeError(error);
    }
  }

  /** Resolves after `ms` of simulated time. */
  after(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.process.clock.setTimer(resolve, ms);
    });
  }

  /** Advances the clock, but never while a response is on its way. */
  async pass(ms: number): Promise<void> {
    const endMs = this.world.nowMs + ms;
    await this.waitUntilIdle();
    while (this.process.nextDueMs <= endMs) await this.fireNext();
    this.world.nowMs = endMs;
  }

  /** Advances the clock until the promise settles. */
  async settled<T>(promise: Promise<T>): Promise<T> {
    let isPending = true;
    void promise.finally(() => (isPending = false));
    await this.waitUntilIdle();
    // eslint-disable-next-line @typescript-eslint/no-unnecessary-condition -- set by `finally`
    while (isPending) {
      if (this.process.pendingTimers === 0) {
        throw new Error('The call is pending, but has no request or timer');
      }
      await this.fireNext();
    }
    return promise;
  }

  private async fireNext(): Promise<void> {
    this.world.nowMs = Math.max(this.world.nowMs, this.process.nextDueMs);
    this.process.fire();
    await this.waitUntilIdle();
  }

  /** Resolves once the network has been idle for several event loop turns. */
  private async waitUntilIdle(): Promise<void> {
    for (let turn = 0; turn < IDLE_TURNS; turn++) {
      if (this.network.isBusy) turn = 0;
      await this.network.idle();
      await setImmediate();
    }
  }
}

function describeError(error: unknown): string {
  if (!isIdempotencyError(error)) return (error as Error).message;
  const { operation, retryable } = error instanceof IdempotencyStoreError ? error : {};
  const code = error.code.replace('ERR_IDEMPOTENCY_', '').toLowerCase();
  const details = [operation, operation && (retryable ? 'retryable' : 'permanent')];
  if ('result' in error) details.push(`with result ${String(error.result)}`);
  return [code, ...details].filter(Boolean).join(' ');
}
