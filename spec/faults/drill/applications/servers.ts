import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { deferred } from '../../../support/deferred.js';
import type {
  Answer,
  Deployment,
  Instance,
  Order,
  SavedOrder,
  SendOptions,
  Wiring,
} from './application.js';

/** How long `docker stop` waits between SIGTERM and SIGKILL by default. */
const GRACE_PERIOD_MS = 10_000;
const MAX_OUTPUT_LENGTH = 4000;

/** A Node.js program that accepts `POST /orders`, and prints "Listening on" and its URL. */
export interface Program {
  readonly path: string;
  getVariables(instanceId: string): NodeJS.ProcessEnv;
  buildRequest(order: Order): { readonly headers?: Record<string, string>; readonly body: object };
  readOrders(): Promise<SavedOrder[]>;
}

/** Two servers behind a round-robin load balancer. */
export class Servers implements Deployment {
  readonly instances = new Set<Instance & { readonly url: string }>();
  private requests = 0;

  constructor(
    private readonly program: Program,
    private readonly wiring: Wiring,
  ) {}

  async start(): Promise<this> {
    await Promise.all([this.startServer(), this.startServer()]);
    return this;
  }

  async send(order: Order, { signal, isBurst, agent }: SendOptions): Promise<Answer> {
    const server = [...this.instances][isBurst ? 0 : this.requests++ % this.instances.size]!;
    const { headers, body } = this.program.buildRequest(order);
    const post = request(`${server.url}/orders`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', ...headers },
      // An idle connection would delay the server's shutdown, and so hide a missing drain.
      agent: agent ?? false,
      signal,
    });
    post.end(JSON.stringify(body));
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      post.once('response', resolve).on('error', reject);
    });
    const text = await readText(response);
    if (response.statusCode === 402) return { status: 'declined' };
    if (response.statusCode !== 201) throw new Error(text);
    return { status: 'placed', chargeId: String(JSON.parse(text).chargeId) };
  }

  readOrders(): Promise<SavedOrder[]> {
    return this.program.readOrders();
  }

  private async startServer(): Promise<void> {
    const { name, providerUrl, log } = this.wiring;
    const id = randomBytes(8).toString('hex');
    const child = spawn(process.execPath, [this.program.path], {
      env: { ...this.program.getVariables(id), PAYMENTS_URL: `${providerUrl}/${id}` },
    });
    const killChild = () => child.kill('SIGKILL');
    process.once('exit', killChild);
    let isEnding = false;
    let lastOutput = '';
    const collect = (text: string): void => {
      log(text);
      lastOutput = (lastOutput + text).slice(-MAX_OUTPUT_LENGTH);
    };
    child.once('close', () => {
      process.off('exit', killChild);
      // A crash ends the drill, because the other server would hide it.
      if (!isEnding) throw new Error(`A server crashed. See the log of ${name}:\n${lastOutput}`);
    });
    const listening = deferred<string>();
    child.stderr.setEncoding('utf8').on('data', collect);
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      collect(text);
      const port = /Listening on .*:(\d+)/.exec(text)?.[1];
      if (port !== undefined) listening.resolve(`http://127.0.0.1:${port}`);
    });

    const end = async (signal: NodeJS.Signals): Promise<void> => {
      isEnding = true;
      log(`A server receives ${signal}`);
      child.kill(signal);
      await once(child, 'close');
      // Nothing tells the load balancer earlier, so traffic continues after SIGTERM.
      this.instances.delete(server);
      log(`The server exited with ${child.signalCode ?? child.exitCode}`);
    };
    const server = {
      id,
      url: await listening.promise,
      startReplacement: () => this.startServer(),
      kill: () => end('SIGKILL'),
      stop: async () => {
        const timer = setTimeout(() => child.kill('SIGKILL'), GRACE_PERIOD_MS);
        await end('SIGTERM');
        clearTimeout(timer);
        // `recover` could hide the calls that this kill cut off.
        if (child.signalCode === 'SIGKILL') throw new Error('A server outlasted its grace period');
      },
      freeze: async (durationMs: number) => {
        // It would fail the load balancer's health check.
        this.instances.delete(server);
        child.kill('SIGSTOP');
        await sleep(durationMs);
        child.kill('SIGCONT');
        this.instances.add(server);
      },
    };
    this.instances.add(server);
  }
}
