import { expect } from 'chai';
import { makeIdempotent, MemoryStore } from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { processState } from '../../internals.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { captureWarnings } from '../../support/capture-warnings.js';

const VARIABLE = 'MAYFLY_IDEMPOTENCY_DISABLED';

describe('protection', () => {
  let runs: number;
  const run = async (): Promise<number> => ++runs;

  /** Whether a method that is called twice runs twice. */
  const runsTwice = async (): Promise<boolean> => {
    const pay = makeIdempotent(run, {
      key: () => 'o1',
      namespace: 'pay',
      store: new MemoryStore(),
    });
    await captureWarnings(pay);
    return (await pay()) === 2;
  };

  beforeEach(() => {
    processState.warnings.clear();
    runs = 0;
  });
  afterEach(() => {
    delete process.env[VARIABLE];
  });

  for (const [disabled, values] of [
    [false, ['', '0', 'false', 'no', 'off', 'False', 'NO']],
    [true, ['1', 'true', 'yes', 'on', 'TRUE', 'Yes']],
  ] as const) {
    for (const value of values) {
      it(`is ${disabled ? 'disabled' : 'enabled'} if ${VARIABLE} is '${value}', unless \`enabled\` overrides it`, async () => {
        process.env[VARIABLE] = value;

        expect(await runsTwice()).to.equal(disabled);
        runs = 0;
        expect(await withIdempotencyOverrides({ enabled: disabled }, runsTwice)).to.equal(
          !disabled,
        );
      });
    }
  }

  it('rejects the call if the environment variable has an unrecognized value', async () => {
    for (const value of ['ture', '2', 'null', ' ', 'true ', 'toString']) {
      process.env[VARIABLE] = value;
      await expectRejection(runsTwice(), RangeError);
    }
    expect(runs).to.equal(0);
  });

  it('skips the key, fingerprint, and store when disabled, and warns once', async () => {
    const fail = (): never => {
      throw new Error('must not be called');
    };
    const options = { namespace: 'pay', key: fail, fingerprint: fail, store: fail };
    const pay = makeIdempotent((_id: string) => run(), options);

    const warnings = await captureWarnings(() =>
      withIdempotencyOverrides({ enabled: false }, async () => [await pay('o1'), await pay('o1')]),
    );

    expect(runs).to.equal(2);
    expect(warnings.map(({ code }) => code)).to.deep.equal(['MAYFLY_DISABLED']);
  });
});
