import { context } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { IORedisInstrumentation } from '@opentelemetry/instrumentation-ioredis';
import {
  BasicTracerProvider,
  InMemorySpanExporter,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-base';
import { expect } from 'chai';
import type { Redis } from 'ioredis';
import { randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { makeIdempotent } from '../../../lib/index.js';
import { RedisStore } from '../../../lib/stores/redis/index.js';
import { guide } from '../../support/docs/pages.js';
import { runEditedExample } from '../../support/docs/run-guide-example.js';
import { startRedisServer, type RedisServer } from '../../support/engines/redis-server.js';

const RESULT = 'private-receipt';

describe("redis.md: results in OpenTelemetry's ioredis spans", () => {
  const advice = /`(dbStatementSerializer: .+?)`/.exec(guide('redis.md').text)?.[1] ?? '';
  const exporter = new InMemorySpanExporter();
  const provider = new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
  let instrumentation: IORedisInstrumentation;
  let server: RedisServer;
  let client: Redis;

  before('instrument ioredis', async () => {
    context.setGlobalContextManager(new AsyncLocalStorageContextManager());
    instrumentation = new IORedisInstrumentation();
    instrumentation.setTracerProvider(provider);
    server = await startRedisServer();
    // The instrumentation patches ioredis on the next `require`, even if it is already loaded.
    const ioredis = createRequire(__filename)('ioredis') as { Redis: typeof Redis };
    client = new ioredis.Redis(server.port, '127.0.0.1');
  });
  after(async () => {
    instrumentation.disable();
    context.disable();
    client.disconnect();
    await server.stop();
  });

  /** Traces a first call and a replay, and returns everything that their spans recorded. */
  async function tracePayment(option: string): Promise<string> {
    const { config } = await runEditedExample<{ config: object }>(
      `export const config = { ${option} };`,
    );
    instrumentation.setConfig(config);
    exporter.reset();
    const pay = makeIdempotent(async () => RESULT, {
      namespace: randomUUID(),
      key: () => 'o-1',
      store: new RedisStore({ client }),
    });

    await provider.getTracer('spec').startActiveSpan('request', async (span) => {
      await pay();
      await pay();
      span.end();
    });

    await provider.forceFlush();
    const spans = exporter.getFinishedSpans();
    expect(spans.map(({ name }) => name)).to.include('evalsha');
    return JSON.stringify(
      spans.map(({ attributes, events, status }) => [attributes, events, status]),
    );
  }

  it('`dbStatementSerializer` keeps the result out', async () => {
    expect(await tracePayment(advice)).not.to.include(RESULT);
  });

  it('control: the default settings record it', async () => {
    expect(await tracePayment('')).to.include(RESULT);
  });
});
