// `npm run test:aws`: runs the DynamoDB specs in the account that the AWS SDK finds.
import { DeleteTableCommand, DynamoDBClient, waitUntilTableExists } from '@aws-sdk/client-dynamodb';
import Mocha from 'mocha';
import type { Engine } from '../../support/engines/engine.js';
import { describeService } from './service-suite.js';

// This suite needs the caller's AWS settings, so it cannot load clear-environment.ts.
delete process.env['MAYFLY_IDEMPOTENCY_DISABLED'];

const client = new DynamoDBClient();
const tables: string[] = [];

const account: Engine = {
  endpoint: process.env['AWS_ENDPOINT_URL_DYNAMODB'] ?? process.env['AWS_ENDPOINT_URL'] ?? 'AWS',
  createClient(table) {
    console.log(`Creating ${table}`);
    tables.push(table);
    return new DynamoDBClient();
  },
  stop: () => Promise.resolve(),
};

async function main(): Promise<void> {
  console.log(`Region: ${await client.config.region()} (${account.endpoint})`);
  await client.config.credentials();
  console.log('This creates 5 on-demand tables named mayfly-test-*, and deletes them at the end.');
  console.log('AWS bills their requests. Press Ctrl-C to stop and clean up.');

  await runSpecs();

  for (const table of tables) {
    await deleteTable(table).catch((error: unknown) => {
      console.error(`Could not delete ${table} (${String(error)}). Delete it manually.`);
      process.exitCode = 1;
    });
  }
}

function runSpecs(): Promise<void> {
  const mocha = new Mocha({ timeout: 120_000 });
  // Defines `describe` and `it`, as Mocha does before it loads a file.
  mocha.suite.emit('pre-require', globalThis, __filename, mocha);
  describe(`DynamoDBStore on ${account.endpoint}`, () => {
    describeService(() => Promise.resolve(account));
  });
  return new Promise((resolve) => {
    const runner = mocha.run((failures) => {
      if (failures > 0) process.exitCode = 1;
      resolve();
    });
    // The handlers stay installed, because npm forwards a second signal for one Ctrl-C.
    for (const signal of ['SIGINT', 'SIGTERM']) {
      process.on(signal, () => {
        console.log('Stopping after the current step. Wait until the tables are deleted.');
        process.exitCode = 130;
        runner.abort();
      });
    }
  });
}

async function deleteTable(TableName: string): Promise<void> {
  try {
    await client.send(new DeleteTableCommand({ TableName }));
  } catch (error) {
    const { name } = error as Error;
    if (name === 'ResourceNotFoundException') return;
    if (name !== 'ResourceInUseException') throw error;
    // A table cannot be deleted while it is being created.
    await waitUntilTableExists({ client, maxWaitTime: 300 }, { TableName });
    await client.send(new DeleteTableCommand({ TableName }));
  }
  console.log(`Deleted ${TableName}`);
}

main().catch((error: unknown) => {
  console.error(`${String(error)}\nSet AWS_REGION, and AWS_PROFILE or other credentials.`);
  process.exitCode = 1;
});
