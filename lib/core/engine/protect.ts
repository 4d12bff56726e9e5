import { warnOnce } from '../configuration/warnings.js';
import type { Method } from '../method/method.js';
import { isFinalResponse } from '../results/final-response.js';
import { createCall, createCallWithoutRecord } from './call/call.js';
import { addTenant, computeFingerprint, identifyCall, type Identity } from './call/identity.js';
import { findContext } from './call/lambda-context.js';
import { assertReturnsResponse } from './call/response-arguments.js';
import { markUnfinished } from './drain.js';
import { publishRejection } from './events.js';
import { executeDurably } from './modes/durable/execute.js';
import { assertNotDurableEvent, assertSupportsDurable } from './modes/durable/validation.js';
import { executeWithRecovery } from './modes/recover.js';
import { standardMode } from './modes/standard.js';
import { executeInTransaction } from './modes/transaction/attempt.js';
import { resolveTransaction } from './modes/transaction/resolve.js';
import { executeUnprotected } from './modes/unprotected.js';
import type { Call, CallInput, CallOutcome } from './types.js';
import { executeOrWait } from './wait-for-duplicate.js';

/** Runs one idempotent call, for every entry point. Validates it before contacting the store. */
export async function protect(
  method: Method,
  self: unknown,
  args: readonly unknown[],
  run: (args: readonly unknown[]) => unknown,
): Promise<CallOutcome> {
  method.markCalled();
  const settings = method.getSettings(self);
  const context = findContext(method.options.context, self, args);
  const input = { method, self, args, context, settings, run };
  assertSupportsDurable(input);
  if (!settings.enabled) warnAboutDisabled();
  const { call, execute } = selectMode(input);
  // The promise of a suspended durable call never settles, so nothing may wait for it.
  const markFinished = call.durable ? undefined : markUnfinished(call);
  try {
    return await execute();
  } finally {
    markFinished?.();
  }
}

function selectMode(input: CallInput): { call: Call; execute: () => Promise<CallOutcome> } {
  if (!isProtected(input)) {
    const call = createCallWithoutRecord(input);
    return { call, execute: () => executeUnprotected(call, resolveTransaction(input, call)) };
  }
  const { call, identity } = createProtectedCall(input);
  const transact = resolveTransaction(input, call);
  const recover = input.method.options.recover?.bind(input.self, ...input.args);
  const prepare = (base: Call): Promise<Call> => addFingerprint(base, input, identity);
  const execute = async (): Promise<CallOutcome> => {
    if (call.durable) return executeDurably(call, input, prepare);
    if (transact) return executeInTransaction(await prepare(call), transact);
    if (recover) return executeWithRecovery(await prepare(call), recover);
    return executeOrWait(await prepare(call), standardMode);
  };
  return { call, execute };
}

function createProtectedCall(input: CallInput): { call: Call; identity: Identity } {
  const { method, self, context } = input;
  assertReturnsResponse(input);
  assertNotDurableEvent(input);
  const methodNamespace = method.getNamespace(self);
  const namespace = addTenant(methodNamespace, context);
  const identity = identifyOrReject(input, namespace);
  let call = createCall(input, namespace, identity.id);
  if (identity.returnsResponse) {
    const { recordResultIf = isFinalResponse } = call.settings;
    call = { ...call, settings: { ...call.settings, recordResultIf } };
  }
  method.assertUniqueNamespace(self, methodNamespace, call);
  return { call, identity };
}

function identifyOrReject(input: CallInput, namespace: string): Identity {
  try {
    return identifyCall(input, namespace);
  } catch (error) {
    throw publishRejection(error, createCallWithoutRecord(input, namespace));
  }
}

async function addFingerprint(call: Call, input: CallInput, identity: Identity): Promise<Call> {
  try {
    const fingerprint = await computeFingerprint(input, identity.fingerprint);
    return fingerprint === undefined ? call : { ...call, fingerprint };
  } catch (error) {
    throw publishRejection(error, call);
  }
}

function warnAboutDisabled(): void {
  warnOnce(
    '',
    'MAYFLY_DISABLED',
    'Idempotency is disabled, so methods run on every call. Outside of tests, remove ' +
      '`enabled: false` and unset MAYFLY_IDEMPOTENCY_DISABLED.',
  );
}

function isProtected({ method, self, args, settings }: CallInput): boolean {
  if (!settings.enabled) return false;
  const { when } = method.options;
  // Only a literal `false` skips protection, so that a forgotten `return` is safe.
  return when === undefined || (Reflect.apply(when, self, args) as unknown) !== false;
}
