/* eslint-disable @typescript-eslint/no-explicit-any, @typescript-eslint/no-unsafe-call --
   The client packages are loaded without their types. */
import { once } from 'node:events';
import { expect } from 'chai';
import { IdempotencyStoreError } from '../../../lib/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { root } from '../../support/docs/pages.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { runCommand } from '../../support/run-command.js';
import { TcpProxy } from '../../support/tcp-proxy.js';
import { clients, insertWithDrizzle, type ClientFixture } from './clients.js';
import { createPlace, NOTHING, ONCE, type Place } from './orders.js';
import { load, TestDatabase } from './test-database.js';

const POOL_SIZE = 10;
const MARKER = 'drizzle-orm/node-postgres';

describe('postgresql.md: connections that are lost at BEGIN', () => {
  const db = new TestDatabase();
  let proxy: TcpProxy;
  let lossesLeft: number;
  let client: Pick<ClientFixture, 'options' | 'insert' | 'close'> | undefined;

  beforeEach(async () => {
    await db.query('delete from orders; delete from idempotency');
    [proxy, lossesLeft, client] = [await TcpProxy.start(db.url), 0, undefined];
    proxy.onRequest = (sql) => {
      if (lossesLeft === 0 || !/begin|start transaction/i.test(sql)) return undefined;
      lossesLeft--;
      return 'request';
    };
  });
  afterEach(async () => {
    await client?.close?.();
    proxy.close();
  });

  const useProxy = (): Edit => ['new Pool()', `new Pool({ connectionString: '${proxy.url}' })`];

  /** Connects with the guide's block. */
  async function connectDrizzle(...edits: Edit[]) {
    const options = { load, edits: [useProxy(), ...edits] };
    const example = await runGuideExample<{ db: any }>('postgresql.md', MARKER, options);
    const pool = example.db.$client;
    const countInUse = (): number => pool.totalCount - pool.idleCount;
    // Not awaited, because `end` waits forever for a leaked connection.
    const close = async () => void pool.end();
    client = { options: { client: example.db }, insert: insertWithDrizzle, close };
    return { pool, countInUse, place: createPlaceOnClient() };
  }

  function createPlaceOnClient(): Place {
    return createPlace(new PostgresStore(client!.options), {}, client!.insert);
  }

  async function loseConnections(place: Place, count: number): Promise<void> {
    lossesLeft = count;
    for (let attempt = 0; attempt < count; attempt++) {
      await expectRejection(place('o-1'), IdempotencyStoreError);
    }
    expect(lossesLeft, 'connections that were not lost').to.equal(0);
    expect(await db.count('o-1')).to.deep.equal(NOTHING);
  }

  /** Loses more connections than the pool has. Then sends more orders than that, each twice. */
  async function expectRecovery(place: Place): Promise<void> {
    await loseConnections(place, POOL_SIZE + 2);

    const ids = Array.from({ length: 2 * POOL_SIZE }, (_, index) => `o-${index}`);
    await Promise.all(ids.map((id) => place(id).then(() => place(id))));

    expect(await db.count('o-1')).to.deep.equal(ONCE);
    expect(await db.count('o-%')).to.deep.equal({ orders: ids.length, records: ids.length });
  }

  for (const [name, connect] of Object.entries(clients)) {
    if (name === 'Drizzle') continue; // It needs the guide's pool, below.

    it(`${name} saves each order once`, async () => {
      const { url } = proxy;
      const pool = (options?: object) => db.pool({ ...options, connectionString: url });
      client = await connect({ url, pool });

      await expectRecovery(createPlaceOnClient());
    });
  }

  describe('Drizzle on pg', () => {
    it("saves each order once with the guide's pool", async () => {
      const { place, countInUse } = await connectDrizzle();

      await expectRecovery(place);

      expect(countInUse(), 'connections in use').to.equal(0);
    });

    it('control: the pool runs out with the listener alone', async () => {
      const { place, countInUse } = await connectDrizzle([/try \{.*undefined;/s, '']);

      await loseConnections(place, POOL_SIZE);

      expect(countInUse(), 'connections in use').to.equal(POOL_SIZE);
      await expectRejection(place('o-1'), IdempotencyStoreError);
      expect(await db.count('o-1')).to.deep.equal(NOTHING);
    });

    it('control: the process ends without the listener', async () => {
      function run(...edits: Edit[]): Promise<string> {
        lossesLeft = 1;
        const transact = `await db.transaction(async () => {}).catch(() => {});
          await pool.end();
          console.log('alive');`;
        const all: Edit[] = [useProxy(), ['drizzle(pool);', `$& ${transact}`], ...edits];
        const script = `
          const { runGuideExample } = require('./spec/support/docs/run-guide-example.ts');
          const { load } = require('./spec/stores/postgres/test-database.ts');
          const options = { load, edits: ${JSON.stringify(all)}, onLog: console.log };
          runGuideExample('postgresql.md', '${MARKER}', options);`;
        const node = [process.execPath, '-r', 'ts-node/register/transpile-only'];
        return runCommand(root, [...node, '--eval', script]).catch(String);
      }

      expect(await run()).to.match(/Connection terminated.*\nalive\n$/s);
      expect(await run(["pool.on('connect'", "pool.on('never'"])).to.match(
        /^Error: Command failed.*\nError: Connection terminated/s,
      );
    });

    it("survives the loss of an idle connection with the guide's pool", async () => {
      const { place, pool } = await connectDrizzle();
      await place('o-1');

      const removed = new Promise((resolve) => pool.once('remove', resolve));
      proxy.dropConnections();
      await removed;
      await place('o-2');

      expect(await db.count('o-%')).to.deep.equal({ orders: 2, records: 2 });
    });

    it('releases a lost connection from `await pool.connect()`, but not with `done`', async () => {
      const { pool } = await connectDrizzle();
      const awaited = await pool.connect();
      const [connection, done] = await new Promise<[any, () => void]>((resolve) => {
        pool.connect((_error: unknown, ...rest: [any, () => void]) => resolve(rest));
      });

      proxy.dropConnections();
      await Promise.all([once(awaited, 'error'), once(connection, 'error')]);

      expect(() => awaited.release()).not.to.throw();
      expect(done, 'control').to.throw('already been released');
    });

    describe("if the application's own transaction loses its connection after BEGIN", () => {
      async function failTransaction(...edits: Edit[]): Promise<string> {
        await connectDrizzle(...edits);
        const drizzle: any = client!.options.client;
        const transaction = drizzle.transaction(async (tx: any) => {
          proxy.dropConnections();
          await insertWithDrizzle(tx, 'o-1');
        });
        return (await expectRejection(transaction, Error)).message;
      }

      it("reports the failed query with the guide's pool", async () => {
        expect(await failTransaction()).to.include('Failed query');
      });

      it('control: reports a second release if `release` is not replaced', async () => {
        expect(await failTransaction([/connection\.release = .*/, ''])).to.include(
          'already been released',
        );
      });
    });
  });
});
