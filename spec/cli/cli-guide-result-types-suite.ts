import { expect } from 'chai';
import { makeIdempotent } from '../../lib/index.js';
import { responseCodec } from '../../lib/integrations/http/index.js';
import { guide } from '../support/docs/pages.js';
import { toRequest } from '../support/records.js';
import type { Shell } from './bundled-cli.js';
import type { Deployment } from './cli-guide-charge-and-save-suite.js';
import { HOUR_MS, MINUTE_MS } from './harness.js';
import { readExample } from './cli-guide-runbook-suite.js';

/** Completes records whose results have types that JSON lacks, with the guide's own command. */
export function describeResultTypes(
  shell: Shell,
  { connection, createStore }: Pick<Deployment, 'connection' | 'createStore'>,
): void {
  let charges: number;

  function pay(orderId: string, result: object = {}): Promise<object> {
    const options = { namespace: 'types', key: () => orderId, store: createStore() };
    return makeIdempotent(async () => (charges++, result), options)();
  }

  async function run(command: string): Promise<string> {
    const { code, out, err } = await shell(`${command} ${connection()}`);
    expect(code, err).to.equal(0);
    return out;
  }

  async function completeAbandoned(orderId: string, json: string, flags = ''): Promise<void> {
    const id = `types#${orderId}`;
    const nowMs = Date.now() - 2 * MINUTE_MS;
    const lease = { nowMs, inProgressUntilMs: nowMs + MINUTE_MS, ttlMs: HOUR_MS };
    await createStore().claim(toRequest({ id, token: 'crashed', ...lease }));
    await run(`${readExample('complete', id).replace('"receipt-1"', () => json)} ${flags}`);
  }

  /** Completes an abandoned record with `json`, and returns what a retry gets. */
  async function completeAndRetry(orderId: string, json: string): Promise<object> {
    await completeAbandoned(orderId, json);
    return pay(orderId);
  }

  describe('cli.md: a result with a type that JSON lacks', () => {
    beforeEach(() => (charges = 0));

    it('replays a Date only if it is written as in the guide', async () => {
      const [tagged, timestamp] = /\{"\$mayfly":\["Date","(.+?)"\]\}/.exec(guide('cli.md').text)!;
      const [advised, control] = await Promise.all([
        completeAndRetry('tagged', `{"paidAt":${tagged}}`),
        completeAndRetry('plain', `{"paidAt":"${timestamp!}"}`),
      ]);

      expect(advised).to.deep.equal({ paidAt: new Date(timestamp!) });
      expect(control).to.deep.equal({ paidAt: timestamp });
      expect(charges).to.equal(0);
    });

    it('copy the format of other types from `get --show-result`', async () => {
      const createResult = (cents: bigint) => ({
        cents,
        signature: Buffer.from('signed'),
        taxes: new Map([['vat', cents]]),
        items: new Set(['mug']),
      });
      await pay('model', createResult(500n));
      const shown = await run(`${readExample('get', 'types#model')} --show-result`);
      const json = /\{.*\}/.exec(shown)![0].replaceAll('500', '700');

      expect(await completeAndRetry('copy', json)).to.deep.equal(createResult(700n));
      expect(charges).to.equal(1);
    });

    it('add --encoding for a response, and update its headers', async () => {
      async function charge(id: string): Promise<Response> {
        charges++;
        return new Response(`paid ${id}`, { status: 201, headers: { location: `/orders/${id}` } });
      }
      const options = { namespace: 'types', codec: responseCodec, store: createStore() };
      const respond = makeIdempotent(charge, { ...options, key: (id) => id });
      const [flags] = /--encoding \w+/.exec(guide('cli.md').text)!;
      await respond('ann');
      const shown = await run(`${readExample('get', 'types#ann')} --show-result`);
      const copy = /\{.*\}/.exec(shown)![0].replace(btoa('paid ann'), btoa('paid bob'));
      await Promise.all([
        completeAbandoned('bob', copy.replace('/orders/ann', '/orders/bob'), flags),
        completeAbandoned('copied-headers', copy, flags),
        completeAbandoned('no-encoding', copy),
      ]);

      const retry = await respond('bob');
      expect(retry).to.be.an.instanceOf(Response).and.include({ status: 201 });
      expect(await retry.text()).to.equal('paid bob');
      expect(retry.headers.get('location')).to.equal('/orders/bob');
      expect((await respond('copied-headers')).headers.get('location'), 'control').to.equal(
        '/orders/ann',
      );
      expect(await respond('no-encoding'), 'control').not.to.be.an.instanceOf(Response);
      expect(charges).to.equal(1);
    });
  });
}
