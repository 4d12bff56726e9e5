// An application that follows the guides' recipes. `deploy.ts` bundles it with their code.
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Channel } from 'amqplib';
import { Redis } from 'ioredis';
import { configureIdempotency } from '../../../lib/index.js';
import { RedisStore } from '../../../lib/stores/redis/index.js';
import { payments } from '../../support/docs/sample-app/orders.js';

export interface Settings {
  readonly server?: 'express' | 'fastify' | undefined;
  /** Runs the RabbitMQ consumer instead of the BullMQ worker. */
  readonly rabbitMq?: { readonly url: string; readonly losesChannel: boolean } | undefined;
  readonly signal: 'SIGTERM' | 'SIGINT';
  readonly redisPort: number;
  readonly providerUrl: string;
}

interface Worker {
  close(): Promise<void>;
}

interface Recipes {
  readonly billing: typeof payments;
  startWorker(connection: object): Worker;
  startConsumer(channel: Channel): Promise<Worker>;
  shutDownOnSigterm(server: Server | undefined, close: () => unknown, worker: Worker): void;
}

export async function main(recipes: Recipes, settings: Settings): Promise<void> {
  const address = { host: '127.0.0.1', port: settings.redisPort };
  const client = new Redis(address);
  configureIdempotency({ store: new RedisStore({ client }) });
  payments.charge = async ({ id }) => (await fetch(`${settings.providerUrl}/${id}`)).text();

  const pay = () => recipes.billing.charge({ id: 'web', amount: 5 });
  const server = settings.server && (await startServer(settings.server, pay));
  const { rabbitMq, signal } = settings;
  const connection = rabbitMq && (await (await import('amqplib')).connect(rabbitMq.url));
  const channel = await connection?.createChannel();
  const worker = channel ? await recipes.startConsumer(channel) : recipes.startWorker(address);
  if (rabbitMq?.losesChannel) process.once(signal, () => void channel!.close());

  recipes.shutDownOnSigterm(
    server,
    () => Promise.all([client.quit(), connection?.close()]),
    worker,
  );
  // Without the recipe, a listener would keep the signal from ending the process.
  if (process.listenerCount(signal) > 0) process.once(signal, () => console.log('stopping'));
  console.log(`started ${(server?.address() as AddressInfo | undefined)?.port}`);
}

async function startServer(framework: string, pay: () => Promise<string>): Promise<Server> {
  if (framework === 'fastify') {
    const app = (await import('fastify')).default().post('/', pay);
    await app.listen({ host: '127.0.0.1', port: 0 });
    return app.server;
  }
  const app = (await import('express')).default();
  const server = app
    .post('/', async (_, response) => response.end(await pay()))
    .listen(0, '127.0.0.1');
  server.keepAliveTimeout = 72_000; // Fastify's default, which outlasts a load balancer's.
  await once(server, 'listening');
  return server;
}
