import { DeleteTableCommand, ScanCommand } from '@aws-sdk/client-dynamodb';
import { expect } from 'chai';
import { makeIdempotent } from '../../../lib/index.js';
import { createIdempotencyTable } from '../../../lib/stores/dynamodb/index.js';
import { startDynalite } from '../../support/engines/dynalite.js';
import { TableFixture } from './table-fixture.js';

// DynamoDB Local deletes a table at once, so it never reports one as being deleted.
describe('createIdempotencyTable on dynalite, right after DeleteTable', function () {
  this.timeout(90_000); // Longer than the SDK's waiter, so that a failure shows its error.
  const fixture = new TableFixture().register(() => startDynalite({ deleteTableMs: 500 }));

  for (const callers of [1, 4]) {
    it(`gives ${callers} caller(s) an empty table within seconds`, async () => {
      const { table, running } = fixture;
      const { client } = running;
      const create = () => createIdempotencyTable({ table, client });
      const countItems = async () =>
        (await client.send(new ScanCommand({ TableName: table }))).Count;
      const store = fixture.createStore();
      await create();
      await makeIdempotent(async () => 'paid', { namespace: 'pay', key: () => 'o-1', store })();
      await create();
      expect(await countItems(), 'control: an existing table is kept').to.equal(1);

      await client.send(new DeleteTableCommand({ TableName: table }));
      const startMs = Date.now();
      const outcomes = await Promise.allSettled(Array.from({ length: callers }, create));

      expect(outcomes.filter(({ status }) => status === 'rejected')).to.deep.equal([]);
      expect(Date.now() - startMs).to.be.below(15_000);
      expect(await countItems()).to.equal(0);
    });
  }
});
