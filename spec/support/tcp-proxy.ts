import { connect, createServer, type Socket } from 'node:net';
import { listen } from './listen.js';

/** Which half of an exchange is lost when the proxy closes the connection. */
export type Loss = 'request' | 'response';

/** A loopback TCP proxy that can delay requests and drop connections. */
export class TcpProxy {
  /** Decides what happens to each request. Returning `undefined` forwards it normally. */
  onRequest: (request: string) => Loss | undefined = () => undefined;
  delayMs = 0;
  lostResponses = 0;
  port = 0;
  readonly #clients = new Set<Socket>();
  readonly #silenced = new WeakSet<Socket>();
  readonly #server = createServer({ noDelay: true }, (client) => this.#forward(client));

  private constructor(private target: URL) {}

  /** @param targetUrl If it has no port, the proxy uses PostgreSQL's default. */
  static async start(targetUrl: string): Promise<TcpProxy> {
    const proxy = new TcpProxy(new URL(targetUrl));
    proxy.port = await listen(proxy.#server);
    return proxy;
  }

  /** The target's URL with the proxy's address. */
  get url(): string {
    const url = new URL(this.target);
    url.host = `127.0.0.1:${this.port}`;
    return url.href;
  }

  /** Sends new connections to another server, as a DNS change does. Open ones stay where they are. */
  redirect(targetUrl: string): void {
    this.target = new URL(targetUrl);
  }

  loseNextResponse(): void {
    this.onRequest = () => {
      this.onRequest = () => undefined;
      return 'response';
    };
  }

  dropConnections(): void {
    for (const client of this.#clients) client.destroy();
  }

  /** Discards all later traffic on the open connections without closing them. New ones work. */
  silenceConnections(): void {
    for (const client of this.#clients) this.#silenced.add(client);
  }

  close(): void {
    this.#server.close();
  }

  #forward(client: Socket): void {
    const server = connect(Number(this.target.port || 5432), this.target.hostname).setNoDelay();
    this.#clients.add(client);
    const disconnect = () => {
      this.#clients.delete(client);
      client.destroy();
      server.destroy();
    };
    let loss: Loss | undefined;
    for (const socket of [client, server]) socket.on('error', disconnect).on('close', disconnect);
    client.on('data', (request) => {
      if (this.#silenced.has(client)) return;
      loss ??= this.onRequest(request.toString('latin1'));
      if (loss === 'request') disconnect();
      else if (this.delayMs > 0) setTimeout(() => server.write(request), this.delayMs);
      else server.write(request);
    });
    server.on('data', (response) => {
      if (this.#silenced.has(client)) return;
      if (loss === 'response') {
        this.lostResponses++;
        disconnect();
      } else {
        client.write(response);
      }
    });
  }
}
