import { expect } from 'chai';
import { guide } from '../../support/docs/pages.js';
import type { Edit } from '../../support/docs/run-guide-example.js';
import { CLEAN, deploy } from './deploy.js';

describe('how-it-works.md: the shutdown recipe, with a server and a BullMQ worker', function () {
  this.timeout(60_000);

  it('ends a connection that a load balancer keeps open after its request', async () => {
    const keepsConnection: Edit = [/server\.keepAliveTimeout.*/, ''];
    const closesWorkerLast: Edit = ['server && closeServer', 'await closeServer'];
    const [fastify, express, held, heldWithBusyWorker] = await Promise.all([
      deploy({ server: 'fastify' }),
      deploy({ server: 'express' }),
      deploy({ server: 'fastify', graceMs: 3000, edits: [keepsConnection] }),
      deploy({ server: 'fastify', graceMs: 3000, edits: [keepsConnection, closesWorkerLast] }),
    ]);

    expect({ fastify, express }).to.deep.equal({ fastify: CLEAN, express: CLEAN });
    expect(held).to.deep.equal({ ...CLEAN, exit: 'SIGKILL' });
    expect(heldWithBusyWorker).to.include({ exit: 'SIGKILL', doubleCharges: 1 });
  });

  it('finishes the request and the job if SIGTERM arrives twice', async () => {
    const [recipe, control] = await Promise.all([
      deploy({ server: 'fastify', signalsTwice: true }),
      deploy({ server: 'fastify', signalsTwice: true, edits: [['process.on(', 'process.once(']] }),
    ]);

    expect(recipe).to.deep.equal(CLEAN);
    expect(control).to.include({ exit: 'SIGTERM', doubleCharges: 2 });
  });

  // PM2's signal and its default of 1,600 ms: https://pm2.keymetrics.io/docs/usage/signals-clean-restart/
  it('finishes the request and the job under PM2 if it listens for SIGINT and has `kill_timeout`', async () => {
    const { text } = guide('how-it-works.md');
    const graceMs = Number(/`kill_timeout: (\d+)`/.exec(text)![1]);
    const restart = { server: 'fastify', signal: 'SIGINT', chargeMs: 2000, graceMs } as const;
    const edits: Edit[] = [["'SIGTERM'", "'SIGINT'"]];
    const [recipe, withoutListener, withoutKillTimeout] = await Promise.all([
      deploy({ ...restart, edits }),
      deploy(restart),
      deploy({ ...restart, edits, graceMs: 1600 }),
    ]);

    expect(recipe).to.deep.equal(CLEAN);
    expect(withoutListener).to.include({ exit: 'SIGINT', doubleCharges: 2 });
    expect(withoutKillTimeout).to.include({ exit: 'SIGKILL', doubleCharges: 2 });
  });
});
