import { createRequire } from 'node:module';
import type { RedisClientLike } from '../../../lib/stores/redis/index.js';
import { runDocstringExample } from '../../support/docs/run-docstring-example.js';
import {
  runGuideExample,
  type Edit,
  type EditedExampleOptions,
} from '../../support/docs/run-guide-example.js';

/** Runs an example that connects to `url`, by default with ioredis 6. */
export type RunSetup = (
  url: string,
  edits?: readonly Edit[],
  ioredisVersion?: 5 | 6,
  onLog?: (line: string) => void,
) => Promise<{ client: RedisClientLike & { disconnect(): void } }>;

export const runGuideSetup: RunSetup = (url, edits = [], version, onLog) =>
  runGuideExample(
    'redis.md',
    'new RedisStore',
    toOptions(url, [...edits, ['const client', 'export $&']], version, onLog),
  );

export const runDocstringSetup: RunSetup = (url, edits = [], version, onLog) =>
  runDocstringExample('redis-store.ts', toOptions(url, edits, version, onLog));

function toOptions(
  url: string,
  edits: readonly Edit[],
  version = 6,
  onLog?: (line: string) => void,
): EditedExampleOptions {
  return {
    edits: [["process.env['REDIS_URL']", `'${url}'`], ...edits],
    load: () => createRequire(__filename)(`ioredis-${version}`),
    ...(onLog && { onLog }),
  };
}
