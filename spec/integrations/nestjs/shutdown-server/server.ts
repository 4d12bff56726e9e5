/* The application that ../deploy.ts stops. billing.ts and prepare-shutdown.ts come from nestjs.md. */
import 'reflect-metadata';
import { setTimeout as sleep } from 'node:timers/promises';
import { BullModule } from '@nestjs/bullmq';
import { Controller, Injectable, Param, Post, type DynamicModule } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { EventPattern, Transport } from '@nestjs/microservices';
import { Cron, CronExpression, ScheduleModule } from '@nestjs/schedule';
import { Redis } from 'ioredis';
import { IdempotencyModule } from 'mayfly-idempotency/nestjs';
import { PostgresStore } from 'mayfly-idempotency/postgres';
import { RedisStore } from 'mayfly-idempotency/redis';
import { Pool } from 'pg';
import { Billing, Connections } from './billing.js';
import { PaymentsService, report, setup } from './payments.service.js';
import { prepareShutdown } from './prepare-shutdown.js';

const { name, databaseUrl, connection, client, closesIn, skips, invoices } = setup;
const pool = new Pool({ connectionString: databaseUrl });
const redis = new Redis(connection);

@Controller()
class Orders {
  constructor(private readonly payments: PaymentsService) {}

  @Post(':id')
  pay(@Param('id') orderId: string) {
    return this.payments.charge(orderId);
  }

  @EventPattern(name)
  async payInTwoParts(orderId: string) {
    await this.payments.charge(`slow-deposit-${orderId}`);
    await this.payments.charge(`slow-balance-${orderId}`);
  }
}

@Injectable()
class Schedule {
  constructor(private readonly billing: Billing) {}

  @Cron(CronExpression.EVERY_SECOND)
  async bill() {
    await this.billing.chargeAll(invoices.splice(0));
  }
}

/** Keeps more queries running than the pool has connections. */
async function runReports(): Promise<void> {
  while (!pool.ending) await pool.query('select pg_sleep(0.2)');
}

async function closeClient(): Promise<void> {
  await sleep(300); // Stands for the application's other hooks.
  await (client === 'pg' ? pool.end() : redis.quit());
}

function createModule(): DynamicModule {
  const store =
    client === 'pg' ? new PostgresStore({ client: pool }) : new RedisStore({ client: redis });
  const isAsInGuide = client === 'pg' && closesIn === 'onApplicationShutdown';
  if (skips.includes('stopping work')) Reflect.deleteProperty(Billing.prototype, 'onModuleDestroy');
  if (skips.includes('draining')) Connections.prototype.onApplicationShutdown = () => pool.end();
  return {
    module: class AppModule {},
    imports: [
      BullModule.forRoot({ connection, prefix: name }),
      BullModule.registerQueue({ name: 'payments' }),
      ScheduleModule.forRoot(),
      ...(setup.hasLibrary ? [IdempotencyModule.forRoot({ store })] : []),
    ],
    controllers: [Orders],
    providers: [
      ...[PaymentsService, Billing, Schedule, { provide: Pool, useValue: pool }],
      isAsInGuide ? Connections : { provide: Connections, useValue: { [closesIn]: closeClient } },
    ],
  };
}

async function start(): Promise<void> {
  const app = await NestFactory.create(createModule(), { logger: false });
  prepareShutdown(app, skips);
  if (setup.work === 'messages with two calls') {
    app.connectMicroservice({ transport: Transport.REDIS, options: connection });
    await app.startAllMicroservices();
  }
  if (setup.hasFullPool) for (let count = 0; count < 20; count++) void runReports();
  await app.listen(0, '127.0.0.1');
  report('listening', await app.getUrl());
}

void start();
