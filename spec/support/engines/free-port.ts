import { once } from 'node:events';
import { createServer } from 'node:net';
import { listen } from '../listen.js';

const MAX_ATTEMPTS = 100;
export const handedOutPorts = new Set<number>();

/**
 * Finds a free loopback port for another process. Never returns a port twice, because the operating
 * system can offer one again until its server has started.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const server = createServer();
    const port = await listen(server);
    await once(server.close(), 'close');
    if (handedOutPorts.has(port)) continue;
    handedOutPorts.add(port);
    return port;
  }
  throw new Error(`The last ${MAX_ATTEMPTS} free ports had all been handed out before`);
}
