import { GetItemCommand, type GetItemCommandInput } from '@aws-sdk/client-dynamodb';
import { withTimeout, type Clock } from '../../core/clock.js';
import { isIdempotencyError } from '../../core/errors.js';
import { createStoreError, type FailureContext } from '../../core/store/request-failure.js';
import { isObject } from '../../core/values.js';
import { classifyError, mayHaveBeenApplied } from './failures.js';
import type { DynamoDBClientLike } from './options.js';
import type { Item } from './records.js';

interface Output {
  readonly Item?: Item;
  readonly Attributes?: Item;
}

/** Sends the requests of one store operation, which share a timeout. */
export class RequestSender {
  /** Whether DynamoDB may have applied any of the writes sent so far. */
  maybeApplied = false;
  private readonly abortController = new AbortController();

  constructor(
    private readonly context: FailureContext,
    private readonly getClient: () => DynamoDBClientLike,
    private readonly clock: Clock,
  ) {}

  /** Applies the timeout, and converts the client's errors to `IdempotencyStoreError`. */
  async run<T>(work: () => Promise<T>, timeoutMs: number): Promise<T> {
    try {
      if (this.context.table === undefined) throw createNamedError('NoTable');
      return await withTimeout(work(), timeoutMs, this.clock, () => {
        this.abortController.abort();
        return createNamedError('TimeoutError', `No response within ${String(timeoutMs)} ms`);
      });
    } catch (error) {
      if (isIdempotencyError(error)) throw error;
      const failure = classifyError(error, this.context.operation);
      throw createStoreError({ ...failure, maybeApplied: this.maybeApplied }, error, this.context);
    }
  }

  async read(input: GetItemCommandInput): Promise<Item | undefined> {
    const { Item } = await this.send(new GetItemCommand(input));
    return Item;
  }

  /** Rethrows the client's errors unchanged, so that the caller can handle a failed condition. */
  async write(command: object): Promise<Output> {
    const wasMaybeApplied = this.maybeApplied;
    this.maybeApplied = true;
    try {
      return await this.send(command);
    } catch (error) {
      this.maybeApplied = wasMaybeApplied || mayHaveBeenApplied(error);
      throw error;
    }
  }

  private async send(command: object): Promise<Output> {
    const { signal } = this.abortController;
    if (signal.aborted) throw createNamedError('AbortError');
    const output = await this.getClient().send(command, { abortSignal: signal });
    if (isObject(output)) return output;
    throw createNamedError('NoOutput');
  }
}

/** Creates an error that `classifyError` recognizes by name, like the SDK's errors. */
function createNamedError(name: string, message = ''): Error {
  return Object.assign(new Error(message), { name });
}
