import { inspect } from 'node:util';
import { expect } from 'chai';
import {
  IdempotencyCommitError,
  IdempotencyInProgressError,
  IdempotencyStoreError,
  makeIdempotent,
} from '../../../lib/index.js';
import { isSerializationFailure, PostgresStore } from '../../../lib/stores/postgres/index.js';
import { deferred } from '../../support/deferred.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { clients, managedClients, type ClientFixture } from './clients.js';
import {
  createPlace,
  decline,
  declined,
  NOTHING,
  ONCE,
  startPaused,
  withSweeps,
  type Place,
} from './orders.js';
import { TestDatabase } from './test-database.js';

/** Makes two order IDs cause a serialization failure, one at INSERT and one at COMMIT. */
const CONFLICT_TRIGGERS = `
  create function conflict() returns trigger language plpgsql
    as 'begin raise serialization_failure; end';
  create trigger at_insert before insert on orders
    for each row when (new.id = 'insert-conflict') execute function conflict();
  create constraint trigger at_commit after insert on orders initially deferred
    for each row when (new.id = 'commit-conflict') execute function conflict()`;

describe('PostgresStore clients', () => {
  const db = new TestDatabase();
  before(() => db.query(CONFLICT_TRIGGERS));
  beforeEach(() => db.query('delete from orders; delete from idempotency'));

  for (const [name, connect] of Object.entries(clients)) {
    describe(name, () => {
      let client: ClientFixture;
      let store: PostgresStore;
      let place: Place;
      before(async () => {
        client = await connect(db);
        store = new PostgresStore(client.options);
        place = createPlace(store, {}, client.insert);
      });
      after(() => client.close?.());

      it('commits the order and the record together, and rejects duplicates until then', async () => {
        const finish = await startPaused(place, 'o-1');
        const beforeCommit = await db.count('o-1');
        await Promise.all(
          [1, 2, 3].map(() => expectRejection(place('o-1'), IdempotencyInProgressError)),
        );
        const n = await finish();

        expect(beforeCommit).to.deep.equal(NOTHING);
        expect(await place('o-1'))
          .to.equal(n)
          .and.be.a('number');
        expect(await db.count('o-1')).to.deep.equal(ONCE);
      });

      it("rolls back and rethrows the method's error", async () => {
        expect(await expectRejection(place('o-1', { afterInsert: decline }))).to.equal(declined);
        expect(await db.count('o-1')).to.deep.equal(NOTHING);
      });

      it("rolls the record back with the caller's transaction", async () => {
        await expectRejection(client.transact((tx) => place('o-1', { tx }).then(decline)));
        expect(await db.count('o-1')).to.deep.equal(NOTHING);

        await client.transact((tx) => place('o-1', { tx }));
        await client.transact((tx) => place('o-1', { tx }));
        expect(await db.count('o-1')).to.deep.equal(ONCE);
      });

      it("deletes the claim of a failed call in the caller's transaction", async () => {
        await client.transact((tx) => expectRejection(place('o-1', { tx, afterInsert: decline })));

        expect(await db.count('o-1')).to.deep.equal({ orders: 1, records: 0 });
      });

      it('rejects the client in place of a transaction', async () => {
        const error = await expectRejection(place('o-1', { tx: client.options.client }), TypeError);

        expect(error.message).to.equal(
          "The `transaction` function must return an open transaction of the store's client. It cannot return the client itself, options, or a transaction that has ended. Give the store the client that opens your transactions. Return `true` only if the method writes through `store.transaction()` (function)",
        );
      });

      it('requires the `transaction` option if an argument is a transaction', async () => {
        const method = makeIdempotent(async (_tx: object) => 1, {
          namespace: '',
          key: () => 'o-1',
          store,
        });

        const error = await expectRejection(client.transact(method), TypeError);

        expect(error.message).to.equal(
          'This method can run inside a database transaction, so it must set the `transaction` option. For a side effect outside the database, such as a charge or an email, use `transaction: false`, and keep database writes out of that method. For database writes, use `transaction: (order, tx) => tx` if the transaction is an argument, or `transaction: true` if it comes from a transaction manager (makeIdempotent(function))',
        );
      });

      if (!(name in managedClients)) {
        it('does not open a second transaction for a method that receives one', async () => {
          const insert = (tx: object) => client.insert(tx, 'o-1');
          for (const transaction of [true, { timeout: 5 }]) {
            const options = { namespace: '', key: () => 'o-1', store, transaction };

            const error = await expectRejection(
              client.transact(makeIdempotent(insert, options)),
              TypeError,
            );

            expect(error.message).to.include('`transaction: (order, tx) => tx`');
          }
          expect(await db.count('o-1')).to.deep.equal(NOTHING);
        });
      }

      if (name === 'nestjs-cls and TypeORM') {
        it('accepts a passed transaction only if the manager has one to join', async () => {
          const options = { namespace: '', key: () => 'o-1', store, transaction: true };
          const method = makeIdempotent((tx: object) => client.insert(tx, 'o-1'), options);
          const unmanaged: { transaction(work: unknown): Promise<unknown> } =
            client.options.client.tx;

          await expectRejection(unmanaged.transaction(method), TypeError);
          await client.transact(method);

          expect(await db.count('o-1')).to.deep.equal(ONCE);
        });
      }

      it('keeps a nested record with `transaction: false` after a rollback', async () => {
        let charges = 0;
        const options = { namespace: '', key: () => 'charge', store, transaction: false } as const;
        const charge = makeIdempotent(async () => ++charges, options);

        await expectRejection(place('o-1', { afterInsert: () => charge().then(decline) }));
        await place('o-1', { afterInsert: () => charge() });

        expect(charges).to.equal(1);
      });

      it('does not commit after a joined call failed, even if its error was caught', async () => {
        const swallowFailure = (tx: object) =>
          expectRejection(place('step', { tx, afterInsert: decline }));
        // Releasing a savepoint keeps the failed call's writes.
        const inSavepoint = (tx: object) =>
          client.savepoint?.(tx, swallowFailure) ?? swallowFailure(tx);

        for (const afterInsert of [swallowFailure, inSavepoint]) {
          await expectRejection(place('o-1', { afterInsert }), IdempotencyCommitError);
          expect(await db.count('%')).to.deep.equal(NOTHING);
        }
      });

      if (!/Prisma|Kysely|custom/.test(name)) {
        it('commits after a failed joined call was rolled back to a savepoint', async () => {
          const step = (tx: object) => place('step', { tx, afterInsert: decline });

          await place('o-1', { afterInsert: (tx) => expectRejection(client.savepoint!(tx, step)) });

          expect(await db.count('%')).to.deep.equal(ONCE);
        });
      }

      it('does not commit while a joined call is running', async () => {
        let finishStep!: () => Promise<number>;
        const afterInsert = async (tx: object) =>
          (finishStep = await startPaused(place, 'step', { tx }));

        await expectRejection(place('o-1', { afterInsert }), IdempotencyCommitError);
        await expectRejection(finishStep());

        expect(await db.count('%')).to.deep.equal(NOTHING);
      });

      it("explains that the caller's transaction ended during the call", async () => {
        let finish!: () => Promise<number>;
        const abandon = async (tx: object) => {
          finish = await startPaused(place, 'o-1', { tx });
          throw declined;
        };
        await expectRejection(client.transact(abandon));

        const error = await expectRejection(finish(), IdempotencyCommitError);

        expect(error.hint).to.include('Await every call');
        expect(await db.count('%')).to.deep.equal(NOTHING);
      });

      it('rejects writes that race with the rollback', async () => {
        let writing!: Promise<unknown>;
        const keepWriting = async (tx: object) => {
          for (let count = 0; count < 20; count++) await client.insert(tx, 'late');
        };
        const afterInsert = (tx: object) => {
          writing = expectRejection(keepWriting(tx));
          throw declined;
        };

        await expectRejection(place('o-1', { afterInsert }));
        await writing;

        expect(await db.count('%')).to.deep.equal(NOTHING);
      });

      it('rejects writes after the commit', async () => {
        let leaked!: object;
        await place('o-1', { afterInsert: (tx) => (leaked = tx) });

        await expectRejection(client.insert(leaked, 'late'));

        expect(await db.count('late')).to.deep.equal(NOTHING);
      });

      it('does not report success after the method swallowed a failed statement', async () => {
        const afterInsert = (tx: object) => expectRejection(client.insert(tx, 'insert-conflict'));

        const error = await expectRejection(
          place('secret', { afterInsert }),
          IdempotencyCommitError,
        );

        expect(error).to.deep.include({ outcome: 'cancelled', reasons: ['25P02'] });
        expect(error.message).to.include('savepoint').and.include(error.hint);
        expect(error.result).to.be.a('number');
        expect(inspect(error, { depth: 9 })).not.to.include('secret');
      });

      it('makes serialization failures recognizable', async () => {
        const atInsert = await expectRejection(place('insert-conflict'));
        const atCommit = await expectRejection(place('commit-conflict'), IdempotencyCommitError);

        expect([atInsert, atCommit, declined].map(isSerializationFailure)).to.deep.equal([
          true,
          true,
          false,
        ]);
        expect(atCommit.outcome).to.equal('cancelled');
      });

      it('applies the isolation level, and does not join a weaker transaction', async () => {
        const strict = createPlace(
          store,
          { transaction: { isolation: 'serializable' } },
          client.insert,
        );
        const afterInsert = async () => {
          expect(await db.query("select from pg_locks where mode = 'SIReadLock'")).not.to.be.empty;
        };

        await strict('o-1', { afterInsert });

        if (client.Transactional === undefined) return;
        await strict('o-2', { afterInsert: () => strict('o-3') });
        await expectRejection(
          client.transact(() => strict('o-4')),
          TypeError,
        );
      });

      it('releases the key if the connection is lost', async () => {
        const afterInsert = () => db.terminateTransactions();

        const error = await expectRejection(place('o-1', { afterInsert }), IdempotencyCommitError);
        await place('o-1');

        expect(error.outcome).to.equal('cancelled');
        expect(await db.count('o-1')).to.deep.equal(ONCE);
      });

      it('releases the key of a hung method after its `timeout`', async () => {
        const limited = createPlace(store, { transaction: { timeout: 1 } }, client.insert);
        const finish = await startPaused(limited, 'o-1');

        await db.waitForTransactionsToEnd();
        await place('o-1');

        const error = await expectRejection(finish(), IdempotencyCommitError);
        expect(error.hint).to.include('`transaction: { timeout }`');
        expect(await db.count('o-1')).to.deep.equal(ONCE);
      });

      it('sweeps expired records outside the transaction', async () => {
        await db.query(
          "insert into idempotency (id, status, expires_at) values ('old', 'COMPLETED', '2020-01-01')",
        );

        await expectRejection(
          client.transact((tx) => withSweeps('always', () => place('o-1', { tx })).then(decline)),
        );

        await db.waitUntilEmpty('select from idempotency');
      });

      it('explains a missing table', async () => {
        const misconfigured = new PostgresStore({ ...client.options, table: 'missing' });

        const error = await expectRejection(misconfigured.get('secret'), IdempotencyStoreError);

        expect(error).to.include({ retryable: false, outage: false });
        expect(error.hint).to.include('idempotencyTableSql');
        expect(inspect(error, { depth: 9 })).not.to.include('secret');
      });

      if (/typeorm/i.test(name)) {
        for (const ending of ['throws', 'returns']) {
          it(`rolls back if the method ${ending} while a nested transaction is open`, async () => {
            const [opened, resumed] = [deferred(), deferred()];
            const pause = () => {
              opened.resolve();
              return resumed.promise;
            };
            let nested!: Promise<unknown>;
            const afterInsert = async (tx: object) => {
              nested = client.savepoint!(tx, pause);
              await opened.promise;
              if (ending === 'throws') throw declined;
            };

            const error = await expectRejection(place('o-1', { afterInsert }));
            resumed.resolve();
            await expectRejection(nested);

            if (ending === 'throws') expect(error).to.equal(declined);
            else expect(error).to.include({ name: 'IdempotencyCommitError', outcome: 'cancelled' });
            await place('o-1');
            expect(await db.count('o-1')).to.deep.equal(ONCE);
          });
        }
      }

      if (name === 'Knex') {
        it('does not let the method commit', async () => {
          const afterInsert = (tx: object) => (tx as { commit(): Promise<void> }).commit();

          await expectRejection(place('o-1', { afterInsert }), TypeError);

          expect(await db.count('o-1')).to.deep.equal(NOTHING);
        });
      }
    });
  }
});
