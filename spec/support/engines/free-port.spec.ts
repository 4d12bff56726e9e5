import { expect } from 'chai';
import { expectRejection } from '../expect-rejection.js';
import { mock } from '../mock.js';
import { freePort } from './free-port.js';
import { repeatOfferedPorts, replaceOfferedPorts } from './port-faults.js';

describe('freePort', () => {
  afterEach(() => mock.restoreAll());

  it('returns different ports to concurrent callers if the system repeats one', async () => {
    repeatOfferedPorts();

    const ports = await Promise.all([freePort(), freePort(), freePort()]);

    expect(new Set(ports).size).to.equal(3);
  });

  it('gives up if the system offers only a port that was handed out', async () => {
    const port = await freePort();
    replaceOfferedPorts(() => port);

    expect((await expectRejection(freePort())).message).to.include('handed out');
  });
});
