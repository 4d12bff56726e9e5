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
