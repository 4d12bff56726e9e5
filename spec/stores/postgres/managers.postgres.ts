import { inspect } from 'node:util';
import { expect } from 'chai';
import {
  currentExecution,
  Idempotent,
  IdempotencyCommitError,
  jsonCodec,
  makeIdempotent,
} from '../../../lib/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { deferred } from '../../support/deferred.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { clients, managedClients, type ClientFixture } from './clients.js';
import { createPlace, decline, declined, NOTHING, ONCE } from './orders.js';
import { load, TestDatabase } from './test-database.js';

/** Fails the first COMMIT that would save the order `unlucky`. A sequence ignores rollbacks. */
const FAILING_COMMIT = `
  create sequence commits;
  create function fail_once() returns trigger language plpgsql as $$ begin
    if nextval('commits') = 1 then raise 'The commit failed'; end if;
    return null;
  end $$;
  create constraint trigger at_commit after insert on orders initially deferred
    for each row when (new.id = 'unlucky') execute function fail_once()`;

const RetryOnce: MethodDecorator = (_target, _name, descriptor: PropertyDescriptor) => {
  const method = descriptor.value as () => Promise<unknown>;
  descriptor.value = function (this: unknown) {
    return method.call(this).catch(() => method.call(this));
  };
};

/** Each method is named after the position of its `@Transactional()`. */
function createOrders(client: ClientFixture, store: PostgresStore) {
  const Transactional = client.Transactional!;
  const options = { namespace: '', key: (id: string) => id, store, transaction: true } as const;
  const place = async (id: string, afterInsert?: () => unknown) => {
    const n = await client.insert(undefined, id);
    await afterInsert?.();
    return n;
  };

  class Orders {
    @Transactional()
    @Idempotent(options)
    async above(id: string, afterInsert?: () => unknown) {
      return place(id, afterInsert);
    }

    @Idempotent(options)
    @Transactional()
    async below(id: string, afterInsert?: () => unknown) {
      return place(id, afterInsert);
    }

    @Idempotent(options)
    async absent(id: string, afterInsert?: () => unknown) {
      return place(id, afterInsert);
    }
  }
  return new Orders();
}

describe('Transaction managers', () => {
  const db = new TestDatabase();
  before(() => db.query(FAILING_COMMIT));
  beforeEach(() => db.query('delete from orders; delete from idempotency'));

  /** Resolves to the number of orders after a failed COMMIT and two retries that report success. */
  async function countAfterFailedCommit(place: (id: string) => Promise<unknown>) {
    await db.query('delete from orders; delete from idempotency; alter sequence commits restart');
    expect(inspect(await expectRejection(place('unlucky')))).to.include('The commit failed');
    await place('unlucky');
    await place('unlucky');
    return (await db.count('unlucky'))!['orders'];
  }

  for (const [name, connect] of Object.entries(managedClients)) {
    describe(name, () => {
      let client: ClientFixture;
      let store: PostgresStore;
      let orders: ReturnType<typeof createOrders>;
      before(async () => {
        client = await connect(db);
        store = new PostgresStore(client.options);
        orders = createOrders(client, store);
      });
      after(() => client.close?.());

      for (const position of ['above', 'below', 'absent'] as const) {
        it(`writes the order and the record in one transaction if @Transactional() is ${position}`, async () => {
          const ids = Array.from({ length: 40 }, (_, index) => `o-${index}`);

          await Promise.allSettled(
            ids.map((id, index) => orders[position](id, index % 2 ? decline : undefined)),
          );
          expect(await db.count('%')).to.deep.equal({ orders: 20, records: 20 });

          await Promise.all(ids.map((id) => orders[position](id)));
          expect(await db.count('%')).to.deep.equal({ orders: 40, records: 40 });
        });

        it(`rolls back with an outer method if @Transactional() is ${position}`, async () => {
          const call = orders.absent('o-1', () => orders[position]('step').then(decline));

          expect(await expectRejection(call)).to.equal(declined);
          expect(await db.count('%')).to.deep.equal(NOTHING);
        });
      }

      it('does not commit after a nested call failed', async () => {
        const call = orders.absent('o-1', () => expectRejection(orders.absent('step', decline)));

        await expectRejection(call, IdempotencyCommitError);
        expect(await db.count('%')).to.deep.equal(NOTHING);
      });

      it('requires the `transaction` option, even outside a transaction', async () => {
        await expectRejection(
          makeIdempotent(decline, { namespace: '', key: () => 'o-1', store })(),
          TypeError,
        );
      });

      it('lets a listener with `transaction: false` outlive the transaction', async () => {
        const sent = deferred<string>();
        const options = { namespace: '', key: () => 'email', store, transaction: false } as const;
        const send = makeIdempotent(() => sent.promise, options);
        let sending!: Promise<string>;

        await orders.above('o-1', () => void (sending = send()));
        sent.resolve('sent');
        await sending;

        expect(await db.count('o-1')).to.deep.equal(ONCE);
        expect(await store.get('email')).to.include({ status: 'COMPLETED' });
      });

      describe('crash-recovery.md and the error of currentExecution()', () => {
        it('move @Transactional() to a second method', async () => {
          const Transactional = client.Transactional!;
          // This store has its own pool, so it cannot see the manager's transactions.
          const options = { key: (id: string) => id, store: db.store() };
          class Checkout {
            @Idempotent(options)
            @Transactional()
            async below(id: string) {
              currentExecution();
              await client.insert(undefined, id);
            }

            @Transactional()
            @Idempotent(options)
            async above(id: string) {
              currentExecution();
              await client.insert(undefined, id);
            }

            @Idempotent(options)
            async first(id: string) {
              currentExecution();
              await this.second(id);
            }

            @Transactional()
            async second(id: string) {
              await client.insert(undefined, id);
            }
          }
          const checkout = new Checkout();

          expect((await expectRejection(checkout.below('o-1'))).message).to.include(
            'second method',
          );
          expect(await countAfterFailedCommit((id) => checkout.first(id))).to.equal(1);
          expect(await countAfterFailedCommit((id) => checkout.above(id)), 'control').to.equal(0);
        });

        it('put a retry decorator above @Idempotent', async () => {
          const failed = new Set<string>();
          /** Fails once for each order, after its insert. */
          async function save(id: string): Promise<void> {
            await client.insert(undefined, id);
            if (failed.has(id)) return;
            failed.add(id);
            throw declined;
          }
          const options = { key: () => 'o-1', store, transaction: true };
          class Checkout {
            @Idempotent(options)
            @RetryOnce
            async below() {
              currentExecution();
              await save('below');
            }

            @RetryOnce
            @Idempotent(options)
            async above() {
              currentExecution();
              await save('above');
            }

            @Idempotent(options)
            async first() {
              currentExecution();
              await this.second();
            }

            @RetryOnce
            async second() {
              await save('second');
            }
          }
          const checkout = new Checkout();

          expect((await expectRejection(checkout.below())).message).to.include('put it above');
          for (let call = 0; call < 2; call++) {
            await checkout.above();
            await checkout.first();
          }

          expect(await db.count('above')).to.include({ orders: 1 });
          expect(await db.count('second'), 'control').to.include({ orders: 2 });
        });
      });

      if (name.startsWith('nestjs-cls')) {
        it('send every write through store.transaction(), as its error says', async () => {
          const Transactional = client.Transactional!;
          // With the host's client instead of the host, the store opens its own transaction.
          const unaware = new PostgresStore({
            client: (client.options.client as { tx: never }).tx,
          });
          const options = { key: (id: string) => id, store: unaware, transaction: true };
          class Checkout {
            @Idempotent(options)
            @Transactional()
            async below(id: string) {
              await client.insert(unaware.transaction(), id);
            }

            @Transactional()
            @Idempotent(options)
            async above(id: string, writer: 'store' | 'host') {
              const tx = unaware.transaction();
              await client.insert(writer === 'store' ? tx : undefined, id);
            }
          }
          const checkout = new Checkout();

          expect((await expectRejection(checkout.below('o-1'))).message).to.include('every write');
          expect(await countAfterFailedCommit((id) => checkout.above(id, 'store'))).to.equal(1);
          expect(
            await countAfterFailedCommit((id) => checkout.above(id, 'host')),
            'control',
          ).to.equal(0);
        });
      }

      if (name === 'typeorm-transactional') {
        it('requires `runInTransaction`', async () => {
          const place = createPlace(new PostgresStore({ client: client.options.client }));

          expect((await expectRejection(place('o-1'), TypeError)).message).to.include(
            'runInTransaction',
          );
        });

        it('rejects `runInTransaction` with a data source that is not registered', async () => {
          const other = await clients['TypeORM']!(db);
          const misconfigured = new PostgresStore({ ...client.options, ...other.options });
          const call = createPlace(misconfigured, {}, other.insert)('o-1');

          const error = await expectRejection(call, TypeError).finally(() => other.close?.());

          expect(error.message).to.include('addTransactionalDataSource');
        });

        it('requires a qualified table if the data source has a schema', () => {
          const { DataSource } = load('typeorm') as { DataSource: new (options: object) => never };
          const tenant = new DataSource({ type: 'postgres', schema: 'blue' });

          expect(() => new PostgresStore({ client: tenant })).to.throw(
            TypeError,
            'blue.idempotency',
          );
          expect(() => new PostgresStore({ client: tenant, table: 'blue.records' })).not.to.throw();
        });
      }

      if (name === 'MikroORM') {
        interface EntityManager {
          create(entity: string, data: object): { n: number };
          fork(options: object): never;
        }

        it('flushes before it stores the result', async () => {
          const place = makeIdempotent(
            async (id: string) => (store.transaction() as EntityManager).create('Order', { id }),
            { namespace: '', key: (id) => id, store, transaction: true, codec: jsonCodec },
          );

          const { n } = await place('o-1');

          expect((await place('o-1')).n)
            .to.equal(n)
            .and.be.a('number');
        });

        it('requires a qualified table if the entity manager has a schema', () => {
          const tenant = (client.options.client as EntityManager).fork({ schema: 'blue' });

          expect(() => new PostgresStore({ client: tenant })).to.throw(
            TypeError,
            'blue.idempotency',
          );
        });
      }
    });
  }
});
