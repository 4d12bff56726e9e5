import { expect } from 'chai';
import { ClusterHarness, send } from '../../stores/redis/cluster-harness.js';
import { startSentinelGroup } from '../../stores/redis/sentinel-harness.js';
import { mock } from '../mock.js';
import { itStopsHungServer } from './failed-start.js';
import { repeatOfferedPorts, startOnTakenPort } from './port-faults.js';
import { startRedisServer } from './redis-server.js';

describe('starting Redis', () => {
  it('reports a port that is taken', async () => {
    expect(await startOnTakenPort(startRedisServer)).to.match(/exited.*already in use/s);
  });

  itStopsHungServer(startRedisServer);

  it('stops the primary and the replica if their Sentinel fails', async () => {
    expect(await startOnTakenPort(startSentinelGroup, 2)).to.match(/exited.*already in use/s);
  });

  describe('if the system offers each port twice', () => {
    before(repeatOfferedPorts);
    const cluster = new ClusterHarness();
    after(() => mock.restoreAll());

    it('forms a cluster', async () => {
      expect(await send(cluster.nodes[0]!, 'CLUSTER INFO')).to.include('cluster_size:3');
    });
  });
});
