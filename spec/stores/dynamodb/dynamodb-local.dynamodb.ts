import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { expect } from 'chai';
import { startDynamoDBLocal } from '../../support/engines/dynamodb-local.js';
import { sharedEngine } from '../../support/engines/engine.js';
import { createTableVariables } from './endpoints.js';
import { describeService } from './service-suite.js';
import { TableFixture } from './table-fixture.js';

describe('DynamoDB Local', function () {
  this.timeout(180_000); // The first requests are slow while the JVM warms up.
  const start = sharedEngine(startDynamoDBLocal);

  describe('DynamoDBStore', () => {
    describeService(start);
  });

  describe('npm run test:aws', () => {
    const unrelated = new TableFixture().register(start);
    const listTables = async () =>
      (await unrelated.running.client.send(new ListTablesCommand())).TableNames;

    /** Runs the command, and presses Ctrl-C when it prints `interruptAt`. */
    async function run(interruptAt?: string) {
      // Inheriting no AWS settings keeps the command away from a real account.
      const env = {
        PATH: process.env['PATH'],
        AWS_CONFIG_FILE: '/dev/null',
        MAYFLY_IDEMPOTENCY_DISABLED: '1', // The command must ignore this switch.
        npm_config_update_notifier: 'false',
        ...createTableVariables(unrelated.running.engine.endpoint, unrelated.table),
      };
      const child = spawn('npm', ['run', 'test:aws'], { env, detached: true });
      let output = '';
      for (const stream of [child.stdout, child.stderr]) {
        stream.on('data', (chunk) => {
          output += String(chunk);
          if (interruptAt && String(chunk).includes(interruptAt)) {
            process.kill(-child.pid!, 'SIGINT');
          }
        });
      }
      const [code] = (await once(child, 'close')) as [number | null];
      return { code, output, deleted: output.match(/^Deleted /gm)?.length };
    }

    it('announces its Region and tables, and deletes only those tables', async () => {
      const before = await listTables();

      const { code, output, deleted } = await run();

      expect(code, output).to.equal(0);
      expect(output).to.contain('eu-central-1').and.to.contain(`creates ${deleted} on-demand`);
      expect(await listTables()).to.deep.equal(before);
    });

    it('stops and cleans up after Ctrl-C during the creation of a table', async () => {
      const before = await listTables();

      const { code, output, deleted } = await run('Creating');

      expect(code).not.to.equal(0);
      expect(deleted, output).to.be.within(1, 4);
      expect(await listTables()).to.deep.equal(before);
    });
  });
});
