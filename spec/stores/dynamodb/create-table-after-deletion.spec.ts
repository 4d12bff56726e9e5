import { waitUntilTableExists } from '@aws-sdk/client-dynamodb';
import { expect } from 'chai';
import { createIdempotencyTable } from '../../../lib/stores/dynamodb/index.js';
import { manualClock, type ManualClock } from '../../../lib/testing/index.js';
import { realTime } from '../../internals.js';
import { mock } from '../../support/mock.js';
import {
  createSdkError,
  failWith,
  RecordingClient,
  type Responder,
} from '../../support/recording-client.js';

const CREATION_MS = 500;

/** A table whose deletion has started at time 0. */
class DeletedTable {
  creations = 0;
  #activeAtMs: number | undefined;

  constructor(
    private readonly clock: ManualClock,
    private readonly goneAtMs: number,
  ) {}

  get status(): string | undefined {
    const nowMs = this.clock.now();
    if (this.#activeAtMs !== undefined) return nowMs < this.#activeAtMs ? 'CREATING' : 'ACTIVE';
    return nowMs < this.goneAtMs ? 'DELETING' : undefined;
  }

  async send(command: object): Promise<object> {
    const { status } = this;
    if (command.constructor.name === 'CreateTableCommand') {
      if (status !== undefined) throw createSdkError('ResourceInUseException');
      this.creations++;
      this.#activeAtMs = this.clock.now() + CREATION_MS;
      return {};
    }
    if (status === undefined) throw createSdkError('ResourceNotFoundException');
    const key = [{ AttributeName: 'id', AttributeType: 'S' }];
    return { Table: { TableStatus: status, KeySchema: key, AttributeDefinitions: key } };
  }
}

describe('createIdempotencyTable, while the table is being deleted', () => {
  let clock: ManualClock;
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.setTimer(resolve, ms));
  const answer: Responder = (_request, forward) => forward();
  const delayBy =
    (ms: number): Responder =>
    (_request, forward) =>
      sleep(ms).then(forward);

  beforeEach(() => {
    clock = manualClock(0);
    mock.method(realTime, 'sleep', sleep);
    // The SDK's waiter uses these two.
    mock.method(Date, 'now', () => clock.now());
    mock.method(globalThis, 'setTimeout', (end: () => void, ms: number) => clock.setTimer(end, ms));
  });
  afterEach(() => mock.restoreAll());

  /** Resolves to 'created', 'existed' or the error's text. */
  function create(table: DeletedTable, ...responders: Responder[]): Promise<string> {
    const client = new RecordingClient(table).next(...responders);
    return createIdempotencyTable({ table: 'idem', client }).then(
      ({ created }) => (created ? 'created' : 'existed'),
      String,
    );
  }

  async function getOutcomeAfter(ms: number, call: Promise<unknown>): Promise<unknown> {
    await clock.advance(ms);
    return Promise.race([call, Promise.resolve('waiting')]);
  }

  for (const deletionMs of [500, 50_000]) {
    it(`creates it within seconds after a deletion of ${deletionMs} ms`, async () => {
      const table = new DeletedTable(clock, deletionMs);

      expect(await getOutcomeAfter(deletionMs + 3000, create(table))).to.equal('created');
      expect(table).to.include({ status: 'ACTIVE', creations: 1 });
    });
  }

  it("control: the SDK's waiter alone times out", async () => {
    const client = new DeletedTable(clock, 500) as never;
    const waiter = { client, maxWaitTime: 60, minDelay: 1, maxDelay: 5 };
    const waiting = waitUntilTableExists(waiter, { TableName: 'idem' }).catch(String);

    expect(await getOutcomeAfter(61_000, waiting)).to.include('TimeoutError');
  });

  it('creates it once for several callers', async () => {
    const table = new DeletedTable(clock, 2500);
    const calls = Promise.all([create(table), create(table), create(table), create(table)]);

    expect(await getOutcomeAfter(6000, calls)).to.eql(['created', 'existed', 'existed', 'existed']);
    expect(table).to.include({ status: 'ACTIVE', creations: 1 });
  });

  it('accepts a table that another caller has replaced in the meantime', async () => {
    const table = new DeletedTable(clock, 500);
    // The slow caller sees the old table, and then the new one, but never the gap between them.
    const calls = Promise.all([create(table), create(table, answer, answer, delayBy(3000))]);

    expect(await getOutcomeAfter(6000, calls)).to.eql(['created', 'existed']);
    expect(table).to.include({ status: 'ACTIVE', creations: 1 });
  });

  it('creates it if the deletion ends just after `CreateTable` was refused', async () => {
    const call = create(new DeletedTable(clock, 500), answer, delayBy(500));

    expect(await getOutcomeAfter(4000, call)).to.equal('created');
  });

  it('accepts a replaced table even if the check of its status is throttled', async () => {
    const table = new DeletedTable(clock, 500);
    const throttled = create(table, delayBy(3000), failWith('ThrottlingException'));
    const calls = Promise.all([create(table), throttled]);

    expect(await getOutcomeAfter(3500, calls)).to.eql(['created', 'existed']);
  });

  it('gives up after a minute if the deletion never ends', async () => {
    const call = create(new DeletedTable(clock, Infinity));

    expect(await getOutcomeAfter(59_000, call)).to.equal('waiting');
    expect(await getOutcomeAfter(1000, call)).to.equal(
      'Error: Table idem is still being deleted. Try again when it is gone',
    );
  });
});
