import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { drainIdempotency, makeIdempotent } from '../../../lib/index.js';
import { RedisStore, type RedisClientLike } from '../../../lib/stores/redis/index.js';
import { manualClock, withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { deferred } from '../../support/deferred.js';
import { docstringExamples } from '../../support/docs/docstrings.js';
import { guide } from '../../support/docs/pages.js';
import type { Edit } from '../../support/docs/run-guide-example.js';
import { startRedisServer, type RedisServer } from '../../support/engines/redis-server.js';
import { TcpProxy } from '../../support/tcp-proxy.js';
import { clients, type ConnectedClient } from './clients.js';
import { send, waitForReplication, waitForReply } from './cluster-harness.js';
import { SentinelHarness } from './sentinel-harness.js';
import { runDocstringSetup, runGuideSetup, type RunSetup } from './setup-examples.js';

const ORDER_IDS = Array.from({ length: 10 }, (_, index) => `o-${index}`);

/** Gives the clients time to react to Sentinel's announcement. */
const REACTION_MS = 1000;

type Connection = Pick<ConnectedClient, 'client' | 'close'>;

interface Outcome {
  /** How often the ten orders were charged, including their redeliveries. */
  readonly charges: number;
  /** The result or error message of a new order on the server that went through the failover. */
  readonly newOrder: string;
}

type Scenario = readonly [title: string, connect: () => Promise<Connection>, expected: object];

interface Failover {
  /** Calls `onSwitched` when the running calls should finish. */
  run(onSwitched: () => void): Promise<void>;
  /** Connects the other server, which gets the redeliveries after the failover. */
  connect(): Promise<Connection>;
  /** Lets every client reach the new primary, so that no background write outlives the specs. */
  heal?(): void;
}

/** Resolves once a server is in the middle of charging ten orders, which end with `finished`. */
async function startOrders(client: RedisClientLike, finished: Promise<void>) {
  const options = { namespace: randomUUID(), key: (id: string) => id };
  const running = deferred();
  let charges = 0;
  async function charge(id: string): Promise<string> {
    if (ORDER_IDS.includes(id) && ++charges === ORDER_IDS.length) running.resolve();
    await finished;
    return 'paid';
  }
  const pay = makeIdempotent(charge, { ...options, store: new RedisStore({ client }) });
  const firstCalls = Promise.all(ORDER_IDS.map((id) => pay(id)));
  await Promise.race([running.promise, firstCalls]);

  return async function redeliver(otherClient: RedisClientLike): Promise<Outcome> {
    await firstCalls;
    const store = new RedisStore({ client: otherClient });
    const retry = makeIdempotent(charge, { ...options, store });
    // The clock stands in for waiting until the leases have expired.
    const clock = manualClock(Date.now() + 60_000);
    await withIdempotencyOverrides({ clock }, () => Promise.all(ORDER_IDS.map((id) => retry(id))));
    const newOrder = await pay('new').catch((error: unknown) => (error as Error).message);
    return { charges, newOrder };
  };
}

/** Puts all scenarios through one failover, because most of its time is spent waiting. */
function describeScenarios(failover: Failover, scenarios: readonly Scenario[]): void {
  let outcomes: Outcome[];

  before('fail over while each client has ten running orders', async () => {
    const connections: Connection[] = [];
    try {
      for (const [, connect] of scenarios) connections.push(await connect());
      const finished = deferred();
      const servers = await Promise.all(
        connections.map(({ client }) => startOrders(client, finished.promise)),
      );
      await failover.run(finished.resolve);
      const other = await failover.connect();
      connections.push(other);
      outcomes = await Promise.all(servers.map((redeliver) => redeliver(other.client)));
      failover.heal?.();
      await drainIdempotency();
    } finally {
      for (const { close } of connections) close();
    }
  });

  for (const [index, [title, , expected]] of scenarios.entries()) {
    it(title, () => {
      const { charges, newOrder } = outcomes[index]!;

      expect({ charges, newOrder: /read-only/.exec(newOrder)?.[0] ?? newOrder }).to.eql(expected);
    });
  }
}

async function toConnection(setup: ReturnType<RunSetup>): Promise<Connection> {
  const { client } = await setup;
  return { client, close: () => client.disconnect() };
}

describe('redis.md: planned failovers', () => {
  const UNHARMED = { charges: 10, newOrder: 'paid' };

  it("has the same client as RedisStore's example", () => {
    const findClient = (examples: readonly { code: string }[]) =>
      examples.flatMap(({ code }) => /new Redis\(.*?\}\);/s.exec(code)?.[0].split(/\s+/) ?? []);

    expect(findClient(docstringExamples)).to.eql(findClient(guide('redis.md').blocks)).and.not.be
      .empty;
  });

  describe('if the primary becomes a replica, and keeps its connections', () => {
    const STUCK = { charges: 20, newOrder: 'read-only' };
    const NO_RECONNECT: Edit = [/reconnectOnError: .*/, ''];
    let primary: RedisServer;
    let replica: RedisServer;
    let endpoint: TcpProxy;

    before('start the servers', async () => {
      primary = await startRedisServer({ 'repl-diskless-sync-delay': '0' });
      replica = await startRedisServer();
      await send(replica, `REPLICAOF 127.0.0.1 ${primary.port}`);
      await waitForReply(primary, 'INFO replication', 'state=online');
      endpoint = await TcpProxy.start(`redis://127.0.0.1:${primary.port}`);
    });
    after('stop the servers', async () => {
      endpoint.close();
      await Promise.all([primary.stop(), replica.stop()]);
    });

    const fromSetup = (runSetup: RunSetup, edits?: Edit[], version?: 5 | 6) => () =>
      toConnection(runSetup(endpoint.url, edits, version));
    const fromClient = (name: keyof typeof clients) => () => clients[name]({ port: endpoint.port });

    describeScenarios(
      {
        async run(onSwitched) {
          await waitForReplication(primary);
          await send(primary, 'FAILOVER');
          await waitForReply(replica, 'INFO replication', 'role:master');
          endpoint.redirect(`redis://127.0.0.1:${replica.port}`);
          onSwitched();
        },
        connect: fromClient('ioredis 6'),
        heal: () => endpoint.dropConnections(),
      },
      [
        [
          'the setup charges each order once, and takes new ones',
          fromSetup(runGuideSetup),
          UNHARMED,
        ],
        ['so it does with ioredis 5', fromSetup(runGuideSetup, [], 5), UNHARMED],
        ["so does RedisStore's example", fromSetup(runDocstringSetup), UNHARMED],
        [
          'control: not without `reconnectOnError`',
          fromSetup(runGuideSetup, [NO_RECONNECT]),
          STUCK,
        ],
        ['limit: node-redis stays on the replica', fromClient('node-redis 6'), STUCK],
        ['limit: so does valkey-glide', fromClient('valkey-glide'), STUCK],
      ],
    );
  });

  describe('if an operator runs SENTINEL FAILOVER', () => {
    const sentinel = new SentinelHarness();
    const advice = /`(failoverDetector: .+?)`/.exec(guide('redis.md').text)?.[1] ?? '';

    /** Points the setup's client to the Sentinel, and adds `option` to its options. */
    const fromSetup = (option: string) => () => {
      const { port, sentinelGroup: name } = sentinel.address;
      const address = JSON.stringify({ name, sentinels: [{ host: '127.0.0.1', port }] });
      const edit: Edit = ['new Redis(url, {', `new Redis({ ...${address}, ...{ ${option} },`];
      return toConnection(runGuideSetup('unused', [edit]));
    };
    const fromNodeRedis = () => clients['node-redis 6'](sentinel.address);

    describeScenarios(
      {
        run: (onSwitched) =>
          sentinel.failOverAsPlanned(() => void sleep(REACTION_MS).then(onSwitched)),
        connect: fromNodeRedis,
      },
      [
        ['ioredis charges each order once with `failoverDetector`', fromSetup(advice), UNHARMED],
        ['control: twice without it', fromSetup(''), { charges: 20, newOrder: 'paid' }],
        ['node-redis charges each order once', fromNodeRedis, UNHARMED],
      ],
    );
  });
});
