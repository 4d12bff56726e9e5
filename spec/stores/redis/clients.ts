import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { RedisClientLike } from '../../../lib/stores/redis/index.js';

// The clients are installed by install.sh. The project must compile without them, so the methods
// that specs use are declared here. client-types.redis.ts checks the real types.

export interface ConnectedClient {
  readonly client: RedisClientLike;
  /** Sends a raw command. Not available on cluster clients. */
  command(...args: readonly string[]): Promise<unknown>;
  close(): void;
}

export interface ConnectOptions {
  readonly port: number;
  /** Whether to create a cluster client. */
  readonly cluster?: boolean;
  /** Connects to this group through the Sentinel at `port`, with the guide's client settings. */
  readonly sentinelGroup?: string;
  /** Options to pass to the client library. */
  readonly clientOptions?: object;
}

export type Connect = (setting: ConnectOptions) => Promise<ConnectedClient>;

interface NodeRedisClient extends Extract<RedisClientLike, { evalSha: unknown }> {
  on(event: 'error', listener: () => void): unknown;
  connect(): Promise<unknown>;
  sendCommand(args: readonly string[]): Promise<unknown>;
  disconnect(): Promise<unknown>;
  destroy(): Promise<unknown>;
}

interface IoredisClient extends Extract<RedisClientLike, { evalsha: unknown }> {
  on(event: 'error', listener: () => void): unknown;
  connect(): Promise<unknown>;
  call(...args: readonly string[]): Promise<unknown>;
  disconnect(): void;
}

interface GlideClient extends Extract<RedisClientLike, { customCommand: unknown }> {
  close(): void;
}

const HOST = '127.0.0.1';
const load = createRequire(join(__dirname, 'package.json'));

function nodeRedis(version: number): Connect {
  return async ({ port, cluster = false, sentinelGroup, clientOptions }) => {
    const redis = load(`node-redis-${String(version)}`) as Record<
      'createClient' | 'createCluster' | 'createSentinel',
      (options: object) => NodeRedisClient
    >;
    if (sentinelGroup !== undefined) {
      const sentinelRootNodes = [{ host: HOST, port }];
      const client = redis.createSentinel({
        name: sentinelGroup,
        sentinelRootNodes,
        reserveClient: true,
        ...clientOptions,
      });
      client.on('error', () => undefined);
      await client.connect();
      return {
        client,
        command: (...args) => client.sendCommand(args),
        close: () => void client.destroy(),
      };
    }
    const socket = { host: HOST, port, reconnectStrategy: () => 20 };
    const client = cluster
      ? redis.createCluster({ rootNodes: [{ socket }], ...clientOptions })
      : redis.createClient({ socket, ...clientOptions });
    client.on('error', () => undefined);
    await client.connect();
    return {
      client,
      command: (...args) => client.sendCommand(args),
      close: () => void client.disconnect().catch(() => undefined),
    };
  };
}

function ioredis(version: number): Connect {
  return async ({ port, cluster = false, sentinelGroup, clientOptions }) => {
    const { Redis, Cluster } = load(`ioredis-${String(version)}`) as {
      readonly Redis: new (options: object) => IoredisClient;
      readonly Cluster: new (nodes: readonly object[], options: object) => IoredisClient;
    };
    const address = { host: HOST, port };
    const topology =
      sentinelGroup === undefined
        ? { retryStrategy: () => 20 }
        : { name: sentinelGroup, sentinels: [address], failoverDetector: version >= 6 };
    const options = { lazyConnect: true, ...topology, ...clientOptions };
    const client = cluster
      ? new Cluster([address], options)
      : new Redis({ ...address, ...options });
    client.on('error', () => undefined);
    await client.connect();
    return {
      client,
      command: (...args) => client.call(...args),
      close: () => {
        client.disconnect();
      },
    };
  };
}

const glide: Connect = async ({ port, cluster = false, clientOptions }) => {
  const { GlideClient, GlideClusterClient, Logger } = load('@valkey/valkey-glide') as Record<
    'GlideClient' | 'GlideClusterClient',
    { createClient(options: object): Promise<GlideClient> }
  > & { readonly Logger: { setLoggerConfig(level: 'off'): void } };
  Logger.setLoggerConfig('off');
  const options = { addresses: [{ host: HOST, port }], requestTimeout: 5000, ...clientOptions };
  const client = await (cluster ? GlideClusterClient : GlideClient).createClient(options);
  return {
    client,
    command: (...args) => client.customCommand(args),
    close: () => {
      client.close();
    },
  };
};

export const clients = {
  'node-redis 4': nodeRedis(4),
  'node-redis 5': nodeRedis(5),
  'node-redis 6': nodeRedis(6),
  'ioredis 5': ioredis(5),
  'ioredis 6': ioredis(6),
  'valkey-glide': glide,
} satisfies Readonly<Record<string, Connect>>;
