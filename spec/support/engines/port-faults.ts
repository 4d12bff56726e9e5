import { createServer, Server, type AddressInfo } from 'node:net';
import { listen } from '../listen.js';
import { mock } from '../mock.js';
import { expectFailedStart, type StartServer } from './failed-start.js';
import { handedOutPorts } from './free-port.js';

/** Replaces the ports that the operating system offers `freePort`, until `mock.restoreAll()`. */
export function replaceOfferedPorts(replace: (port: number, index: number) => number): void {
  const { address } = Server.prototype;
  let index = 0;
  mock.method(Server.prototype, 'address', function (this: Server) {
    const offered = address.call(this) as AddressInfo;
    return { ...offered, port: replace(offered.port, index++) };
  });
}

/** Offers each port twice in a row. */
export function repeatOfferedPorts(): void {
  let previous = 0;
  replaceOfferedPorts((port, index) => (index % 2 === 0 ? (previous = port) : previous));
}

/** Starts a server while a silent program holds one of its ports. Returns the error's message. */
export async function startOnTakenPort(start: StartServer, portIndex = 0): Promise<string> {
  const holder = createServer((socket) => socket.on('error', () => undefined).unref());
  const taken = await listen(holder);
  handedOutPorts.delete(taken); // If an earlier server had this port, `freePort` would skip it.
  replaceOfferedPorts((port, index) => (index === portIndex ? taken : port));
  return expectFailedStart(start).finally(() => holder.close());
}
