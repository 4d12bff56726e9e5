import { expect } from 'chai';
import { startPgBouncer } from '../../stores/postgres/pgbouncer.js';
import { itStopsHungServer } from './failed-start.js';
import { startOnTakenPort } from './port-faults.js';
import { startPostgresServer } from './postgres-server.js';

describe('starting', () => {
  if (process.env['DATABASE_URL']) return;

  for (const [name, start] of Object.entries({
    PostgreSQL: () => startPostgresServer(),
    PgBouncer: () => startPgBouncer(5432),
  })) {
    describe(name, () => {
      it('reports a port that is taken', async () => {
        expect(await startOnTakenPort(start)).to.match(/exited.*already in use/s);
      });

      itStopsHungServer(start);
    });
  }
});
