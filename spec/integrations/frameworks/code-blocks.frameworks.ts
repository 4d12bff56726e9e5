import { Redis } from 'ioredis';
import { describeBlocks } from '../../support/docs/blocks.js';
import { environment } from './environment.js';

/** The Redis setup sends no commands. redis-guide.redis.ts runs it against a server. */
class LazyRedis extends Redis {
  constructor(url: string, options: object) {
    super(url, { ...options, lazyConnect: true });
  }
}

describe('the framework examples in the guides', () => {
  describeBlocks({
    ...environment,
    load: (name) => (name === 'ioredis' ? { Redis: LazyRedis } : environment.load(name)),
    folder: __dirname,
  });
});
