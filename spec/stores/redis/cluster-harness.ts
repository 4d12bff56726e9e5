import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../support/engines/free-port.js';
import { startRedisServer, type RedisServer } from '../../support/engines/redis-server.js';
import { clients } from './clients.js';

const SLOT_RANGES = [
  ['0', '5460'],
  ['5461', '10922'],
  ['10923', '16383'],
] as const;

/** Provides a cluster with three primaries for the enclosing suite. */
export class ClusterHarness {
  /** The nodes of each shard, with the current primary first. */
  private readonly shards: RedisServer[][] = [];
  private readonly busPorts = new Map<RedisServer, string>();

  constructor(private readonly options: { withReplicas?: boolean; nodeTimeoutMs?: number } = {}) {
    before('start the cluster', async () => {
      for (const range of SLOT_RANGES) await this.addShard(range);
      await this.waitUntilHealthy();
    });
    after('stop the cluster', () => Promise.all(this.nodes.map((node) => node.stop())));
  }

  get nodes(): RedisServer[] {
    return [...this.busPorts.keys()];
  }

  get port(): number {
    return this.nodes[0]!.port;
  }

  /** Kills a primary, waits for its replica to take over, and restarts it as the new replica. */
  async failOver(shardIndex: number, onKilled: () => void): Promise<void> {
    const shard = this.shards[shardIndex % this.shards.length]!;
    const [primary, replica] = shard as [RedisServer, RedisServer];
    await primary.kill();
    onKilled();
    await waitForReply(replica, 'INFO replication', 'role:master');
    await primary.start();
    shard.reverse();
    await this.waitUntilHealthy();
  }

  private async addShard(range: readonly string[]): Promise<void> {
    const primary = await this.addNode();
    await send(primary, `CLUSTER ADDSLOTSRANGE ${range.join(' ')}`);
    if (!this.options.withReplicas) return;
    const replica = await this.addNode();
    const primaryId = await send(primary, 'CLUSTER MYID');
    await waitForReply(replica, 'CLUSTER NODES', primaryId);
    await send(replica, `CLUSTER REPLICATE ${primaryId}`);
    this.shards.push([primary, replica]);
  }

  private async addNode(): Promise<RedisServer> {
    const busPort = String(await freePort());
    const node = await startRedisServer({
      'cluster-enabled': 'yes',
      'cluster-port': busPort,
      'cluster-node-timeout': String(this.options.nodeTimeoutMs ?? 15_000),
      'repl-diskless-sync-delay': '0',
    });
    // Nodes with equal epochs change them later. A replica that misses its primary's last change
    // never wins an election.
    await send(node, `CLUSTER SET-CONFIG-EPOCH ${this.busPorts.size + 1}`);
    for (const [peer, peerBusPort] of this.busPorts) {
      await send(node, `CLUSTER MEET 127.0.0.1 ${peer.port} ${peerBusPort}`);
    }
    this.busPorts.set(node, busPort);
    return node;
  }

  private async waitUntilHealthy(): Promise<void> {
    for (const [, replica] of this.shards) {
      await waitForReply(replica!, 'INFO replication', 'master_link_status:up');
    }
    for (const node of this.nodes) await waitForReply(node, 'CLUSTER INFO', 'cluster_state:ok');
  }
}

export async function send({ port }: RedisServer, line: string): Promise<string> {
  const { command, close } = await clients['node-redis 4']({ port });
  return String(await command(...line.split(' ')).finally(close));
}

/** Waits until the replica has every write that `primary` has acknowledged so far. */
export async function waitForReplication({ port }: RedisServer): Promise<void> {
  const { command, close } = await clients['node-redis 4']({ port });
  // WAIT covers the replication stream up to this connection's last write. Key "b" is in shard 0.
  await command('SET', 'b', '');
  await command('WAIT', '1', '0').finally(close);
}

export async function waitForReply(
  node: RedisServer,
  line: string,
  expected: string,
): Promise<void> {
  let reply = '';
  for (let attempt = 0; attempt < 900; attempt++) {
    // Sentinel closes a server's connections when it changes the server's role.
    reply = await send(node, line).catch(String);
    if (reply.includes(expected)) return;
    await sleep(100);
  }
  throw new Error(`${line} never contained ${expected}. The last reply was: ${reply}`);
}
