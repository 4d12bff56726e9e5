import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import {
  currentExecution,
  type CurrentExecution,
  configureIdempotency,
  makeIdempotent,
} from '../../../lib/index.js';
import { PaymentFixture, type PayOptions } from './fixture.js';
import { deferred } from '../../support/deferred.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { dropRequest } from '../../support/intercepted-store.js';
import { captureWarnings, expectWarning } from '../../support/capture-warnings.js';

describe('currentExecution', () => {
  let fixture: PaymentFixture;

  /** Starts a call. Returns its handle and a function that ends the method. */
  async function startCall(options?: PayOptions) {
    const end = deferred();
    let seen: CurrentExecution | undefined;
    const call = fixture.pay(options, async () => {
      seen = currentExecution();
      await end.promise;
    });
    call.catch(() => undefined);
    await fixture.clock.advance(1);
    if (seen === undefined) throw new Error('Expected an execution, got none');
    const execution = seen;
    return {
      execution,
      end: async () => {
        end.resolve();
        await call.catch(() => undefined);
      },
    };
  }

  async function captureExecution(options?: PayOptions): Promise<CurrentExecution> {
    const { execution, end } = await startCall(options);
    await end();
    return execution;
  }

  beforeEach(() => {
    fixture = new PaymentFixture();
  });

  afterEach(() => {
    fixture.close();
  });

  it('exposes the record ID, key and claim token', async () => {
    const execution = await captureExecution();

    expect(execution).to.include({ id: 'pay#o1', key: 'o1' });
    expect(execution.claimToken).to.equal((await fixture.getRecord())?.claimToken);
  });

  it('throws outside a method and after the first await', async () => {
    expect(currentExecution).to.throw(TypeError, 'before its first `await`');
    const late = fixture.pay({}, async () => {
      await Promise.resolve();
      return currentExecution().id;
    });

    await expectRejection(late, TypeError);
  });

  it('belongs to the outer method again after a nested method has started or thrown', async () => {
    const keys: string[] = [];
    const nested = makeIdempotent(
      (): Promise<void> => {
        keys.push(currentExecution().key);
        throw new Error('declined');
      },
      { namespace: 'nested', when: () => false },
    );
    await fixture.pay({}, () => {
      const failed = expectRejection(nested());
      keys.push(currentExecution().key);
      return failed.then(() => undefined);
    });

    expect(keys).to.deep.equal(['', 'o1']);
    expect(currentExecution).to.throw(TypeError);
  });

  it('gives concurrent callers their own handle when a queue runs their work', async () => {
    const ids = Array.from({ length: 20 }, (_, index) => `order-${String(index)}`);
    const queue: (() => void)[] = [];
    const charge = makeIdempotent(
      async (_id: string) => {
        const execution = currentExecution();
        const result = deferred<string>();
        const length = queue.push(() => {
          expect(currentExecution).to.throw(TypeError);
          result.resolve(execution.key);
        });
        await Promise.resolve();
        // The last caller runs every job in its own async context.
        if (length === ids.length) for (const job of queue) job();
        return result.promise;
      },
      { namespace: 'charge', key: (id) => id, store: fixture.store },
    );

    expect(await Promise.all(ids.map((id) => charge(id)))).to.deep.equal(ids);
  });

  it('does not keep a finished call in memory through a call that it started', async () => {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc') as () => void;
    const handles: CurrentExecution[] = [];
    const messages: WeakRef<object>[] = [];
    const handle = makeIdempotent(
      async (message: { id: number }): Promise<void> => {
        messages.push(new WeakRef(message));
        if (message.id === 1) await handle({ id: 2 });
        else handles.push(currentExecution());
      },
      { namespace: 'handle', store: fixture.store },
    );
    await handle({ id: 1 });
    await setImmediate(); // A WeakRef holds its target until the current job ends.
    collectGarbage();

    expect(messages[0]?.deref()).to.equal(undefined);
    expect(handles).to.have.length(1);
  });

  it('works with protection off, and then derives a random downstream key', async () => {
    const skipped = await captureExecution({ when: () => false });
    const restore = configureIdempotency({ enabled: false });
    const disabled = await expectWarning('MAYFLY_DISABLED', captureExecution).finally(restore);

    expect(disabled.downstreamKey('charge')).to.equal(disabled.downstreamKey('charge'));
    expect(disabled.downstreamKey('charge')).not.to.equal(skipped.downstreamKey('charge'));
    expect(disabled.deadline.getTime()).to.be.above(fixture.clock.now());
    expect(disabled.signal.aborted).to.equal(false);
  });

  it('has a deadline that moves with each renewal', async () => {
    const startMs = fixture.clock.now();
    const { execution } = await startCall({ lease: 3 });
    expect(execution.deadline).to.deep.equal(new Date(startMs + 3000));
    await fixture.clock.advance(1999);

    expect(execution.deadline).to.deep.equal(new Date(startMs + 5000));
  });

  describe('signal', () => {
    it('aborts 500 ms before the invocation ends', async () => {
      const endMs = fixture.clock.now() + 30_000;
      const context = { getRemainingTimeInMillis: () => endMs - fixture.clock.now() };
      const { signal } = (await startCall({ context })).execution;
      await fixture.clock.advance(29_498);
      expect(signal.aborted).to.equal(false);
      await fixture.clock.advance(1);

      expect(signal.reason).to.include({ name: 'TimeoutError' });
    });

    it('aborts only after renewals stop', async () => {
      const { signal } = (await startCall({ lease: 3, renewFor: 60 })).execution;
      await fixture.clock.advance(60_000);
      expect(signal.aborted).to.equal(false);
      await fixture.clock.advance(3000);

      expect(signal.aborted).to.equal(true);
    });

    it('aborts if the claim is lost', async () => {
      const { execution } = await startCall({ lease: 3 });
      const { signal } = execution;
      await fixture.memory.delete('pay#o1', { force: true });
      await fixture.clock.advance(1000);

      expect(signal.reason).to.include({ code: 'ERR_IDEMPOTENCY_CLAIM_LOST' });
      expect(execution.signal.aborted).to.equal(true);
    });

    it('accepts many listeners without a leak warning', async () => {
      const warnings = await captureWarnings(async () => {
        const { signal } = (await startCall()).execution;
        for (let i = 0; i < 20; i++) signal.addEventListener('abort', () => i);
      });

      expect(warnings).to.deep.equal([]);
    });

    it('does not abort or leave a timer after the method has ended', async () => {
      const { execution, end } = await startCall({ lease: 5, renewFor: 0 });
      const { signal } = execution;
      await end();
      expect(fixture.clock.pendingTimers).to.equal(0);
      await fixture.clock.advance(10_000);

      expect(signal.aborted).to.equal(false);
    });
  });

  describe('downstreamKey', () => {
    it('is stable across attempts and differs by key, namespace and label', async () => {
      const release = { recordResultIf: () => false };
      const [first, retry, afterOutage, ...others] = [
        (await captureExecution(release)).downstreamKey('charge'),
        (await captureExecution(release)).downstreamKey('charge'),
        (fixture.store.next('claim', dropRequest()),
        await captureExecution({ onStoreUnavailable: 'run' })).downstreamKey('charge'),
        (await captureExecution({ key: 'o2' })).downstreamKey('charge'),
        (await captureExecution({ namespace: 'ship' })).downstreamKey('charge'),
        (await captureExecution(release)).downstreamKey('refund'),
      ];

      expect(first).to.match(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/u);
      expect([retry, afterOutage]).to.deep.equal([first, first]);
      expect(new Set([first, ...others]).size).to.equal(4);
    });

    it('requires a label', async () => {
      const execution = await captureExecution();
      for (const label of ['', '  ', undefined, 7]) {
        expect(() => execution.downstreamKey(label as string)).to.throw(TypeError, 'label');
      }
    });
  });
});
