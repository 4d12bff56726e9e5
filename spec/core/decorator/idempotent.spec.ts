import { ServerResponse, IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { expect } from 'chai';
import { Idempotent, makeIdempotent } from '../../../lib/index.js';
import { manualClock, withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { byId, dialect, order, passThrough, useStorePerTest, type Order } from './support.js';

describe('a decorated method', () => {
  const store = useStorePerTest();

  it('is compiled with the expected decorator dialect', () => {
    const project = process.env['TS_NODE_PROJECT'] ?? 'tsconfig.json';

    expect(dialect()).to.equal(project.includes('standard') ? 'standard' : 'legacy');
  });

  it('receives `this` and all arguments, including undeclared ones', async () => {
    class Inventory {
      readonly seen: unknown[] = [];
      @Idempotent({ key: (sku) => sku })
      async reserve(_sku: string): Promise<void> {
        // eslint-disable-next-line prefer-rest-params -- reads the undeclared arguments
        this.seen.push(...arguments);
      }
    }
    const inventory = new Inventory();

    await Reflect.apply(inventory.reserve, inventory, ['sku', 2, 'callback']);

    expect(inventory.seen).to.deep.equal(['sku', 2, 'callback']);
  });

  it('keeps its name and length, and is neither enumerable nor a constructor', () => {
    const refund = Symbol('refund');
    class Handler {
      @Idempotent()
      async handle(_order: Order, _context: object): Promise<void> {}
      @Idempotent()
      static async [refund](_order: Order): Promise<void> {}
    }
    const { handle } = Handler.prototype;

    expect(handle).to.include({ name: 'handle', length: 2 });
    expect(handle.bind(new Handler())).to.have.lengthOf(2);
    expect(Handler[refund]).to.include({ name: '[refund]', length: 1 });
    expect(Object.keys(Handler.prototype)).to.deep.equal([]);
    const named = Object.assign(async (_order: Order) => {}, { version: 2 });
    const made = makeIdempotent(named, { namespace: 'named' });
    expect(made).to.include({ name: named.name, length: 1, version: 2 });
    expect(() => new (handle as unknown as new () => unknown)()).to.throw(TypeError);
  });

  it('returns a promise even if it throws or returns synchronously', async () => {
    class Sloppy {
      @Idempotent({ key: () => 'throws' })
      throws(): Promise<void> {
        throw new RangeError('at once');
      }
      @Idempotent({ key: () => 'returns' })
      returns(): Promise<number> {
        return 5 as unknown as Promise<number>;
      }
    }
    const sloppy = new Sloppy();

    await expectRejection(sloppy.throws(), RangeError);
    expect([await sloppy.returns(), await sloppy.returns()]).to.deep.equal([5, 5]);
  });

  it('can take its key from any argument and from `this`', async () => {
    class Teller {
      readonly tenant = 't1';
      @Idempotent({ key: (_id, _amount, reference) => reference })
      async pay(_id: string, _amount: number, _reference: string): Promise<void> {}
      @Idempotent({
        key(id) {
          return `${this.tenant}/${id}`;
        },
      })
      async close(_id: string): Promise<void> {}
    }

    await new Teller().pay('o1', 5, 'r1');
    await new Teller().close('o1');

    expect(store().ids).to.deep.equal(['Teller.pay#r1', 'Teller.close#t1/o1']);
  });

  it('ignores later changes to the options object', async () => {
    const options = { key: byId, namespace: 'before' };
    class Orders {
      @Idempotent(options)
      async place(_order: Order): Promise<void> {}
    }
    options.namespace = 'after';

    await new Orders().place(order);

    expect(store().ids).to.deep.equal(['before#o1']);
  });

  it('uses the Lambda deadline when it is bound or wrapped by other decorators', async () => {
    const clock = manualClock();
    let untilMs: number | undefined;
    class Handler {
      @passThrough
      @Idempotent({ key: byId, namespace: 'handler' })
      @passThrough
      async handle(_order: Order, _context: object): Promise<void> {
        untilMs = (await store().get('handler#o1'))?.inProgressUntilMs;
      }
    }
    const handler = new Handler();
    const handle = handler.handle.bind(handler);

    await withIdempotencyOverrides({ clock }, () =>
      handle(order, { getRemainingTimeInMillis: () => 12_345 }),
    );

    expect(untilMs).to.equal(clock.now() + 12_345);
  });

  it('rejects a literal `key`', () => {
    const decorate = Idempotent({ key: 'order.id' as never }) as unknown as (
      ...args: unknown[]
    ) => unknown;
    const methods = [
      async (_order: Order) => {},
      async (_order = order) => {},
      async (..._orders: Order[]) => {},
    ];
    for (const value of methods) {
      const define = (): unknown => decorate({ constructor: class Shop {} }, 'place', { value });
      expect(define).to.throw(TypeError, '`key`');
    }
  });

  it('accepts a key function that returns a constant', async () => {
    class Jobs {
      @Idempotent({ key: () => 'nightly' })
      async report(): Promise<void> {}
      @Idempotent({ key: () => 'nightly' })
      async sweep(_at: number): Promise<void> {}
    }

    await new Jobs().report();
    await new Jobs().sweep(1);

    expect(store().ids).to.deep.equal(['Jobs.report#nightly', 'Jobs.sweep#nightly']);
  });

  it('rejects a response object as an argument, because a replay could not respond', async () => {
    let runs = 0;
    class Routes {
      @Idempotent({ key: () => 'k' })
      async pay(_request: object, _response: object): Promise<void> {
        runs++;
      }
    }
    const nodeResponse = new ServerResponse(new IncomingMessage(new Socket()));
    const chained = (): unknown => fastifyReply;
    const fastifyReply = { code: chained, header: chained, send: chained, serialize: chained };
    // The stream that `awslambda.streamifyResponse` passes to a handler.
    const lambdaStream = Object.assign(new PassThrough(), { setContentType: () => undefined });

    for (const response of [nodeResponse, fastifyReply, lambdaStream]) {
      await expectRejection(new Routes().pay({}, response), TypeError);
    }
    expect(runs).to.equal(0);
  });

  it('does not mistake an automatic mock for a response object', async () => {
    const order = new Proxy(
      { id: 'o1' },
      { get: (data, name) => Reflect.get(data, name) ?? (() => order) },
    );
    class Orders {
      @Idempotent({ key: (order) => order.id })
      async place(order: { readonly id: string }): Promise<string> {
        return `placed ${order.id}`;
      }
    }

    expect(await new Orders().place(order)).to.equal('placed o1');
  });
});
