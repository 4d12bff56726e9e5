import { join } from 'node:path';
import { expect } from 'chai';
import { IdempotencyStoreError, makeIdempotent, type CallOptions } from '../../../lib/index.js';
import { PostgresStore } from '../../../lib/stores/postgres/index.js';
import { bundleWorker } from '../../faults/support/bundle-worker.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { clients, type ClientFixture } from './clients.js';
import type { WorkerPlan } from './large-result-worker.js';
import { TestDatabase } from './test-database.js';

const NOTE = 'Café 注文 🎉';

describe('a database whose encoding is WIN1252', () => {
  const db = new TestDatabase({}, 'WIN1252');

  for (const [name, connect] of Object.entries(clients)) {
    describe(name, () => {
      let client: ClientFixture;
      let runs: number;
      before(async () => {
        client = await connect(db);
      });
      beforeEach(async () => {
        runs = 0;
        await db.query('delete from idempotency');
      });
      after(() => client.close?.());

      /** Each call has a store of its own, as on another server. */
      function call(
        options: CallOptions<unknown, [], string>,
        work = (): string => NOTE,
      ): Promise<string> {
        const store = new PostgresStore(client.options);
        const method = async (): Promise<string> => {
          runs++;
          return work();
        };
        return makeIdempotent(method, { namespace: 'pay', key: () => 'é-1', store, ...options })();
      }

      for (const transaction of [false, true]) {
        it(`replays any result, with transaction: ${transaction}`, async () => {
          expect([await call({ transaction }), await call({ transaction })]).to.eql([NOTE, NOTE]);
          expect(runs).to.equal(1);
        });

        it(`refuses a key that it cannot store, with transaction: ${transaction}`, async () => {
          const refused = call({ transaction, key: () => NOTE });
          const { message } = await expectRejection(refused, IdempotencyStoreError);

          expect(message).to.match(/cannot store the key.*"WIN1252".*object from `key`/);
          expect(message).not.to.include('Caf');
          expect(runs).to.equal(0);
        });
      }

      if (name !== 'pg') return;

      it('accepts that key inside an object, as the error says', async () => {
        const key = (): object => ({ name: NOTE });

        expect([await call({ key }), await call({ key })]).to.deep.equal([NOTE, NOTE]);
        expect(runs).to.equal(1);
      });

      it('does not take a refused key for an outage', async () => {
        const refused = call({ key: () => NOTE, onStoreUnavailable: 'run' });

        await expectRejection(refused, IdempotencyStoreError);
        expect(runs).to.equal(0);
      });

      it('replays any stored error', async () => {
        const decline = (): never => {
          throw new Error(NOTE);
        };
        const fail = () => expectRejection(call({ recordErrorIf: () => true }, decline));

        await fail();
        expect((await fail()).message).to.include(NOTE);
        expect(runs).to.equal(1);
      });
    });
  }
});

describe('a result of 10 MB, in a process with a 128 MB heap', () => {
  const db = new TestDatabase();
  const start = bundleWorker(join(__dirname, 'large-result-worker.ts'), {
    bareSdk: true,
    nodeOptions: ['--max-old-space-size=128'],
  });

  for (const [script, text] of Object.entries({
    Latin: 'order accepted ',
    Cyrillic: 'заказ принят ',
  })) {
    it(`is stored and replayed if it is ${script} text`, async () => {
      const count = Math.round(10_000_000 / Buffer.byteLength(text));
      const plan: WorkerPlan = { url: db.url, packagesPath: __filename, text, count };
      const options = { namespace: 'report', key: () => text, store: db.store() };

      expect((await start(plan).ended).failure).to.equal(undefined);
      const replayed = await makeIdempotent(async () => 'ran again', options)();

      // A failed `equal` would print both strings.
      expect(replayed === text.repeat(count), 'the retry gets the stored result').to.equal(true);
    });
  }
});
