/*
 * Released versions have stored these results and checkpoints, and share these names with other
 * copies of the package. If a spec here fails, fix the code. See "What a release freezes" in
 * CONTRIBUTING.md.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { INestApplicationContext } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { expect } from 'chai';
import { Exclude, Expose, Transform, Type } from 'class-transformer';
import {
  discardResult,
  IdempotencyInProgressError,
  instanceCodec,
  isReplayedError,
  jsonCodec,
  makeIdempotent,
  MemoryStore,
  type IdempotencyEvent,
  type IdempotencyRecord,
  type ResultCodec,
  type SharedOptions,
} from '../lib/index.js';
import { header, responseCodec } from '../lib/integrations/http/index.js';
import { IDEMPOTENCY_STORE, IdempotencyModule } from '../lib/integrations/nestjs/index.js';
import { manualClock, withIdempotencyOverrides } from '../lib/testing/index.js';
import { captureWarnings } from './support/capture-warnings.js';
import { expectRejection } from './support/expect-rejection.js';

type Options = Pick<SharedOptions, 'codec' | 'recordErrorIf'>;
type Stored = Partial<IdempotencyRecord>;

const bytesCodec: ResultCodec<Uint8Array> = {
  name: 'bytes',
  encode: (bytes) => bytes,
  decode: (stored) => new Uint8Array(stored as Uint8Array),
};

const protect = (store: MemoryStore, run: () => unknown, options: Options) =>
  makeIdempotent(async (_context?: object) => run(), {
    ...{ namespace: 'pay', key: () => 'o-1', lease: 60, store },
    ...options,
  });

/** Returns the fields of the record that describe the outcome of `run`. */
async function write(run: () => unknown, options: Options = {}): Promise<Stored> {
  const store = new MemoryStore();
  await Promise.allSettled([protect(store, run, options)()]);
  const { id, claimToken, completedAtMs, expiresAtMs, ...outcome } = store.records()[0]!;
  return outcome;
}

function replay(stored: Stored, options: Options = {}): Promise<unknown> {
  const store = new MemoryStore();
  store.seed({ id: 'pay#o-1', status: 'COMPLETED', ...stored });
  return protect(store, () => 'ran again', options)();
}

describe('the frozen format of a result', () => {
  class Money {
    cents = 5;
  }
  const tagged = (tag: string): Stored => ({ result: `{"$mayfly":${tag}}` });
  const results: [title: string, value: unknown, stored: Stored, options?: Options][] = [
    ['undefined', undefined, {}],
    ['null, with any codec', null, { result: 'null' }, { codec: bytesCodec }],
    ['plain JSON', { b: [1], a: 'é' }, { result: '{"b":[1],"a":"é"}' }],
    ['a bigint', -12n, tagged('["bigint","-12"]')],
    ['a Date', new Date(1), tagged('["Date","1970-01-01T00:00:00.001Z"]')],
    ['an invalid Date', new Date(NaN), tagged('["Date","invalid"]')],
    ['a Buffer', Buffer.of(251, 255), tagged('["Buffer","+/8="]')],
    ['a Uint8Array', Uint8Array.of(251, 255), tagged('["Uint8Array","+/8="]')],
    ['a Map', new Map([['a', 1]]), tagged('["Map",[["a",1]]]')],
    ['a Set', new Set([1n]), tagged('["Set",[{"$mayfly":["bigint","1"]}]]')],
    [
      'data that looks like a tag',
      { $mayfly: 1, a: 2 },
      tagged('["Object",{"_$mayfly":1,"_a":2}]'),
    ],
    ['an instance', new Money(), { result: '{"cents":5}' }, { codec: instanceCodec(Money) }],
    [
      'bytes',
      Uint8Array.of(1),
      { result: Uint8Array.of(1), encoding: 'bytes' },
      { codec: bytesCodec },
    ],
  ];
  for (const [title, value, stored, options] of results) {
    it(`that is ${title}`, async () => {
      expect(await write(() => value, options)).to.deep.equal({ status: 'COMPLETED', ...stored });
      expect(await replay(stored, options)).to.deep.equal(value);
    });
  }

  it('that is a Response', async () => {
    const options = { codec: responseCodec };
    const stored = {
      result: '{"status":201,"headers":[["a","b"]],"body":"b2s="}',
      encoding: 'response',
    };
    const original = new Response(Buffer.from('ok'), { status: 201, headers: { a: 'b' } });

    const replayed = (await replay(stored, options)) as Response;

    expect(await write(() => original, options)).to.deep.equal({ status: 'COMPLETED', ...stored });
    expect([replayed.status, replayed.headers.get('a'), await replayed.text()]).to.deep.equal([
      201,
      'b',
      'ok',
    ]);
  });

  it('that is not stored', async () => {
    expect(await write(() => 1, { codec: discardResult })).to.deep.equal({ status: 'COMPLETED' });
    await captureWarnings(async () => {
      expect(await write(() => Symbol())).to.deep.equal({
        status: 'COMPLETED',
        resultOmitted: 'not-encodable',
      });
    });
  });

  it('that is an error', async () => {
    const fields = {
      name: 'Declined',
      code: 'c',
      statusCode: 402,
      expose: true,
      response: { a: 1 },
    };
    const stored: Stored = { status: 'FAILED', error: { message: 'No', ...fields } };
    const decline = () => Promise.reject(Object.assign(new Error('No'), fields));

    expect(await write(decline, { recordErrorIf: () => true })).to.deep.equal(stored);
    expect(await expectRejection(replay(stored))).to.deep.include(stored.error);
  });

  it("names each codec, for a user's codec that wraps one", () => {
    const codecs = [jsonCodec, instanceCodec(Money), discardResult, responseCodec];

    expect(codecs.map(({ name }) => name)).to.deep.equal(['json', 'json', 'discard', 'response']);
  });
});

describe("the frozen format of a NestJS application's result", () => {
  const registry = Symbol.for('mayfly-idempotency.class-registry.v1');
  let app: INestApplicationContext;
  before(async () => {
    const module = IdempotencyModule.forRoot({ store: new MemoryStore() });
    // eslint-disable-next-line @typescript-eslint/no-unsafe-class-instance-assignment -- NestJS declares its options as a class
    app = await NestFactory.createApplicationContext(module, { logger: false });
  });
  after(async () => {
    await app.close();
    // The registry outlives the application, and would affect other specs.
    Reflect.deleteProperty(globalThis, registry);
  });

  @Exclude()
  class Member {
    @Expose() name = 'Ada';
    @Expose() id = 1;
    @Exclude() declare password: string;
    @Transform(String) declare phone: string;
    @Type(() => Date) declare joined: Date;
  }
  class Owner extends Member {
    @Exclude() declare pin: string;
  }
  class Guest extends Member {}

  const classIds = [
    [Member, 'Member#c93dee2c1f10'],
    [Owner, 'Owner#ae2594b42024'],
    [Guest, 'extends Member#c93dee2c1f10'],
  ] as const;
  for (const [type, classId] of classIds) {
    it(`of the class ${type.name}`, async () => {
      const result = `{"$mayfly":["Instance",["${classId}",{"name":"Ada","id":1}]]}`;

      expect(await write(() => new type())).to.deep.equal({ status: 'COMPLETED', result });
      expect(await replay({ result })).to.be.instanceOf(type === Guest ? Member : type);
    });
  }

  it('shares its registry and injection token with other copies of the package', () => {
    expect(globalThis).to.have.property(registry);
    expect(IDEMPOTENCY_STORE).to.equal(Symbol.for('mayfly-idempotency.nestjs.store'));
  });
});

describe('the frozen format of durable steps', () => {
  type Checkpoints = Record<string, unknown>;

  /** Like the durable execution SDK, skips a step that has a checkpoint, and saves one as JSON. */
  function execute(
    saved: Checkpoints,
    store: MemoryStore,
    run: () => unknown,
    options: Options = {},
  ) {
    const checkpoint = async (name: string, fn: () => Promise<unknown>): Promise<unknown> => {
      if (!(name in saved)) saved[name] = JSON.parse(JSON.stringify(await fn()));
      return saved[name];
    };
    const context: object = {
      lambdaContext: { getRemainingTimeInMillis: () => 900_000 },
      executionContext: { durableExecutionArn: 'arn' },
      step: (name: string, fn: () => Promise<unknown>) => checkpoint(`step ${name}`, fn),
      runInChildContext: (name: string, fn: (child: object) => Promise<unknown>) =>
        checkpoint(`child ${name}`, () => fn(context)),
    };
    const pay = protect(store, run, options);
    return withIdempotencyOverrides({ clock: manualClock(1000) }, () => pay(context));
  }

  const describeSteps = (token: string): Checkpoints => ({
    'step idempotency-token': { token, waitUntilMs: 1000 },
    'step idempotency-claim': {
      claim: {
        ...{ id: 'pay#o-1', status: 'INPROGRESS', claimToken: token },
        ...{ inProgressUntilMs: 61_000, expiresAtMs: 3_601_000 },
      },
    },
    'step idempotency-complete': null,
    'child idempotent': { status: 'executed', encoded: { result: '"paid"' } },
  });

  it('in a first call, in order', async () => {
    const [saved, store] = [{}, new MemoryStore()];

    await execute(saved, store, () => 'paid');

    const token = store.records()[0]!.claimToken!;
    expect(token).to.match(/^arn#[\da-f-]{36}$/);
    expect(Object.entries(saved)).to.deep.equal(Object.entries(describeSteps(token)));
  });

  it('in a call that resumes after its claim', async () => {
    const saved = Object.fromEntries(Object.entries(describeSteps('arn#t')).slice(0, 2));
    const store = new MemoryStore();
    store.seed((saved['step idempotency-claim'] as { claim: IdempotencyRecord }).claim);

    expect(await execute(saved, store, () => 'paid')).to.equal('paid');
    expect(store.records()[0]).to.include({ status: 'COMPLETED', claimToken: 'arn#t' });
  });

  const error = { name: 'Declined', message: 'No' };
  const duplicates: [record: Stored, checkpoint: object, outcome: object][] = [
    [
      { status: 'COMPLETED', completedAtMs: 5, result: Uint8Array.of(251), encoding: 'bytes' },
      { status: 'replayed', completedAtMs: 5, encoded: { encoding: 'bytes' }, base64: '+w==' },
      { 0: 251 },
    ],
    [
      { status: 'INPROGRESS', claimToken: 'x-12345678', inProgressUntilMs: 1500 },
      { status: 'in-progress', untilMs: 1500, retryAfterMs: 500, ref: '12345678' },
      {
        name: IdempotencyInProgressError.name,
        until: new Date(1500),
        retryAfterMs: 500,
        ref: '12345678',
      },
    ],
    [{ status: 'FAILED', error }, { status: 'failed', error }, error],
  ];
  for (const [record, checkpoint, outcome] of duplicates) {
    it(`in a duplicate that finds a record with the status ${record.status!}`, async () => {
      const options = { codec: bytesCodec };
      const saved: Checkpoints = {};
      const store = new MemoryStore();
      store.seed({ id: 'pay#o-1', status: 'COMPLETED', ...record });

      await Promise.allSettled([execute(saved, store, () => 'ran again', options)]);
      const resumed = await execute(
        { 'child idempotent': checkpoint },
        new MemoryStore(),
        () => 'ran again',
        options,
      ).catch((thrown: unknown) => thrown);

      expect(saved).to.deep.include({
        'step idempotency-claim': checkpoint,
        'child idempotent': checkpoint,
      });
      expect(resumed).to.deep.include(outcome);
    });
  }
});

describe('the frozen name of', () => {
  it('the diagnostics channel', async () => {
    const types: string[] = [];
    const listener = (event: unknown): void => void types.push((event as IdempotencyEvent).type);

    subscribe('mayfly-idempotency', listener);
    await write(() => 1).finally(() => unsubscribe('mayfly-idempotency', listener));

    expect(types).to.deep.equal(['claimed', 'completed']);
  });

  // With another key, one copy would miss the other's store, test overrides and running calls.
  it('the state that copies of the package share', () => {
    const state: unknown = Reflect.get(globalThis, Symbol.for('mayfly-idempotency.state.v2'));

    expect(state).to.include.all.keys(
      ...['defaults', 'priorities', 'testOverrides', 'unfinishedCalls', 'warnings'],
      ...['classDefaults', 'methods', 'namespaceUsers', 'uncalledMethods'],
    );
  });

  it("the symbols by which copies recognize each other's values", () => {
    const request = { method: 'POST', url: '/', headers: { key: 'k' } };
    const key = header('key', { scope: 'public' })(request);

    expect(Symbol.for('mayfly-idempotency.request-traits') in key).to.equal(true);
    expect(Symbol.for('mayfly-idempotency.json-codec') in jsonCodec).to.equal(true);
    expect(isReplayedError({ [Symbol.for('mayfly-idempotency.replayed-error')]: true })).to.equal(
      true,
    );
  });
});
