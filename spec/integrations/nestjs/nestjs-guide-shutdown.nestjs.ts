import { expect } from 'chai';
import { startPlatform, type Outcome, type Platform, type Setup, type Work } from './deploy.js';
import { VERSIONS, type Version } from './projects.js';

const GUIDE = {
  hasLibrary: true,
  client: 'pg',
  closesIn: 'onApplicationShutdown',
  savesOrders: true,
  skips: [],
} as const;

/** The method does not use the client, so that closing it can hurt only through the library. */
const HOOKS_ONLY = {
  ...GUIDE,
  savesOrders: false,
  skips: ['stopping work', 'draining', 'ending keep-alive'],
} as const;

const CLOSINGS = [
  { client: 'pg', closesIn: 'onModuleDestroy' },
  { client: 'ioredis', closesIn: 'onModuleDestroy' },
  { client: 'pg', closesIn: 'onApplicationShutdown' },
  { client: 'ioredis', closesIn: 'onApplicationShutdown' },
  { client: 'pg', closesIn: 'no hook' },
] as const;

const WORK = [
  'steady requests',
  'clients that hang up',
  'a busy worker',
  'a 4-second job',
] as const;

/** A microservice handler whose calls take four seconds each, with the guide's grace period. */
const TWO_CALLS = { work: 'messages with two calls', gracePeriodMs: 30_000 } as const;

/** A worker whose jobs take four seconds each, with the guide's grace period. */
const SLOW_JOBS = { work: 'a worker with slow jobs', gracePeriodMs: 30_000 } as const;

const MISTAKES = {
  'the hooks are not enabled': {
    work: 'clients that hang up',
    skips: ['enabling hooks', 'ending keep-alive'],
  },
  'the worker is not closed': { work: 'a busy worker', skips: ['stopping work'] },
  // With the drain, only a loop that has over 25 seconds left is cut off.
  'the loop does not stop': { work: 'a 12-second job', skips: ['stopping work', 'draining'] },
  "nothing waits for a handler's second call": { ...TWO_CALLS, skips: ['draining'] },
  'keep-alive connections stay open': { work: 'keep-alive requests', skips: ['ending keep-alive'] },
  // Steady requests queue behind a full pool, so all of them can be waiting to claim when it ends.
  'the pool ends in onModuleDestroy': { work: 'keep-alive requests', closesIn: 'onModuleDestroy' },
} as const;

const NO_HARM = { repeated: 0, killed: 0 };

/*
 * Each row is a real server with half-second payments, which gets SIGTERM while it is busy, and
 * SIGKILL ten seconds later. Its control is the same server without the library, and with a client
 * that never closes.
 */
describe('docker stop', () => {
  const platforms = new Map<Version, Platform>();
  const starts: (() => Promise<Outcome>)[] = [];

  before('run all rows side by side', async () => {
    // In turn, because `after` would miss one that is still starting when another fails.
    for (const version of VERSIONS) platforms.set(version, await startPlatform(version));
    // Each test reports its own row's failure.
    await Promise.allSettled(starts.map((start) => start()));
  });
  after(() => Promise.all([...platforms.values()].map((each) => each.stop())));

  for (const version of VERSIONS) {
    function addRow(setup: Setup): () => Promise<Outcome> {
      let outcome: Promise<Outcome> | undefined;
      const run = () => (outcome ??= platforms.get(version)!.deploy(setup));
      starts.push(run);
      return run;
    }

    const addControl = (work: Work) =>
      addRow({ ...HOOKS_ONLY, work, hasLibrary: false, closesIn: 'no hook' });

    describe(`on NestJS ${version.major} is no worse than without the library`, () => {
      for (const work of WORK) {
        const getControl = addControl(work);
        for (const { client, closesIn } of CLOSINGS) {
          const setup = { ...HOOKS_ONLY, work, client, closesIn };
          const getOutcome = addRow(setup);

          it(`for ${work}, with ${client} closed in ${closesIn}`, async () => {
            const [outcome, control] = [await getOutcome(), await getControl()];
            expectNoWorse(outcome, control);
            expectPinned(setup, outcome, control);
          });
        }
      }

      const work = 'a 12-second job';
      const [getOutcome, getControl] = [addRow({ ...HOOKS_ONLY, work }), addControl(work)];
      it(`for ${work}`, async () => expectNoWorse(await getOutcome(), await getControl()));
    });

    describe(`on NestJS ${version.major}, following nestjs.md`, () => {
      const works = [...WORK, 'keep-alive requests', 'a 12-second job'] as const;
      for (const setup of [...works.map((work) => ({ work })), TWO_CALLS, SLOW_JOBS]) {
        const getOutcome = addRow({ ...GUIDE, ...setup });

        it(`does no harm to ${setup.work}`, async () => {
          const outcome = await getOutcome();

          expect(outcome).to.include({ ...NO_HARM, failed: 0, neededSigkill: false });
          expect(outcome.charged).to.be.above(0);
        });
      }

      for (const [mistake, setup] of Object.entries(MISTAKES)) {
        const getOutcome = addRow({ ...GUIDE, ...setup });

        it(`charges twice if ${mistake}`, async () => {
          expect((await getOutcome()).repeated).to.be.above(0);
        });
      }

      const fiveCalls = { ...GUIDE, work: 'five slow calls' } as const;
      const getWithMain = addRow(fiveCalls);
      const getWithoutHooks = addRow({
        ...fiveCalls,
        skips: ['enabling hooks', 'ending keep-alive'],
      });
      it('charges five running calls once with main.ts, and twice without it', async () => {
        expect(await getWithMain()).to.include({ ...NO_HARM, charged: 5, neededSigkill: false });
        expect(await getWithoutHooks()).to.include({ charged: 5, repeated: 5 });
      });

      const openWorker = { ...HOOKS_ONLY, ...SLOW_JOBS };
      const getDrained = addRow({ ...openWorker, skips: ['stopping work'] });
      const getUndrained = addRow({ ...openWorker, closesIn: 'no hook' });
      it('is killed during a job if an open worker keeps the drain waiting', async () => {
        const [drained, undrained] = [await getDrained(), await getUndrained()];

        expect(drained.neededSigkill).to.equal(true);
        expect(Math.min(drained.killed, drained.repeated), 'killed and repeated').to.be.above(0);
        expect(undrained).to.include({ ...NO_HARM, neededSigkill: false });
        expect(undrained.charged).to.be.above(0);
      });
    });
  }
});

function expectNoWorse(outcome: Outcome, control: Outcome): void {
  expect(Math.min(outcome.charged, control.charged), 'charged').to.be.above(0);
  expect(outcome.repeated, 'repeated').to.be.at.most(control.repeated);
  expect(outcome.killed, 'killed').to.be.at.most(control.killed);
}

/** What the module achieves beyond being no worse. */
function expectPinned({ work, closesIn }: Setup, outcome: Outcome, control: Outcome): void {
  const closesEarly = closesIn === 'onModuleDestroy';
  if (work === 'clients that hang up') {
    expect(control.killed, 'killed without the library').to.be.above(0);
    expect(outcome.killed, 'killed').to.equal(0);
    // Only the calls that are running when the client closes cannot store their results.
    expect(outcome.repeated, 'repeated').to.be.at.most(closesEarly ? 6 : 0);
  }
  if (work === 'a 4-second job') {
    expect(control).to.include({ repeated: 1, killed: 1 });
    expect(outcome).to.include({ ...NO_HARM, charged: 8 });
  }
  // Claims fail on a closed client, but not for the whole backlog of 400 jobs.
  expect(outcome.failed, 'failed jobs').to.be.at.most(closesIn === 'no hook' ? 0 : 40);
  // A client that closes under running requests delays the exit, after they have their answers.
  if (!closesEarly || work === 'a busy worker') expect(outcome.neededSigkill).to.equal(false);
}
