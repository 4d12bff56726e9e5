import { expect } from 'chai';
import { randomBytes } from 'node:crypto';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Deployment } from '../faults/drill/applications/application.js';
import { deployNestjsExample } from '../faults/drill/applications/nestjs.js';
import { Provider } from '../faults/drill/provider.js';
import type { Project } from '../package/project.js';
import { startPostgresServer, type PostgresServer } from '../support/engines/postgres-server.js';
import { buildPaymentsExample } from './install-example.js';

interface Client {
  connect(): Promise<void>;
  query(sql: string): Promise<{ rows: unknown[] }>;
  end(): Promise<void>;
}

describe('recovery in the nestjs-payments example, on PostgreSQL', () => {
  let project: Project;
  let database: PostgresServer;
  let provider: Provider;
  let deployment: Deployment;
  let client: Client;

  before(async () => {
    project = await buildPaymentsExample();
    database = await startPostgresServer();
  });
  after(() => database.stop());

  beforeEach(async () => {
    const name = `test_${randomBytes(4).toString('hex')}`;
    provider = new Provider(false);
    const providerUrl = await provider.start();
    const wiring = { name, storeUrl: database.url, providerUrl, log: () => {} };
    deployment = await deployNestjsExample(project.folder, database.url, wiring);
    const load = createRequire(join(project.folder, 'package.json'));
    const pg = load('pg') as { readonly Client: new (options: object) => Client };
    client = new pg.Client({ connectionString: database.url, options: `-c search_path=${name}` });
    await client.connect();
  });
  afterEach(async () => {
    await Promise.all([...deployment.instances].map((instance) => instance.kill()));
    await client.end();
    provider.close();
  });

  /** Sends the same key every time. Resolves to the charge ID or the error. */
  function send(amountCents = 2000): Promise<string | undefined> {
    const options = { signal: AbortSignal.timeout(30_000), isBurst: true };
    return deployment.send({ id: 'c-1', amountCents }, options).then(
      ({ chargeId }) => chargeId,
      (error: unknown) => String(error),
    );
  }

  /** Kills the server that `send` has reached. The other one gets the next request. */
  function killServer(): Promise<void> {
    return [...deployment.instances][0]!.kill();
  }

  /** Makes every record older, which has the same effect as waiting. */
  async function advance(interval: string): Promise<void> {
    await client.query(`
      update idempotency set
        in_progress_until = in_progress_until - interval '${interval}',
        expires_at = expires_at - interval '${interval}'`);
  }

  async function expectOneOrderForEach(...chargeIds: string[]): Promise<void> {
    const orders = await deployment.readOrders();
    expect(provider.ledger.map(({ id }) => id)).to.deep.equal(chargeIds);
    expect(orders.map(({ chargeId }) => chargeId)).to.have.members(chargeIds);
  }

  it('refuses a second order for the old charge of a key that is reused after ttl', async () => {
    expect(await send()).to.equal('charge-0');
    await advance('25 hours');
    provider.isDown = true;
    expect(await send()).to.include('"statusCode":500');
    provider.isDown = false;
    await advance('1 minute');

    const answers = [await send(), await send()];

    await expectOneOrderForEach('charge-0');
    for (const answer of answers) {
      expect(answer).to.include('"statusCode":422').and.include('send a new key');
    }
  });

  it('refuses a dearer order for an old charge that has no order', async () => {
    await client.query('alter table orders add constraint outage check (false)');
    expect(await send(100)).to.include('"statusCode":500');
    await client.query('alter table orders drop constraint outage');
    await advance('25 hours');
    provider.isDown = true;
    expect(await send(99_900)).to.include('"statusCode":500');
    provider.isDown = false;
    await advance('1 minute');

    const answer = await send(99_900);

    await expectNoOrder();
    expect(answer).to.include('"statusCode":422').and.include('different amount');
    expect(provider.ledger.map(({ amountCents }) => amountCents)).to.deep.equal([100]);
  });

  it('saves the new charge of a key that is reused after ttl, if the provider timed out', async () => {
    expect(await send()).to.equal('charge-0');
    await advance('25 hours');
    const [, timedOut] = await Promise.all([provider.hangAfterNextCharge(), send()]);
    expect(timedOut).to.include('"statusCode":500');
    await advance('1 minute');

    expect(await send()).to.equal('charge-1');
    await expectOneOrderForEach('charge-0', 'charge-1');
  });

  it('saves the order after a crash that followed the charge', async () => {
    await Promise.all([provider.hangAfterNextCharge().then(killServer), send()]);
    await expectNoOrder();
    await advance('1 minute');

    expect(await send()).to.equal('charge-0');
    await expectOneOrderForEach('charge-0');
  });

  it('saves the order after a crash that followed the insert', async () => {
    await client.query(`
      create function pause() returns trigger language plpgsql as
        'begin perform pg_advisory_xact_lock(1); return null; end';
      create trigger pause after insert on orders execute function pause();
      select pg_advisory_lock(1)`);
    await Promise.all([waitForPausedInsert().then(killServer), send()]);
    await client.query('select pg_advisory_unlock(1)');
    // This waits until the killed server's transaction has rolled back.
    await client.query('drop trigger pause on orders');
    await expectNoOrder();

    expect(await send()).to.equal('charge-0');
    await expectOneOrderForEach('charge-0');
  });

  async function expectNoOrder(): Promise<void> {
    expect(await deployment.readOrders()).to.deep.equal([]);
  }

  async function waitForPausedInsert(): Promise<void> {
    const waiting = "select from pg_locks where locktype = 'advisory' and not granted";
    for (let attempt = 0; attempt < 1000; attempt++) {
      if ((await client.query(waiting)).rows.length > 0) return;
      await sleep(20);
    }
    throw new Error('The server did not insert the order');
  }
});
