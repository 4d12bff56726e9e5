import {
  handWrittenOnDynamoDB,
  mayflyOnDynamoDB,
  powertoolsOnDynamoDB,
  type DynamoDBContestant,
} from '../contestants.js';
import { compareHandlers, createTurn, interleave } from '../measure.js';
import { createPlaybackClient, recordRequests } from '../recording.js';
import { reportRatio } from '../report.js';
import { createTable } from '../servers.js';
import { createOrder, type Handler } from '../workload.js';

const mustNotRun: Handler = () => Promise.reject(new Error('A replay ran the method'));

/** Returns calls that get recorded DynamoDB responses, so that only the library does any work. */
async function createOfflineCalls(protect: DynamoDBContestant) {
  const { table, client } = await createTable();
  const order = createOrder();
  const online = protect({ table, client });
  const record = async () =>
    createPlaybackClient(await recordRequests(client, () => online(order)));
  const first = protect({ table, client: await record() });
  const replay = protect({ table, client: await record() }, mustNotRun);
  return { 'first call': () => first(createOrder()), replay: () => replay(order) };
}

export async function compareLibraryCpu(): Promise<void> {
  const ours = await createOfflineCalls(mayflyOnDynamoDB);
  const theirs = await createOfflineCalls(powertoolsOnDynamoDB);
  for (const scenario of ['first call', 'replay'] as const) {
    const rounds = await interleave(
      createTurn(ours[scenario], 1500),
      createTurn(theirs[scenario], 1500),
      31,
    );
    reportRatio(`Library CPU, ${scenario}`, rounds, {
      metric: 'cpu',
      baseline: 'Powertools',
      target: 2.3,
    });
  }
}

/**
 * Includes the AWS SDK and real requests to DynamoDB Local. Run the `cpu` section first to measure
 * a warm process. On its own, this section ends before V8 has finished optimizing the library.
 */
export async function compareWholeClient(): Promise<void> {
  const ours = mayflyOnDynamoDB(await createTable());
  const theirs = await handWrittenOnDynamoDB(await createTable());
  const goal = { baseline: 'hand-written', target: 1.15 };
  for (const [scenario, rounds] of await compareHandlers(ours, theirs, {
    rounds: 61,
    calls: 25,
  })) {
    reportRatio(`Whole client CPU, ${scenario}`, rounds, { metric: 'cpu', ...goal });
    reportRatio(`Whole client latency, ${scenario}`, rounds, { metric: 'time', ...goal });
  }
}
