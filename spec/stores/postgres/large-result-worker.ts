import { createRequire } from 'node:module';
import { makeIdempotent } from '../../../lib/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import type { PgPool } from './test-database.js';

/** The input of this program, which makes one call whose result is `text`, `count` times over. */
export interface WorkerPlan {
  readonly url: string;
  /** A path from which pg resolves. */
  readonly packagesPath: string;
  readonly text: string;
  readonly count: number;
}

const { url, packagesPath, text, count } = JSON.parse(process.argv[2]!) as WorkerPlan;
const pg = createRequire(packagesPath)('pg') as { readonly Pool: new (options: object) => PgPool };
const client = new pg.Pool({ connectionString: url });
const options = { namespace: 'report', key: () => text, store: new PostgresStore({ client }) };

void makeIdempotent(async () => text.repeat(count), options)().finally(() => client.end());
