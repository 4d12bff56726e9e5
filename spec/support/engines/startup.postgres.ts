import { expect } from 'chai';
import { startPgBouncer } from '../../stores/postgres/pgbouncer.js';
import { startOnTakenPort } from './port-faults.js';
import { startPostgresServer } from './postgres-server.js';

describe('starting a server on a port that is taken', () => {
  if (process.env['DATABASE_URL']) return;

  for (const [name, start] of Object.entries({
    PostgreSQL: () => startPostgresServer(),
    PgBouncer: () => startPgBouncer(5432),
  })) {
    it(`reports the output of ${name}`, async () => {
      expect(await startOnTakenPort(start)).to.match(/exited.*already in use/s);
    });
  }
});
