import { expect } from 'chai';
import { startDynamoDBLocal } from './dynamodb-local.js';
import { itStopsHungServer } from './failed-start.js';
import { startOnTakenPort } from './port-faults.js';

describe('starting DynamoDB Local', () => {
  it('reports a port that is taken', async () => {
    expect(await startOnTakenPort(startDynamoDBLocal)).to.match(/exited.*already in use/s);
  });

  itStopsHungServer(startDynamoDBLocal);
});
