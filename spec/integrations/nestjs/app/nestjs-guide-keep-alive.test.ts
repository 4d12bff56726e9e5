import { Agent, get, type Server } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Controller, Get } from '@nestjs/common';
import { ExpressAdapter } from '@nestjs/platform-express';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { prepareShutdown } from '../src/prepare-shutdown.js';
import { compile, deferred } from './support.js';

@Controller()
class Reports {
  readonly started = deferred();

  @Get()
  async build(): Promise<void> {
    this.started.resolve();
    await sleep(200);
  }
}

/** Whether the application closes, if a load balancer keeps its connection after a last request. */
async function closesInTime(
  adapter: ExpressAdapter | FastifyAdapter,
  followsGuide: boolean,
): Promise<boolean> {
  const app = (await compile({ controllers: [Reports] })).createNestApplication(adapter);
  await app.listen(0, '127.0.0.1');
  const server: Server = app.getHttpServer();
  server.keepAliveTimeout = 72_000; // Fastify's default
  const agent = new Agent({ keepAlive: true });
  get(await app.getUrl(), { agent }, (response) => response.resume());
  await app.get(Reports).started.promise;
  if (followsGuide) {
    prepareShutdown(app, ['enabling hooks']);
    // A real signal would stop the test runner.
    process.rawListeners('SIGTERM').at(-1)!('SIGTERM');
  }

  const closing = app.close().then(() => true);
  const isClosed = await Promise.race([
    closing,
    sleep(followsGuide ? 10_000 : 2000, false, { ref: false }),
  ]);
  agent.destroy();
  await closing;
  return isClosed;
}

describe('nestjs.md: a connection that becomes idle during the shutdown', () => {
  const closeBoth = (followsGuide: boolean) =>
    Promise.all([
      closesInTime(new ExpressAdapter(), followsGuide),
      closesInTime(new FastifyAdapter(), followsGuide),
    ]);

  it('is ended on Express and Fastify', async () => {
    expect(await closeBoth(true)).toEqual([true, true]);
  });

  it('holds both servers without the listener', async () => {
    expect(await closeBoth(false)).toEqual([false, false]);
  });
});
