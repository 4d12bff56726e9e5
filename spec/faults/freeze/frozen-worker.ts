// Freezes itself in the middle of a call, and reports how the call ends after it has been resumed.
import { writeSync } from 'node:fs';
import { isIdempotencyError, makeIdempotent } from '../../../lib/index.js';
import { DynamoDBStore } from '../../../lib/stores/dynamodb/index.js';
import { createClientConfig } from '../../stores/dynamodb/endpoints.js';

export interface FreezePlan {
  readonly endpoint: string;
  readonly table: string;
  readonly orderId: string;
}

const { endpoint, table, orderId } = JSON.parse(process.argv[2]!) as FreezePlan;
const store = new DynamoDBStore({ table, clientConfig: createClientConfig(endpoint), timeout: 30 });

async function charge(): Promise<string> {
  writeSync(1, 'frozen\n');
  process.kill(process.pid, 'SIGSTOP');
  return 'first receipt';
}

void makeIdempotent(charge, { namespace: 'pay', key: () => orderId, store, lease: 5 })()
  .catch((error: unknown) => (isIdempotencyError(error) ? error.code : String(error)))
  .then((outcome) => writeSync(1, outcome));
