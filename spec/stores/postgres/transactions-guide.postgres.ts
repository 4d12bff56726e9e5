/* eslint-disable @typescript-eslint/no-explicit-any, @typescript-eslint/no-unsafe-call --
   The client packages are loaded without their types. */
import { expect } from 'chai';
import { Idempotent, isFinalResponse, makeIdempotent, MemoryStore } from '../../../lib/index.js';
import { isSerializationFailure, PostgresStore } from '../../../lib/stores/postgres/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { captureWarnings } from '../../support/capture-warnings.js';
import { root } from '../../support/docs/pages.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { deferred } from '../../support/deferred.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { runCommand } from '../../support/run-command.js';
import { clients, managedClients, type ClientFixture } from './clients.js';
import {
  createPlace,
  decline,
  failAndRetry,
  insertWithSql,
  startPaused,
  type Finish,
} from './orders.js';
import { withPgTransaction } from './pg-transaction.js';
import { load, TestDatabase, type PgClient } from './test-database.js';

describe('transactions.md', () => {
  const db = new TestDatabase();
  const countOrders = async (id = 'o-1') => (await db.count(id))?.['orders'];
  beforeEach(() => db.query('delete from orders; delete from idempotency'));

  describe('the first example, if PostgreSQL closes its idle connection before the retry', () => {
    const closeIdleConnection: Edit = [
      'const retry',
      `const { rows: [{ pid }] } = await pool.query('select pg_backend_pid() as pid');
      const admin = new Pool(pool.options);
      await Promise.all([
        new Promise((resolve) => pool.once('remove', resolve)),
        admin.query('select pg_terminate_backend($1)', [pid]),
      ]);
      await admin.end();
      $&`,
    ];

    /** Uses another process, which the control crashes. Resolves to its output. */
    function run(...edits: Edit[]): Promise<string> {
      const connect: Edit = ['new Pool()', `new Pool({ connectionString: '${db.url}' })`];
      const script = `
        const { runGuideExample } = require('./spec/support/docs/run-guide-example.ts');
        const { load } = require('./spec/stores/postgres/test-database.ts');
        const edits = ${JSON.stringify([connect, closeIdleConnection, ...edits])};
        runGuideExample('transactions.md', 'new Pool()', { load, edits, onLog: console.log });`;
      const node = [process.execPath, '-r', 'ts-node/register/transpile-only'];
      return runCommand(root, [...node, '--eval', script]);
    }

    it('logs the error, and replays the order', async () => {
      expect(await run()).to.match(/terminating connection.*\ntrue\n$/s);
      expect(await countOrders()).to.equal(1);
    });

    it('control: the process crashes without the listener', async () => {
      const error = await expectRejection(run(["pool.on('error', console.error);", '']), Error);

      expect(error.message).to.include('terminating connection');
    });
  });

  describe('write through `tx`', () => {
    for (const [through, orders] of [
      ['tx', 1],
      ['pool', 2],
    ] as const) {
      it(`a retry ${orders === 1 ? 'does not repeat' : 'repeats'} a write through ${through}`, async () => {
        const pool = db.pool();
        const place = createPlace(db.store({}, pool), {}, (tx, id) =>
          insertWithSql({ tx, pool }[through] as PgClient, id),
        );

        await failAndRetry((afterInsert) => place('o-1', { afterInsert }));

        expect(await countOrders()).to.equal(orders);
      });
    }
  });

  describe('return a final failure before any write', () => {
    type Buy = (orderId: string, item: string) => Promise<string>;

    /** Like the guide's `buy`, but with the debit before the check of the stock. */
    function debitFirst(onSoldOut: () => Promise<string>): Buy {
      const store = db.store();
      async function buy(orderId: string, item: string): Promise<string> {
        const tx = store.transaction();
        await tx.query('insert into debits (id) values ($1)', [orderId]);
        const { rows } = await tx.query(
          'update stock set units = units - 1 where item = $1 and units > 0 returning item',
          [item],
        );
        return rows.length === 0 ? onSoldOut() : 'placed';
      }
      return makeIdempotent(buy, { namespace: 'buy', key: (id) => id, store, transaction: true });
    }

    before(() =>
      db.query('create table stock (item text, units int); create table debits (id text)'),
    );
    beforeEach(() =>
      db.query("delete from debits; delete from stock; insert into stock values ('hat', 1)"),
    );

    /** Two customers order the last hat. Both retry after a restock. */
    async function sellOut(buyItem: Buy) {
      const buy = (id: string) => buyItem(id, 'hat').catch(() => 'threw');
      const answers = [await buy('o-1'), await buy('o-2')];
      await db.query('update stock set units = 5');
      answers.push(await buy('o-1'), await buy('o-2'));
      const debits = await db.query('select id from debits order by id');
      return { answers, debits: debits.map(({ id }) => id) };
    }

    it('debits nothing for a sold-out order, and replays the failure', async () => {
      const { Shop } = await runGuideExample<any>('transactions.md', 'class Shop', { load });
      const shop = new Shop(db.store());

      expect(await sellOut((id, item) => shop.buy(id, item))).to.deep.equal({
        answers: ['placed', 'sold out', 'placed', 'sold out'],
        debits: ['o-1'],
      });
    });

    it('control: a debit before the check stays', async () => {
      expect(await sellOut(debitFirst(async () => 'sold out'))).to.deep.equal({
        answers: ['placed', 'sold out', 'placed', 'sold out'],
        debits: ['o-1', 'o-2'],
      });
    });

    it('rolls back an earlier debit if the method throws instead', async () => {
      const throwing = debitFirst(() => Promise.reject(new Error('sold out')));

      expect(await sellOut(throwing)).to.deep.equal({
        answers: ['placed', 'threw', 'placed', 'placed'],
        debits: ['o-1', 'o-2'],
      });
    });
  });

  describe('emit events after the commit, to idempotent listeners', () => {
    let emails: number;
    const listener = async () => ++emails;
    beforeEach(() => (emails = 0));

    it('sends one email through a rollback and two retries', async () => {
      const store = db.store();
      const emit = makeIdempotent(listener, { namespace: '', key: () => 'email', store });

      await failAndRetry((afterInsert) => createPlace(store)('o-1', { afterInsert }).then(emit));

      expect(emails).to.equal(1);
    });

    it('control: a plain listener runs again after a replay', async () => {
      const place = createPlace(db.store());

      await failAndRetry((afterInsert) => place('o-1', { afterInsert }).then(listener));

      expect(emails).to.equal(2);
    });

    it('control: an event inside the method announces an order that rolled back', async () => {
      const afterInsert = () => listener().then(decline);

      await expectRejection(createPlace(db.store())('o-1', { afterInsert }));

      expect({ emails, orders: await countOrders() }).to.deep.equal({ emails: 1, orders: 0 });
    });
  });

  describe('pass the transaction', () => {
    let knex: ClientFixture;
    before(async () => {
      knex = await clients['Knex']!(db);
      await db.query('create table seats ("orderId" text)');
    });
    beforeEach(() => db.query('delete from seats'));
    after(() => knex.close?.());

    async function bookAfterRollback(edits: Edit[] = [], wrap = (tx: object) => tx) {
      const { Seats } = await runGuideExample<any>('transactions.md', 'class Seats', {
        load,
        edits,
      });
      const seats = new Seats();
      await withIdempotencyOverrides({ store: new PostgresStore(knex.options) }, () =>
        failAndRetry((finish) =>
          knex.transact((tx) => seats.reserve('o-1', wrap(tx)).then(finish)),
        ),
      );
      return (await db.query('select from seats')).length;
    }

    const nest: Edit = ['tx: Knex.Transaction', '{ tx }'];

    it("reserves one seat after the caller's rollback", async () => {
      expect(await bookAfterRollback()).to.equal(1);
    });

    it('reserves one seat if it selects the transaction inside an argument', async () => {
      const select: Edit = ['(_orderId, tx)', '(_orderId, { tx })'];

      expect(await bookAfterRollback([nest, select], (tx) => ({ tx }))).to.equal(1);
    });

    it('control: reports success without a seat if it does not', async () => {
      const omit: Edit = [/transaction: .*/, ''];

      expect(await bookAfterRollback([nest, omit], (tx) => ({ tx }))).to.equal(0);
    });

    it('give the store the client that opens your transactions, as the error says', async () => {
      /** Resolves to the number of orders after the caller's rollback and its retries. */
      async function countAfterRollback(id: string, store: PostgresStore, returnsTrue = false) {
        const place = makeIdempotent((tx: object) => knex.insert(tx, id), {
          namespace: '',
          key: () => id,
          store,
          transaction: (tx) => returnsTrue || tx,
        });
        await failAndRetry((finish) => knex.transact((tx) => place(tx).then(finish)));
        return countOrders(id);
      }
      const refused = knex.transact((tx) => createPlace(db.store())('o-1', { tx }));

      expect((await expectRejection(refused)).message).to.include('the client that opens');
      expect(await countAfterRollback('o-2', new PostgresStore(knex.options))).to.equal(1);
      expect(await countAfterRollback('o-3', db.store(), true), 'control').to.equal(0);
    });
  });

  describe('await each call, and let its error end your transaction', () => {
    type Caller = (call: Promise<unknown>, inserted: Promise<void>) => Promise<unknown>;
    const callers: readonly (readonly [string, Caller, number])[] = [
      ['awaits a call that fails', (call) => call, 1],
      ['catches its error (control)', (call) => call.catch(() => undefined), 2],
      ['commits while it runs (control)', (_call, inserted) => inserted, 2],
    ];
    for (const [title, caller, orders] of callers) {
      it(`a retry ${orders === 1 ? 'does not repeat' : 'repeats'} a write if the caller ${title}`, async () => {
        const place = createPlace(db.store());
        const inserted = deferred();
        const afterInsert = async () => {
          inserted.resolve();
          await new Promise(setImmediate);
          await decline();
        };
        let call!: Promise<unknown>;

        await withPgTransaction(db.pool(), (tx) =>
          caller((call = place('o-1', { tx, afterInsert })), inserted.promise),
        ).catch(() => undefined);
        await expectRejection(call);
        await place('o-1');

        expect(await countOrders()).to.equal(orders);
      });
    }
  });

  describe('retry the call after a serialization failure', () => {
    it('saves the order that the conflict rolled back', async () => {
      const transaction = { isolation: 'serializable' };
      const place = createPlace(db.store(), { transaction }, async (tx, id) => {
        await tx.query('select count(*) from orders');
        return insertWithSql(tx, id);
      });
      const finish = await startPaused(place, 'o-1');
      await place('o-2');

      expect(await expectRejection(finish())).to.satisfy(isSerializationFailure);
      expect(await countOrders(), 'without a retry').to.equal(0);
      await place('o-1');
      expect(await countOrders()).to.equal(1);
    });
  });

  it('options.md: set isFinalResponse, or a 5xx that `when` leaves unprotected commits', async () => {
    async function countAfterRetry(id: string, options: object) {
      const store = db.store();
      const place = makeIdempotent(
        async (statusCode: number) => {
          await insertWithSql(store.transaction(), id);
          return { statusCode };
        },
        { namespace: '', key: () => id, when: () => false, store, transaction: true, ...options },
      );
      for (const statusCode of [503, 201]) {
        expect(await place(statusCode)).to.include({ statusCode });
      }
      return countOrders(id);
    }

    expect(await countAfterRetry('o-1', { recordResultIf: isFinalResponse })).to.equal(1);
    expect(await countAfterRetry('o-2', {}), 'control').to.equal(2);
  });

  describe('test nested calls on PostgreSQL', () => {
    it('control: a MemoryStore skips the writes that an outer call rolled back', async () => {
      const place = createPlace(db.store());

      await withIdempotencyOverrides({ store: new MemoryStore() }, () =>
        failAndRetry((finish) =>
          place('outer', { afterInsert: (tx) => place('o-1', { tx }).then(finish) }),
        ),
      );

      expect(await countOrders()).to.equal(0);
    });
  });

  it('testing.md: with `enabled: false`, swap in a MemoryStore with a mock transaction', async () => {
    async function countWrites(id: string, overrides: object): Promise<unknown> {
      const place = createPlace(db.store());
      await captureWarnings(() =>
        withIdempotencyOverrides({ enabled: false, ...overrides }, () => place(id)),
      );
      return countOrders(id);
    }
    let inserts = 0;
    const transaction = { query: async () => ({ rows: [{ n: ++inserts }] }) };

    expect(await countWrites('o-1', { store: new MemoryStore({ transaction }) })).to.equal(0);
    expect(inserts).to.equal(1);
    expect(await countWrites('o-2', {}), 'control').to.equal(1);
    expect(await countWrites('o-3', { store: new MemoryStore() }), 'no mock').to.equal(1);
  });

  it('call initializeTransactionalContext() before any module creates a repository', async () => {
    const node = [process.execPath, '-r', 'ts-node/register/transpile-only'];
    const worker = 'spec/stores/postgres/early-repository-worker.ts';

    await Promise.all(
      ['after', 'before'].map((created) => runCommand(root, [...node, worker, db.url, created])),
    );

    expect(await countOrders('after')).to.equal(1);
    expect(await countOrders('before'), 'control').to.equal(2);
  });

  for (const [name, connect] of Object.entries(managedClients)) {
    describe(`with ${name}`, () => {
      let client: ClientFixture;
      let store: PostgresStore;
      before(async () => {
        client = await connect(db);
        store = new PostgresStore(client.options);
      });
      after(() => client.close?.());

      const insert = (id: string) => client.insert(undefined, id);
      const run = (key: string, work: () => Promise<unknown>, transaction = true) =>
        makeIdempotent(() => work().then(() => 'done'), {
          namespace: '',
          key: () => key,
          store,
          transaction,
        })();

      it('write through the manager, because a retry repeats other writes', async () => {
        const writers = [insert, ...client.bypasses!];
        const counts = [];
        for (const [index, write] of writers.entries()) {
          const id = `o-${index}`;
          await failAndRetry((finish) => run(id, () => write(id).then(finish)));
          counts.push(await countOrders(id));
        }

        expect(counts).to.deep.equal([1, ...client.bypasses!.map(() => 2)]);
      });

      for (const [title, transaction, writer, expected] of [
        ['move a charge to its own method', false, 'caller', { charges: 1, orders: 1 }],
        ['control: it repeats in the transaction', true, 'caller', { charges: 2, orders: 1 }],
        ['control: a write in that method is lost', false, 'method', { charges: 1, orders: 0 }],
      ] as const) {
        it(title, async () => {
          let charges = 0;
          const charge = async () => {
            charges++;
            if (writer === 'method') await insert('o-1');
          };

          await failAndRetry((finish) =>
            run('o-1', async () => {
              await run('charge', charge, transaction);
              if (writer === 'caller') await insert('o-1');
              await finish();
            }),
          );

          expect({ charges, orders: await countOrders() }).to.deep.equal(expected);
        });
      }

      it('await writes one at a time, because a branch can outlive the rollback', async () => {
        await failAndRetry((finish) => run('o-1', () => finish().then(() => insert('o-1'))));

        const rolledBack = deferred();
        let branch!: Promise<unknown>;
        const inParallel = (finish: Finish) =>
          Promise.all([finish(), (branch = rolledBack.promise.then(() => insert('o-2')))]);
        await expectRejection(run('o-2', () => inParallel(decline)));
        rolledBack.resolve();
        await branch.catch(() => undefined);
        await run('o-2', () => inParallel(() => Promise.resolve()));

        expect(await countOrders('o-1')).to.equal(1);
        expect(await countOrders('o-2'), 'control').to.equal(name === 'MikroORM' ? 1 : 2);
      });

      if (name === 'MikroORM') {
        it('give each retry its own RequestContext, or it commits a change that rolled back', async () => {
          const { RequestContext } = load('@mikro-orm/postgresql');
          const em = client.options.client;
          const inContext = (work: () => Promise<unknown>): Promise<unknown> =>
            RequestContext.create(em, work);
          async function createDelivery(id: string) {
            const n = await em.fork().insert('Order', { id });
            return async (finish: Finish) => {
              const order = await em.findOneOrFail('Order', n);
              await run(id, async () => {
                order.id = `${order.id} debited`;
                await finish();
              });
            };
          }
          const [advised, control] = [await createDelivery('o-1'), await createDelivery('o-2')];

          await failAndRetry((finish) => inContext(() => advised(finish)));
          await inContext(() => failAndRetry(control));

          expect(await countOrders('o-1 debited')).to.equal(1);
          expect(await countOrders('o-2 debited debited'), 'control').to.equal(1);
        });
      }

      if (name.startsWith('nestjs-cls')) {
        it('control: a store with the client instead of the host repeats writes', async () => {
          const options = { namespace: '', key: () => 'o-1', transaction: true };
          const unaware = new PostgresStore({ client: client.options.client.tx });
          const place = (finish: Finish) => insert('o-1').then(finish);

          await failAndRetry(makeIdempotent(place, { ...options, store: unaware }));

          expect(await countOrders()).to.equal(2);
        });
      }

      if (name === 'nestjs-cls and TypeORM') {
        it('pass the TransactionHost, or a burst inside its transactions exhausts the pool', async () => {
          const POOL_SIZE = 10;
          /** Returns the errors of calls that start once the host's transactions fill the pool. */
          async function listErrors(prefix: string, store: PostgresStore): Promise<string[]> {
            const place = createPlace(store, {}, client.insert);
            const filled = deferred();
            let opened = 0;
            const calls = Array.from({ length: POOL_SIZE + 2 }, (_, index) =>
              client.transact(async () => {
                if (++opened === POOL_SIZE) filled.resolve();
                await filled.promise;
                await place(`${prefix}-${index}`);
              }),
            );
            const outcomes = await Promise.allSettled(calls);
            return outcomes.flatMap((outcome) =>
              'reason' in outcome ? String(outcome.reason) : [],
            );
          }
          const unaware = new PostgresStore({ client: client.options.client.tx.connection });

          expect(await listErrors('host', store)).to.deep.equal([]);
          expect(await countOrders('host-%')).to.equal(POOL_SIZE + 2);
          expect((await listErrors('source', unaware)).join(), 'control').to.include(
            'did not respond in time',
          );
        });
      }

      if (name === 'typeorm-transactional') {
        it('control: REQUIRES_NEW below @Idempotent commits apart from the record', async () => {
          const Transactional = client.Transactional!;
          class Orders {
            @Idempotent({ namespace: '', key: () => 'o-1', store, transaction: true })
            @Transactional({ propagation: 'REQUIRES_NEW' })
            async place() {
              await insert('o-1');
            }
          }

          await failAndRetry((finish) => run('outer', () => new Orders().place().then(finish)));

          expect(await countOrders()).to.equal(2);
        });
      }
    });
  }
});
