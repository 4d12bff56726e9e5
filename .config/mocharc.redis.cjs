const isShared = Boolean(process.env.REDIS_URL);
if (isShared) {
  console.warn('REDIS_URL is set, so the specs that need their own redis-server will not run.');
}

module.exports = {
  ...require('../.mocharc.json'),
  spec: isShared
    ? ['spec/stores/redis/shared-server.redis.ts', 'spec/stores/redis/client-types.redis.ts']
    : 'spec/**/*.redis.ts',
  timeout: 60_000,
  // A failed failover spec leaves calls running, whose renewals can keep Mocha alive for an hour.
  exit: true,
};
