/* What DynamoDB bills for. */
import { randomInt, randomUUID } from 'node:crypto';
import type { PutItemCommandOutput } from '@aws-sdk/client-dynamodb';
import { mayflyOnDynamoDB, powertoolsOnDynamoDB, type DynamoDBContestant } from '../contestants.js';
import { recordRequests } from '../recording.js';
import { reportCheck } from '../report.js';
import { createTable } from '../servers.js';
import { createOrder } from '../workload.js';

export async function countWriteUnits(): Promise<void> {
  for (const kilobytes of [10, 100]) {
    const invoice = createInvoice(kilobytes * 1024);
    const ours = await meterFirstCall(mayflyOnDynamoDB, invoice);
    const theirs = await meterFirstCall(powertoolsOnDynamoDB, invoice);
    const result = `${(ours / theirs).toFixed(2)}: ${ours}, Powertools ${theirs}`;
    reportCheck(`Write units, ${kilobytes} KB result`, result, 'at most 0.6', ours / theirs <= 0.6);
  }
}

/** Uses random IDs and prices, because repeated data would compress unrealistically well. */
function createInvoice(jsonBytes: number): object {
  const createLine = () => ({
    lineId: randomUUID(),
    product: `P-${randomInt(100_000, 1_000_000)}`,
    quantity: randomInt(1, 10),
    priceCents: randomInt(10_000, 100_000),
    currency: 'USD',
  });
  const length = Math.floor(jsonBytes / `${JSON.stringify(createLine())},`.length);
  return { lines: Array.from({ length }, createLine) };
}

/** Returns the write units that DynamoDB Local reports for the claim and the completion. */
async function meterFirstCall(protect: DynamoDBContestant, result: object): Promise<number> {
  const table = await createTable();
  const call = () => protect(table, () => Promise.resolve(result))(createOrder());
  const requests = await recordRequests(table.client, call, { ReturnConsumedCapacity: 'TOTAL' });
  let units = 0;
  for (const { response } of requests) {
    units += ((await response) as PutItemCommandOutput).ConsumedCapacity!.CapacityUnits!;
  }
  return units;
}
