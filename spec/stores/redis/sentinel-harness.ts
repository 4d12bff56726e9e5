import { startRedisServer, type RedisServer } from '../../support/engines/redis-server.js';
import type { ConnectOptions } from './clients.js';
import { send, waitForReplication, waitForReply } from './cluster-harness.js';

const GROUP = 'orders';

/** Provides a primary, a replica and a Sentinel with default timeouts for the enclosing suite. */
export class SentinelHarness {
  private primary!: RedisServer;
  private replica!: RedisServer;
  private sentinel!: RedisServer;

  constructor() {
    before('start Sentinel', async () => {
      this.primary = await startRedisServer({ 'repl-diskless-sync-delay': '0' });
      this.replica = await startRedisServer();
      this.sentinel = await startRedisServer({}, { isSentinel: true });
      await send(this.replica, `REPLICAOF 127.0.0.1 ${this.primary.port}`);
      await waitForReply(this.replica, 'INFO replication', 'master_link_status:up');
      await send(this.sentinel, `SENTINEL MONITOR ${GROUP} 127.0.0.1 ${this.primary.port} 1`);
      await waitForReply(this.sentinel, `SENTINEL REPLICAS ${GROUP}`, 'master-link-status,ok');
    });
    after('stop Sentinel', () =>
      Promise.all([this.sentinel, this.replica, this.primary].map((server) => server.stop())),
    );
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
