import { expect } from 'chai';
import { expectRejection } from '../../support/expect-rejection.js';
import { readIntegerEnv } from '../support/random.js';
import type { EngineFault, Overrides } from './interleaving.js';
import { getCaller } from './network-store.js';
import { planLastRetry, type Plan } from './plan.js';
import { plantedFaults } from './planted-faults.js';
import { simulate } from './scheduler.js';
import { explore, itKeepsTheGuarantee } from './suite.js';
import { InvariantError } from './world.js';

/** Each planted fault must be detected within this many interleavings. */
const MAX_RUNS = 20_000;

describe('the guarantee', () => {
  itKeepsTheGuarantee(readIntegerEnv('INTERLEAVINGS', 2000));

  describe('if a request to restore a claim is applied late', () => {
    function simulateRestore(laterChoices: readonly number[], overrides?: Overrides) {
      const plan: Plan = {
        clockSkewMs: 0,
        losesWrites: true,
        skipsPause: false,
        callers: [],
        jitter: 0,
        choices: [
          ...[0, 0, 0x1003], // The method starts, and the table loses the claim.
          ...[1, 1, 0], // A renewal is refused, so the engine tries to restore the claim.
          ...laterChoices,
        ],
      };
      const caller = {
        ...planLastRetry(plan),
        leaseMs: 1000,
        pauses: 1,
        ending: 'throws',
      } as const;
      return simulate({ ...plan, callers: [caller] }, overrides);
    }

    it('holds if that request has timed out', async () => {
      const tally = await simulateRestore([
        ...[2, 2], // The request times out.
        ...[2, 2, 1], // The next renewal is refused after the lease has expired.
      ]);

      expect([...tally.keys()]).to.include.members(['claim restored', 'claim timed out', 'threw']);
    });

    it('control: is violated if the engine did not wait for that request', async () => {
      const store: EngineFault = (original) => ({
        async claim(request) {
          const outcome = original.claim(request);
          return getCaller().method === 'none' ? outcome : { claimed: true, claim: request.claim };
        },
      });

      // The repeated renewal overtakes the request.
      const error = await expectRejection(simulateRestore([1], { store }), InvariantError);

      expect(error.invariant).to.equal('A left its claim behind although no request failed');
    });
  });

  for (const { name, violation, overrides } of plantedFaults) {
    it(`is violated by ${name}`, async function () {
      this.timeout(120_000);
      const { details } = await explore(MAX_RUNS, overrides, { endOnFailure: true }, violation);

      expect(details.errorInstance).to.be.instanceOf(InvariantError);
      this.test!.title += ` (after ${String(details.numRuns)})`;
    });
  }
});
