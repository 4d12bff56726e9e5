import { createServer, type Server } from 'node:http';
import { getRequestListener } from '@hono/node-server';
import type { Express, RequestHandler } from 'express';
import fastify, { type FastifyPluginAsync, type RouteHandlerMethod } from 'fastify';
import type { Hono, MiddlewareHandler } from 'hono';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { environment } from './environment.js';

/** The handler of `/refunds`, a second route that the reader adds to a recipe's `/payments`. */
export type Refund = () => Promise<{ statusCode: number; body: unknown }>;

/** The handler of `/orders`, a route that needs the user and the body. */
export type PayOrder = (request: { user: { id: string }; body: unknown }) => ReturnType<Refund>;

export interface RecipeSetup {
  readonly refund: Refund;
  readonly payOrder?: PayOrder;
  readonly edits: readonly Edit[];
  readonly onLog: (line: string) => void;
}

type LoadOptions = Pick<RecipeSetup, 'edits' | 'onLog'>;

function load<Exports>(marker: string, { edits, onLog }: LoadOptions): Promise<Exports> {
  return runGuideExample('web-frameworks.md', marker, { ...environment, edits, onLog });
}

export type FetchHandler = (request: Request) => Promise<Response>;

/** `protect` is another route with the recipe's two calls. Its handler gets the new request. */
export async function loadNextRoute(options: LoadOptions) {
  const { POST, readRequest, respondOnce } = await load<{
    POST: FetchHandler;
    readRequest: (original: Request) => Promise<Request>;
    respondOnce: (request: Request, handler: () => Promise<Response>) => Promise<Response>;
  }>('function POST', {
    ...options,
    edits: [
      ...options.edits,
      ['export async function POST', 'export { readRequest, respondOnce };\n$&'],
    ],
  });
  async function protect(original: Request, handler: FetchHandler): Promise<Response> {
    const request = await readRequest(original);
    return respondOnce(request, () => handler(request));
  }
  return { POST, protect };
}

async function toResponse(refund: Refund): Promise<Response> {
  const { statusCode, body } = await refund();
  return Response.json(body, { status: statusCode });
}

async function callWithBody(payOrder: PayOrder, request: Request): Promise<Response> {
  const { user } = request as Request & { user: { id: string } }; // `readRequest` has added it.
  return toResponse(async () => payOrder({ user, body: await request.json() }));
}

function serveFetch(fetch: (request: Request) => unknown): Server {
  const listener = getRequestListener(fetch, { overrideGlobalObjects: false });
  return createServer((request, response) => void listener(request, response));
}

/** Builds a server from each recipe of web-frameworks.md. */
export const recipes = {
  async Express(setup: RecipeSetup): Promise<Server> {
    const { app, idempotent } = await load<{
      app: Express;
      idempotent: (handler: Refund | PayOrder) => RequestHandler;
    }>("from 'express'", setup);
    if (setup.payOrder) app.post('/orders', idempotent(setup.payOrder));
    // In the `test` environment, Express does not print errors.
    return createServer(app.set('env', 'test').post('/refunds', idempotent(setup.refund)));
  },

  async Fastify(setup: RecipeSetup): Promise<Server> {
    const { app, idempotent } = await load<{
      app: FastifyPluginAsync;
      idempotent: (handler: Refund | PayOrder) => RouteHandlerMethod;
    }>("from 'fastify'", setup);
    const server = fastify({ logger: { level: 'warn', stream: { write: setup.onLog } } });
    if (setup.payOrder) server.post('/orders', idempotent(setup.payOrder));
    await server.register(app).post('/refunds', idempotent(setup.refund)).ready();
    return server.server;
  },

  async Hono(setup: RecipeSetup): Promise<Server> {
    const { app, idempotent } = await load<{ app: Hono; idempotent: MiddlewareHandler }>(
      "from 'hono'",
      setup,
    );
    app.post('/refunds', idempotent, () => toResponse(setup.refund));
    app.post('/orders', idempotent, (c) => callWithBody(setup.payOrder!, c.req.raw));
    return serveFetch(app.onError((_error, c) => c.text('Failed', 500)).fetch);
  },

  /** Next.js passes a `Request` to the `POST` of the route's file, and sends its `Response`. */
  async 'Next.js'(setup: RecipeSetup): Promise<Server> {
    const { POST, protect } = await loadNextRoute(setup);
    return serveFetch((request) => {
      if (request.url.endsWith('/refunds')) return protect(request, () => toResponse(setup.refund));
      if (request.url.endsWith('/orders')) {
        return protect(request, (copy) => callWithBody(setup.payOrder!, copy));
      }
      return POST(request);
    });
  },
};
