import { spawnSync } from 'node:child_process';
import { expect } from 'chai';
import { MemoryStore, type IdempotencyStore } from '../../lib/index.js';
import { manualClock, withIdempotencyOverrides } from '../../lib/testing/index.js';
import { deferred } from '../support/deferred.js';
import { InterceptedStore } from '../support/intercepted-store.js';
import { mock } from '../support/mock.js';
import { namedExamples } from '../support/docs/examples.js';
import { payments, type Order } from '../support/docs/sample-app/orders.js';
import { guide, readme, root } from '../support/docs/pages.js';
import { runExample } from '../support/docs/run-example.js';
import { CHARGED_AGAIN, ONCE_EACH, settle } from '../support/docs/receipts.js';

interface Checkout {
  pay(order: Order): Promise<string>;
}

const order = { id: 'o-1', amount: 500 };
const otherOrder = { id: 'o-2', amount: 500 };

function remove(code: string, advice: RegExp): string {
  expect(code).to.match(advice);
  return code.replace(advice, '');
}

async function start(code: string, store: IdempotencyStore): Promise<Checkout> {
  const { exports } = await runExample(code, { load: require });
  return new (exports as { Checkout: new (store: IdempotencyStore) => Checkout }).Checkout(store);
}

describe('getting-started.md', () => {
  const example = namedExamples.get('checkout')!;
  afterEach(() => mock.restoreAll());

  type Instance = readonly [code: string, store: IdempotencyStore];

  /** Pays on one instance. Then starts another, and sends it a retry and a second order. */
  async function payOnBoth(first: Instance, second: Instance, delayMs = 0): Promise<unknown[]> {
    let charges = 0;
    mock.method(payments, 'charge', async () => ++charges);
    const clock = manualClock();
    return withIdempotencyOverrides({ clock }, async () => {
      const receipt = await (await start(...first)).pay(order);
      await clock.advance(delayMs);
      const checkout = await start(...second);
      return [receipt, await checkout.pay(order), await checkout.pay(otherOrder)];
    });
  }

  it('give each method its own namespace', async () => {
    function rename(code: string): Promise<unknown[]> {
      const records = new MemoryStore();
      const renamed = `${code.replace('export class Checkout', 'class Till')} export const Checkout = Till;`;
      return payOnBoth([code, records], [renamed, new InterceptedStore(records)]);
    }

    expect(await rename(example)).to.deep.equal(ONCE_EACH);
    expect(await rename(remove(example, /namespace: '\w+',/))).to.deep.equal(CHARGED_AGAIN);
  });

  it('use the same store on all instances', async () => {
    const payWith = (store: MemoryStore, other = store) =>
      payOnBoth([example, store], [example, other]);

    expect(await payWith(new MemoryStore())).to.deep.equal(ONCE_EACH);
    expect(await payWith(new MemoryStore(), new MemoryStore())).to.deep.equal(CHARGED_AGAIN);
  });

  it('set `ttl` to cover the latest retry', async () => {
    function retryAfter23Hours(code: string): Promise<unknown[]> {
      const instance = [code, new MemoryStore()] as const;
      return payOnBoth(instance, instance, 23 * 3_600_000);
    }

    expect(await retryAfter23Hours(example)).to.deep.equal(ONCE_EACH);
    expect(await retryAfter23Hours(remove(example, /ttl: [\d *]+/))).to.deep.equal(CHARGED_AGAIN);
  });

  it('check authorization before calling the method', async () => {
    async function payAsOwnerAndStranger(place: 'before' | 'inside'): Promise<unknown[]> {
      const checkout = await start(example, new MemoryStore());
      let charges = 0;
      const payAs = async (user: string): Promise<unknown> => {
        const authorize = (): void => {
          if (user !== 'owner') throw new Error('forbidden');
        };
        if (place === 'before') authorize();
        mock.method(payments, 'charge', async () => {
          if (place === 'inside') authorize();
          return ++charges;
        });
        return checkout.pay(order);
      };
      return [await payAs('owner'), await settle(payAs('stranger'))];
    }

    expect(await payAsOwnerAndStranger('before')).to.deep.equal([1, 'forbidden']);
    expect(await payAsOwnerAndStranger('inside')).to.deep.equal([1, 1]);
  });

  it('do not treat "in progress" as a success', async () => {
    async function countAfterFailure(retriesDuplicate: boolean): Promise<number> {
      const checkout = await start(example, new MemoryStore());
      const response = deferred<string>();
      mock.method(payments, 'charge', () => response.promise);
      const first = settle(checkout.pay(order));
      expect(await settle(checkout.pay(order))).to.equal('ERR_IDEMPOTENCY_IN_PROGRESS');
      response.reject(new Error('connection refused'));
      await first;

      const charge = mock.method(payments, 'charge', async () => 'receipt');
      if (retriesDuplicate) await checkout.pay(order);
      return charge.mock.callCount();
    }

    expect(await countAfterFailure(true)).to.equal(1);
    expect(await countAfterFailure(false)).to.equal(0);
  });

  it('add `.catch` if nothing awaits the call', () => {
    function emitDuplicate(suffix: string) {
      const program = `
        const { EventEmitter } = require('node:events');
        const { setImmediate } = require('node:timers/promises');
        const { makeIdempotent, MemoryStore } = require('./lib/index.ts');
        const ship = makeIdempotent(
          async (id) => {
            try { console.log(await setImmediate(id)); } catch (error) { console.error(error); }
          },
          { namespace: 'ship', key: (id) => id, store: new MemoryStore() },
        );
        const events = new EventEmitter().on('paid', (id) => ship(id)${suffix});
        for (const id of ['o-1', 'o-2', 'o-1']) events.emit('paid', id);`;
      const args = ['--require', 'ts-node/register/transpile-only', '--eval', program];
      const options = { cwd: root, encoding: 'utf8', timeout: 30_000 } as const;
      const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
      expect(stderr).to.include('IdempotencyInProgressError');
      return { status, shipped: stdout };
    }
    const [, advice] = /`(\.catch.+?)`/.exec(guide('getting-started.md').text)!;

    expect(emitDuplicate(advice!)).to.deep.equal({ status: 0, shipped: 'o-1\no-2\n' });
    expect(emitDuplicate('')).to.deep.equal({ status: 1, shipped: '' });
  }).timeout(60_000);
});

describe('README.md: give your payment provider a stable key', () => {
  const example = readme.blocks.find(({ code }) => code.includes('downstreamKey'))!.code;
  afterEach(() => mock.restoreAll());

  async function retryAfterTimeout(code: string): Promise<unknown[]> {
    const keys: (string | undefined)[] = [];
    mock.method(payments, 'charge', async (_: Order, request?: { idempotencyKey?: string }) => {
      const key = request?.idempotencyKey;
      if (key !== undefined && keys.includes(key)) return keys.indexOf(key) + 1;
      if (keys.push(key) === 1) throw new Error('timeout');
      return keys.length;
    });
    const store = new MemoryStore();
    const checkout = await start(code, store);
    return withIdempotencyOverrides({ store }, async () => [
      await settle(checkout.pay(order)),
      await checkout.pay(order),
      await checkout.pay(otherOrder),
    ]);
  }

  it('charges once if the response to the charge is lost', async () => {
    const withoutKey = remove(example, /, \{ idempotencyKey \}/);

    expect(await retryAfterTimeout(example)).to.deep.equal(['timeout', 1, 2]);
    expect(await retryAfterTimeout(withoutKey)).to.deep.equal(['timeout', 2, 3]);
  });
});
