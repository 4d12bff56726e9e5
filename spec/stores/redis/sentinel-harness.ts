import { startRedisServer, type RedisServer } from '../../support/engines/redis-server.js';
import { startGroup } from '../../support/engines/startup.js';
import type { ConnectOptions } from './clients.js';
import { send, waitForReplication, waitForReply } from './cluster-harness.js';

const GROUP = 'orders';

export function startSentinelGroup() {
  return startGroup(async (onStop) => {
    const primary = await startRedisServer({ 'repl-diskless-sync-delay': '0' });
    onStop(() => primary.stop());
    const replica = await startRedisServer();
    onStop(() => replica.stop());
    const sentinel = await startRedisServer({}, { isSentinel: true });
    onStop(() => sentinel.stop());
    return { primary, replica, sentinel };
  });
}

/** Provides a primary, a replica and a Sentinel with default timeouts for the enclosing suite. */
export class SentinelHarness {
  private primary!: RedisServer;
  private replica!: RedisServer;
  private sentinel!: RedisServer;

  constructor() {
    let stop: (() => Promise<void>) | undefined;
    before('start Sentinel', async () => {
      const group = await startSentinelGroup();
      ({ primary: this.primary, replica: this.replica, sentinel: this.sentinel, stop } = group);
      await send(this.replica, `REPLICAOF 127.0.0.1 ${this.primary.port}`);
      await waitForReply(this.replica, 'INFO replication', 'master_link_status:up');
      await send(this.sentinel, `SENTINEL MONITOR ${GROUP} 127.0.0.1 ${this.primary.port} 1`);
      await waitForReply(this.sentinel, `SENTINEL REPLICAS ${GROUP}`, 'master-link-status,ok');
    });
    after('stop Sentinel', () => stop?.());
  }

  get address(): ConnectOptions {
    return { port: this.sentinel.port, sentinelGroup: GROUP };
  }

  /** Kills the primary once its writes are replicated, and waits for the replica to take over. */
  async failOver(onKilled: () => void): Promise<void> {
    await waitForReplication(this.primary);
    await this.primary.kill();
    onKilled();
    await waitForReply(this.replica, 'INFO replication', 'role:master');
  }

  /**
   * Runs `SENTINEL FAILOVER`, and calls `onSwitched` once Sentinel has announced the new primary.
   * The old one accepts writes until Sentinel demotes it, which is when this resolves.
   */
  async failOverAsPlanned(onSwitched: () => void): Promise<void> {
    await waitForReplication(this.primary);
    await send(this.sentinel, `SENTINEL FAILOVER ${GROUP}`);
    await waitForReply(this.sentinel, `SENTINEL MASTER ${GROUP}`, `,port,${this.replica.port},`);
    onSwitched();
    await waitForReply(this.primary, 'INFO replication', 'role:slave');
  }
}
