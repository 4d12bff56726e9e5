import type { DurableContext, DurableLambdaHandler } from '@aws/durable-execution-sdk-js';
import {
  LocalDurableTestRunner,
  WaitingOperationStatus,
} from '@aws/durable-execution-sdk-js-testing';
import { configureIdempotency, MemoryStore } from '../../../lib/index.js';
import { manualClock } from '../../../lib/testing/index.js';
import { deferred } from '../../support/deferred.js';
import { InterceptedStore } from '../../support/intercepted-store.js';

export interface Order {
  readonly id: string;
}

/** A workflow that pays for an order and then waits for an approval. */
export class OrderFixture {
  readonly clock = manualClock();
  readonly memory = new MemoryStore({ applyWrites: () => undefined });
  readonly store = new InterceptedStore(this.memory);
  readonly paid: string[] = [];
  readonly close = configureIdempotency({ clock: this.clock, store: this.store });

  readonly pay = async ({ id }: Order, context: DurableContext): Promise<number> =>
    context.step('pay', async () => this.paid.push(id));

  readonly place = async (order: Order, context: DurableContext): Promise<string> => {
    await this.pay(order, context);
    await waitForApproval(context);
    return `placed ${order.id}`;
  };
}

export async function waitForApproval(context: DurableContext): Promise<void> {
  const answer = await context.waitForCallback('approval', async () => undefined);
  if (answer === 'no') throw new RangeError('not approved');
}

type Invoke = (...args: Parameters<DurableLambdaHandler>) => ReturnType<DurableLambdaHandler>;

/** One execution of a durable function on AWS's local runner, for order o1 by default. */
export class Execution {
  readonly #suspended = deferred();
  readonly #runner: LocalDurableTestRunner;
  readonly #ended: ReturnType<LocalDurableTestRunner['run']>;

  constructor(handler: Invoke, order: Order = { id: 'o1' }) {
    // Lambda retries a failed invocation, but the local runner does not.
    const handlerFunction: Invoke = async (event, context) => {
      for (let attempt = 1; ; attempt++) {
        try {
          const output = await handler(event, { ...context });
          this.#suspended.resolve();
          return output;
        } catch (error) {
          if (attempt === 3) throw error;
          // An empty first page makes the SDK fetch the current execution history.
          event.InitialExecutionState = { Operations: [], NextMarker: 'first' };
        }
      }
    };
    this.#runner = new LocalDurableTestRunner({ handlerFunction });
    this.#ended = this.#runner.run({ payload: order });
  }

  /** Resolves once the function has asked for approval and an invocation has ended. */
  async untilSuspended(): Promise<this> {
    await this.#runner.getOperation('approval').waitForData(WaitingOperationStatus.SUBMITTED);
    await this.#suspended.promise;
    return this;
  }

  /** Resumes the function and returns the {@link outcome}. */
  async approve(answer = 'yes'): Promise<unknown> {
    await this.#runner.getOperation('approval').sendCallbackSuccess(answer);
    return this.outcome();
  }

  /** The result of the execution, or the name of the error that it fails with. */
  async outcome(): Promise<unknown> {
    const ended = await this.#ended;
    return ended.getStatus() === 'SUCCEEDED' ? ended.getResult() : ended.getError().errorType;
  }

  async operationNames(): Promise<(string | undefined)[]> {
    return (await this.#ended).getOperations().map((operation) => operation.getName());
  }
}
