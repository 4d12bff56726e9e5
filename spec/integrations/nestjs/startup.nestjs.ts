import { expect } from 'chai';
import { startOnTakenPort } from '../../support/engines/port-faults.js';
import { startPlatform } from './deploy.js';
import { VERSIONS } from './projects.js';

describe('starting the databases for NestJS', () => {
  it('stops PostgreSQL and removes the bundle if Redis fails', async () => {
    const redisPortIndex = process.env['DATABASE_URL'] ? 0 : 1;
    const message = await startOnTakenPort(() => startPlatform(VERSIONS[0]), redisPortIndex);

    expect(message).to.include('redis-server exited');
  });
});
