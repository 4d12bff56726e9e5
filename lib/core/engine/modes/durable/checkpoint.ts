import { IdempotencyResultUnavailableError } from '../../../errors.js';
import { decodeRecord } from '../../../results/decode-record.js';
import { encodeResult, type EncodedCompletion } from '../../../results/encode-result.js';
import { toRecordedError, toReplayedError } from '../../../results/recorded-error.js';
import { RecordStatus, type RecordedError } from '../../../store/idempotency-store.js';
import { getErrorDetails } from '../../call/call.js';
import type { Call, CallOutcome } from '../../types.js';

/**
 * How a call ended, as JSON that the Lambda durable functions SDK saves in the execution history.
 * Errors are returned as data, because the SDK wraps a thrown error and drops its `code`.
 */
export type Checkpoint = ResultCheckpoint | InProgressCheckpoint | ErrorCheckpoint;

interface ResultCheckpoint {
  readonly status: 'executed' | 'replayed';
  readonly completedAtMs: number | undefined;
  readonly encoded: EncodedCompletion;
  /** The result in Base64, if the codec produced bytes. JSON cannot hold raw bytes. */
  readonly base64?: string;
}

interface InProgressCheckpoint {
  readonly status: 'in-progress';
  readonly untilMs: number;
  readonly retryAfterMs: number;
  readonly ref: string | undefined;
}

export interface ErrorCheckpoint {
  readonly status: 'failed';
  readonly error: RecordedError;
}

/**
 * The largest result that Lambda accepts from one step of a durable function. Source:
 * https://docs.aws.amazon.com/lambda/latest/api/API_OperationUpdate.html
 */
const MAX_STEP_BYTES = 256 * 1024;

export function checkpointError(error: unknown): ErrorCheckpoint {
  return { status: 'failed', error: toRecordedError(error) };
}

/** Uses the method's codec, so that an encrypted result is also encrypted in the history. */
export async function checkpointOutcome(outcome: CallOutcome, call: Call): Promise<Checkpoint> {
  const { status } = outcome;
  if (status === 'in-progress') {
    const { until, retryAfterMs, details } = outcome;
    return { status, untilMs: until.getTime(), retryAfterMs, ref: details.ref };
  }
  const completedAtMs = status === 'replayed' ? outcome.completedAt?.getTime() : undefined;
  const encoded = await encodeResult(outcome.result, call.settings.codec);
  const { result, ...format } = encoded;
  return typeof result === 'object'
    ? { status, completedAtMs, encoded: format, base64: Buffer.from(result).toString('base64') }
    : { status, completedAtMs, encoded };
}

/** An oversized step result would fail the whole execution, which the caller could not catch. */
export function assertFitsInStep(checkpoint: Checkpoint, call: Call): void {
  if (Buffer.byteLength(JSON.stringify(checkpoint)) <= MAX_STEP_BYTES) return;
  throw new IdempotencyResultUnavailableError('too-large', undefined, getErrorDetails(call));
}

/** Returns the saved outcome, or throws the saved error. */
export async function restoreOutcome(checkpoint: Checkpoint, call: Call): Promise<CallOutcome> {
  const { status } = checkpoint;
  const details = { method: call.methodLabel, id: call.id };
  if (status === 'failed') throw toReplayedError(checkpoint.error);
  if (status === 'in-progress') {
    const { untilMs, retryAfterMs, ref } = checkpoint;
    return { status, until: new Date(untilMs), retryAfterMs, details: { ...details, ref } };
  }
  const { encoded, base64, completedAtMs } = checkpoint;
  const bytes = base64 === undefined ? {} : { result: Buffer.from(base64, 'base64') };
  const record = { id: call.id, status: RecordStatus.COMPLETED, ...encoded, ...bytes };
  const decoded = await decodeRecord(record, call.settings.codec, details);
  if ('error' in decoded) throw decoded.error;
  if (status === 'executed') return { status, result: decoded.result };
  const completedAt = completedAtMs === undefined ? undefined : new Date(completedAtMs);
  return { status, result: decoded.result, completedAt };
}
