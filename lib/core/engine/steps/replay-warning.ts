import { markSeen, warnOnce } from '../../configuration/warnings.js';
import type { EncodedCompletion } from '../../results/encode-result.js';
import { describeReplayDifference, listClassNames } from '../../results/replay-difference.js';
import type { CompleteResult, EncodedResult } from '../../store/idempotency-store.js';
import { isObject } from '../../values.js';
import type { Call } from '../types.js';
import { withCodecTimeout } from './codec-timeout.js';

/** The comparison delays the response. */
const COMPARISON_TIMEOUT_MS = 1000;

/**
 * Warns if a retry would not get the result that the method just returned. Retries are rare in
 * development, so the problem would otherwise first show up in production. Never rejects.
 */
export async function warnIfReplayDiffers(
  result: unknown,
  completion: EncodedCompletion,
  storeOmission: CompleteResult,
  call: Call,
): Promise<void> {
  const { methodLabel, settings } = call;
  const omitted = storeOmission ?? completion.resultOmitted;
  const warn = (problem: string): void => {
    warnOnce(
      `${methodLabel}:${problem}`,
      'MAYFLY_REPLAY_DIFFERS',
      `A retry of ${methodLabel} will ${problem}`,
    );
  };
  if (omitted !== undefined) {
    const reason =
      omitted === 'too-large'
        ? 'the result is too large for the store. Return less data, such as an ID.'
        : `the ${settings.codec.name} codec could not encode the result. Check it for streams, ` +
          'Observables, circular references and classes that the codec does not support.';
    warn(`throw IdempotencyResultUnavailableError because ${reason}`);
  } else if (completion.result !== undefined && isObject(result)) {
    // A getter or a proxy in the result may throw, which must not fail the call.
    const difference = await compareOnce(result, completion.result, call).catch(() => undefined);
    if (difference !== undefined) warn(`get a different result: ${difference}`);
  }
}

/** Decoding is slow, so this compares one result for each method and set of classes. */
async function compareOnce(
  result: object,
  encoded: EncodedResult,
  call: Call,
): Promise<string | undefined> {
  const classNames = listClassNames(result).join();
  if (!markSeen('compared', `${call.methodLabel}:${classNames}`)) return undefined;
  return withCodecTimeout(compare(result, encoded, call), COMPARISON_TIMEOUT_MS, call);
}

async function compare(
  result: object,
  encoded: EncodedResult,
  { settings: { codec, hasExplicitJsonCodec } }: Call,
): Promise<string | undefined> {
  let replayed: unknown;
  try {
    replayed = await codec.decode(encoded);
  } catch {
    return `the ${codec.name} codec cannot decode what it encoded. Check its \`decode\` function.`;
  }
  return describeReplayDifference(result, replayed, hasExplicitJsonCodec);
}
