beforeEach(() => jest.resetModules());
afterEach(() => jest.useRealTimers());

for (const load of ['first', 'second']) {
  test(`the default store uses the SDK mock of the ${load} load`, async () => {
    const sdk = require('@aws-sdk/client-dynamodb');
    sdk.DynamoDBClient.prototype.send = jest.fn(async () => ({}));

    await require('./handler.js').handler({ orderId: `${process.env.ORDER_ID}-${load}` });

    expect(sdk.DynamoDBClient.prototype.send).toHaveBeenCalledTimes(2);
  }, 60_000);
}

test('asynchronous fake timers renew the lease and expire the result', async () => {
  jest.useFakeTimers();
  const { makeIdempotent, MemoryStore } = require('mayfly-idempotency');
  const work = jest.fn(() => new Promise((resolve) => setTimeout(resolve, 60_000)));
  const run = makeIdempotent(work, { namespace: 'slow', store: new MemoryStore() });

  const first = run('o-1');
  await jest.advanceTimersByTimeAsync(59_000);
  await expect(run('o-1')).rejects.toMatchObject({ code: 'ERR_IDEMPOTENCY_IN_PROGRESS' });
  await jest.advanceTimersByTimeAsync(3_602_000);
  await Promise.all([first, run('o-1'), jest.advanceTimersByTimeAsync(60_000)]);

  expect(work).toHaveBeenCalledTimes(2);
}, 60_000);

test('an automatic mock of a store gets an error that points to MemoryStore', async () => {
  const { makeIdempotent } = require('mayfly-idempotency');
  const { DynamoDBStore } = jest.createMockFromModule('mayfly-idempotency/dynamodb');
  const run = makeIdempotent(jest.fn(), { namespace: 'mocked', store: new DynamoDBStore() });

  await expect(run('o-1')).rejects.toThrow(/claim\(\) must return .* `new MemoryStore\(\)`/);
}, 60_000);

async function expectOneChargePerOrder() {
  const { makeIdempotent, MemoryStore } = require('mayfly-idempotency');
  const { withIdempotencyOverrides } = require('mayfly-idempotency/testing');
  const charged = [];
  // The default key hashes the order, so it depends on `crypto` too.
  const pay = makeIdempotent(async ({ id }) => charged.push(id), { namespace: 'pay' });

  await withIdempotencyOverrides({ store: new MemoryStore() }, async () => {
    expect([await pay({ id: 'o-1' }), await pay({ id: 'o-1' })]).toEqual([1, 1]);
    expect(await Promise.allSettled([pay({ id: 'o-2' }), pay({ id: 'o-2' })])).toMatchObject([
      { value: 2 },
      { reason: { code: 'ERR_IDEMPOTENCY_IN_PROGRESS' } },
    ]);
  });

  expect(charged).toEqual(['o-1', 'o-2']);
}

for (const [name, member, factory] of [
  ['node:crypto', 'createHash'],
  [
    'crypto',
    'randomUUID',
    () => ({ ...jest.requireActual('crypto'), randomUUID: jest.fn(() => 'id-1') }),
  ],
  ['timers/promises', 'setTimeout', () => ({ setTimeout: jest.fn() })],
  ['util', 'promisify', () => ({ promisify: jest.fn() })],
]) {
  test(`a mock of ${member} from ${name} reaches the test, but not the library`, async () => {
    jest.doMock(name, factory);
    try {
      await expectOneChargePerOrder();

      expect(jest.isMockFunction(require(name)[member])).toBe(true);
    } finally {
      jest.dontMock(name);
    }
  }, 60_000);
}

test('the package loads without process.getBuiltinModule, as on Node.js 22.2', async () => {
  const { getBuiltinModule } = process;
  process.getBuiltinModule = undefined;
  try {
    await expectOneChargePerOrder();
  } finally {
    process.getBuiltinModule = getBuiltinModule;
  }
}, 60_000);
