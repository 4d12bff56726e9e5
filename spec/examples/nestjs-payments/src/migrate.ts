import { idempotencyTableSql } from 'mayfly-idempotency/postgres';
import { Pool } from 'pg';

async function migrate(): Promise<void> {
  const pool = new Pool({ connectionString: process.env.DATABASE_URL });
  await pool.query(idempotencyTableSql());
  await pool.query(`
    create table if not exists orders (
      id integer primary key generated always as identity,
      customer_id text not null,
      amount_cents bigint not null,
      charge_id text not null unique
    )`);
  await pool.end();
}

void migrate();
