import { expect } from 'chai';
import { readIntegerEnv } from '../support/random.js';
import { planLastRetry, type Plan } from './plan.js';
import { plantedFaults } from './planted-faults.js';
import { simulate } from './scheduler.js';
import { explore, itKeepsTheGuarantee } from './suite.js';
import { InvariantError } from './world.js';

/** Each planted fault must be detected within this many interleavings. */
const MAX_RUNS = 20_000;

describe('the guarantee', () => {
  itKeepsTheGuarantee(readIntegerEnv('INTERLEAVINGS', 2000));

  it('holds if a request to restore a claim times out, and is applied later', async () => {
    const plan: Plan = {
      clockSkewMs: 0,
      losesWrites: true,
      skipsPause: false,
      callers: [],
      jitter: 0,
      choices: [
        ...[0, 0, 0x1003], // The method starts, and the table loses the claim.
        ...[1, 1, 0], // A renewal is refused, so the engine tries to restore the claim.
        ...[2, 2], // That request times out.
        ...[2, 2, 1], // The next renewal is refused after the lease has expired.
      ],
    };
    const caller = { ...planLastRetry(plan), leaseMs: 1000, pauses: 1, ending: 'throws' } as const;

    const tally = await simulate({ ...plan, callers: [caller] });

    expect([...tally.keys()]).to.include.members(['claim restored', 'claim timed out', 'threw']);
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
