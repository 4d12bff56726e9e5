import { AsyncResource } from 'node:async_hooks';
import { PGlite } from '@electric-sql/pglite';
import { expect } from 'chai';
import { configureIdempotency, Idempotent, MemoryStore } from '../../lib/index.js';
import { PostgresStore } from '../../lib/stores/postgres/index.js';
import { overrideIdempotency, withIdempotencyOverrides } from '../../lib/testing/index.js';
import { expectRejection } from '../support/expect-rejection.js';

describe('overrideIdempotency', () => {
  const production = new MemoryStore();
  let store: MemoryStore;
  let restore: () => void;

  class Newsletters {
    @Idempotent({ key: (id) => id, store: production })
    async send(_id: string): Promise<void> {}

    @Idempotent({ key: (id) => id, table: 'production' })
    async archive(_id: string): Promise<void> {}
  }
  const send = (id = 'n-1') => new Newsletters().send(id);
  const sendFromEarlierContext = AsyncResource.bind(send);

  beforeEach(() => {
    production.clear();
    store = new MemoryStore();
    restore = overrideIdempotency({ store });
  });
  afterEach(() => restore());

  it("overrides a method's own store or table from a hook", async () => {
    await Promise.all([send(), new Newsletters().archive('n-1')]);

    expect([store.size, production.size]).to.deep.equal([2, 0]);
  });

  it('reaches async contexts that already exist, such as a listening server', async () => {
    await sendFromEarlierContext();

    expect(store.size).to.equal(1);
  });

  it('overrides a store that the application configures later', async () => {
    const unconfigure = configureIdempotency({ store: production });
    await send().finally(unconfigure);

    expect(store.size).to.equal(1);
  });

  it('yields to withIdempotencyOverrides only for the options that it sets', async () => {
    const inner = new MemoryStore();
    await withIdempotencyOverrides({ store: inner }, () => send('n-1'));
    await withIdempotencyOverrides({ ttl: 5 }, () => send('n-2'));

    expect([inner.size, store.size]).to.deep.equal([1, 1]);
  });

  it('uses the latest override and can be restored in any order', async () => {
    const latest = new MemoryStore();
    const restoreLatest = overrideIdempotency({ store: latest });
    await send('n-1');
    restore();
    await send('n-2');
    restoreLatest();
    await send('n-3');

    expect([store.size, latest.size, production.size]).to.deep.equal([0, 2, 1]);
  });

  it('ends when it is restored inside withIdempotencyOverrides', async () => {
    await withIdempotencyOverrides({ ttl: 5 }, () => {
      restore();
      return send();
    });

    expect(production.size).to.equal(1);
  });

  describe('with a transactional method', () => {
    let database: PGlite;
    let postgres: PostgresStore<PGlite>;

    class Subscribers {
      @Idempotent({ key: (id) => id, store: () => postgres, transaction: true })
      async add(id: string): Promise<void> {
        await postgres.transaction().query('insert into subscribers values ($1)', [id]);
        if (id === 'invalid') throw new RangeError('invalid subscriber');
      }
    }
    const add = (id: string) => new Subscribers().add(id);

    before('create a database without an idempotency table', async function () {
      this.timeout(120_000);
      database = new PGlite();
      postgres = new PostgresStore({ client: database });
      await database.exec('create table subscribers (id text)');
    });
    after(() => database.close());

    it('lets the replaced store commit and roll back', async () => {
      await add('s-1');
      await add('s-1');
      await expectRejection(add('invalid'), RangeError);

      expect((await database.query('select id from subscribers')).rows).to.deep.equal([
        { id: 's-1' },
      ]);
    });

    it('uses a mock transaction if the MemoryStore has one', async () => {
      let queries = 0;
      restore();
      restore = overrideIdempotency({
        store: new MemoryStore({ transaction: { query: () => queries++ } }),
      });

      await add('s-2');
      await add('s-2');

      expect(queries).to.equal(1);
    });
  });

  it('rejects invalid options', () => {
    expect(() => overrideIdempotency({ store: {} as never })).to.throw(TypeError, '`store`');
    // @ts-expect-error -- an override cannot change record IDs
    expect(() => overrideIdempotency({ namespace: 'test' })).to.throw(TypeError, '`namespace`');
  });
});
