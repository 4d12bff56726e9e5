import { rejects } from 'node:assert/strict';
import { hash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { expect } from 'chai';
import {
  currentExecution,
  IdempotencyPayloadMismatchError,
  Idempotent,
  makeIdempotent,
  MemoryStore,
  type KeyFunction,
} from '../../lib/index.js';
import { header, jsonBody, markReplayed } from '../../lib/integrations/http/index.js';
import { overrideIdempotency } from '../../lib/testing/index.js';
import { captureWarnings } from '../support/capture-warnings.js';
import { deferred } from '../support/deferred.js';
import { findInlineCode } from '../support/docs/pages.js';
import { settle } from '../support/docs/receipts.js';
import { runEditedExample } from '../support/docs/run-guide-example.js';

type Method = (id: string) => Promise<unknown>;

/** `user` is the authenticated user. The client controls everything else. */
function createRequest(user: string, headers: Record<string, string> = {}) {
  const body = { id: 'o-1' };
  return { method: 'POST', url: '/', headers: { 'idempotency-key': 'k', ...headers }, body, user };
}
type UserRequest = ReturnType<typeof createRequest>;

const byHeader = header<UserRequest>('Idempotency-Key', { scope: ({ user }) => user });

/** Creates a method decorator for both decorator dialects. */
function createDecorator(wrap: (method: Method) => Method) {
  return (method: unknown, _context: unknown, descriptor?: PropertyDescriptor) =>
    (descriptor ? { value: wrap(descriptor.value as Method) } : wrap(method as Method)) as never;
}

describe('the advice on HTTP handlers', () => {
  let store: MemoryStore;
  let charges: number;
  let restore: () => void;

  beforeEach(() => {
    store = new MemoryStore();
    charges = 0;
    restore = overrideIdempotency({ store });
  });
  afterEach(() => restore());

  const charge = async (): Promise<number> => ++charges;

  /** Sends the same order as two users, who both claim to be Ann in a header. */
  async function payAsTwoUsers(key: KeyFunction<unknown, [UserRequest]>): Promise<number[]> {
    const pay = makeIdempotent((_request: UserRequest) => charge(), { namespace: 'pay', key });
    const headers = { 'x-user': 'ann' };
    return [await pay(createRequest('ann', headers)), await pay(createRequest('bob', headers))];
  }

  describe('web-frameworks.md: `scope` returns the authenticated user', () => {
    it('charges both users', async () => {
      expect(await payAsTwoUsers(byHeader)).to.deep.equal([1, 2]);
    });

    it('shares a result if it reads an unverified header', async () => {
      const scope = ({ headers }: UserRequest) => (headers as Record<string, string>)['x-user'];

      expect(await payAsTwoUsers(header('Idempotency-Key', { scope }))).to.deep.equal([1, 1]);
    });

    it('shares a result without `key`', async () => {
      const pay = makeIdempotent((_body: object) => charge(), { namespace: 'pay' });
      for (const user of ['ann', 'bob']) await pay(createRequest(user).body);

      expect(charges).to.equal(1);
    });
  });

  describe("jsonBody: add the user's ID to the key", () => {
    it('charges both users', async () => {
      const key = jsonBody(({ id }: { id: string }, { user }: UserRequest) => [user, id]);

      expect(await payAsTwoUsers(key)).to.deep.equal([1, 2]);
    });

    it('shares a result without it', async () => {
      expect(await payAsTwoUsers(jsonBody(({ id }: { id: string }) => id))).to.deep.equal([1, 1]);
    });
  });

  describe("header: add the item's ID to the key", () => {
    async function payTwoItemsTwice(key: (request: UserRequest, item: string) => object) {
      const options = { namespace: 'pay', key };
      const pay = makeIdempotent((_request: UserRequest, _item: string) => charge(), options);
      for (const item of ['mug', 'pen', 'mug', 'pen']) await pay(createRequest('ann'), item);
      return charges;
    }

    it('charges each item once', async () => {
      expect(await payTwoItemsTwice((request, item) => [byHeader(request), item])).to.equal(2);
    });

    it('skips the second item without it', async () => {
      expect(await payTwoItemsTwice(byHeader)).to.equal(1);
    });
  });

  describe('web-frameworks.md: compare the fields of an upload and a hash of each file', () => {
    /** Multer keeps the file outside `body`. */
    type Upload = UserRequest & { file: { buffer: Buffer } };

    function createUploader(compare: (request: Upload) => unknown) {
      const key = header<Upload>('Idempotency-Key', { scope: ({ user }) => user, compare });
      const pay = makeIdempotent((_request: Upload) => charge(), { namespace: 'pay', key });
      return (content: string, id = 'o-1') =>
        pay({ ...createRequest('ann'), body: { id }, file: { buffer: Buffer.from(content) } });
    }

    it('replays a retry, and rejects another file or field', async () => {
      const upload = createUploader(({ body, file }) => [body, hash('sha256', file.buffer)]);

      expect([await upload('invoice 1'), await upload('invoice 1')]).to.deep.equal([1, 1]);
      await rejects(upload('invoice 2'), IdempotencyPayloadMismatchError);
      await rejects(upload('invoice 1', 'o-2'), IdempotencyPayloadMismatchError);
    });

    it('loses the second file without the hash', async () => {
      const upload = createUploader(({ body }) => body);

      expect([await upload('invoice 1'), await upload('invoice 2')]).to.deep.equal([1, 1]);
    });
  });

  it('markReplayed: only a cookie from inside the method reaches the store', async () => {
    const pay = makeIdempotent(
      async (_request: UserRequest) => ({ statusCode: 201, cookies: ['inside'] }),
      { namespace: 'pay', key: byHeader, onReplay: markReplayed },
    );
    (await pay(createRequest('ann'))).cookies.push('outside');

    expect(JSON.stringify(store.records())).to.include('inside').and.not.include('outside');
  });

  it('web-frameworks.md: only a check before the call denies a replay', async () => {
    let isAllowed = true;
    const authorize = async (): Promise<void> => {
      if (!isAllowed) throw new Error('Forbidden');
    };
    const options = { namespace: 'pay', key: byHeader };
    const pay = makeIdempotent((_request: UserRequest) => authorize().then(charge), options);
    await pay(createRequest('ann'));
    isAllowed = false;

    await rejects(
      authorize().then(() => pay(createRequest('ann'))),
      /Forbidden/,
    );
    expect(await pay(createRequest('ann'))).to.equal(1);
  });

  it('web-frameworks.md: decorate a service method, and set the status in the controller', async () => {
    let attempts = 0;
    const failOnceAndCharge = () =>
      ++attempts === 1 ? Promise.reject(new Error('503')) : charge();
    class Payments {
      @Idempotent({ key: () => 'o-1' })
      async pay() {
        return failOnceAndCharge();
      }
    }
    /** As in tsoa, each request gets a new controller, which holds the response's status. */
    class Controller {
      status = 200;

      async callsService() {
        return new Payments().pay().catch(() => this.setStatus(500));
      }

      @Idempotent({ key: () => 'o-1' })
      async decorated() {
        return failOnceAndCharge().catch(() => this.setStatus(500));
      }

      setStatus(status: number): void {
        this.status = status;
      }
    }
    async function sendThreeTimes(route: 'callsService' | 'decorated') {
      attempts = charges = 0;
      const controllers = [new Controller(), new Controller(), new Controller()];
      for (const controller of controllers) await controller[route]();
      return { statuses: controllers.map(({ status }) => status), charges };
    }

    expect(await sendThreeTimes('callsService')).to.deep.equal({
      statuses: [500, 200, 200],
      charges: 1,
    });
    expect(await sendThreeTimes('decorated')).to.deep.equal({
      statuses: [500, 200, 200],
      charges: 0,
    });
  });

  describe('web-frameworks.md: redirect after the call', () => {
    const options = { namespace: 'pay', key: () => 'o-1' };

    function redirect(): never {
      throw Object.assign(new Error('NEXT_REDIRECT'), { digest: 'NEXT_REDIRECT;push;/;303;' });
    }

    async function clickTwice(submit: () => Promise<unknown>): Promise<number> {
      await rejects(submit(), /NEXT_REDIRECT/);
      await rejects(submit(), /NEXT_REDIRECT/);
      return charges;
    }

    it('charges once', async () => {
      const pay = makeIdempotent(charge, options);

      expect(await clickTwice(() => pay().then(redirect))).to.equal(1);
    });

    it('charges twice if the method redirects', async () => {
      await captureWarnings(() =>
        clickTwice(makeIdempotent(() => charge().then(redirect), options)),
      );

      expect(charges).to.equal(2);
    });
  });

  describe('web-frameworks.md: decorator order', () => {
    const key = (id: string): string => id;

    it('protects a route only if its decorator is above', async () => {
      const routes: Method[] = [];
      const Route = createDecorator((method) => (routes.push(method), method));
      class Routes {
        @Route
        @Idempotent({ key })
        async above(_id: string) {
          return charge();
        }

        @Idempotent({ key })
        @Route
        async below(_id: string) {
          return charge();
        }
      }
      const receipts = [];
      for (const route of routes.map((method) => method.bind(new Routes()))) {
        receipts.push([await route('o-1'), await route('o-1')]);
      }

      expect(receipts).to.deep.equal([
        [1, 1],
        [2, 3],
      ]);
    });

    it('has a current execution only if a decorator that awaits is above', async () => {
      const Delay = createDecorator(
        (method) =>
          async function (this: unknown, id) {
            await Promise.resolve();
            return method.call(this, id);
          },
      );
      class Delayed {
        @Delay
        @Idempotent({ key })
        async above(_id: string) {
          currentExecution();
          return charge();
        }

        @Idempotent({ key })
        @Delay
        async below(_id: string) {
          currentExecution();
          return charge();
        }
      }
      await new Delayed().above('o-1');
      await rejects(new Delayed().below('o-1'), /currentExecution/);

      expect(charges).to.equal(1);
    });

    // A transaction decorator above `@Idempotent` is also a caller's transaction that rolls back.
    it('saves an order after a failed commit only if the transaction decorator is below', async () => {
      const saved: string[] = [];
      let pending: string[] = [];
      let commits = 0;
      const Transactional = createDecorator(
        (method) =>
          async function (this: unknown, id) {
            pending = [];
            await method.call(this, id);
            if (++commits % 2 === 1) throw new Error('The commit failed');
            saved.push(...pending);
          },
      );
      class Orders {
        @Transactional
        @Idempotent({ key })
        async above(id: string) {
          pending.push(id);
        }

        @Idempotent({ key })
        @Transactional
        async below(id: string) {
          pending.push(id);
        }
      }
      for (const position of ['above', 'below'] as const) {
        await rejects(new Orders()[position](position), /commit/);
        await new Orders()[position](position);
      }

      expect(saved).to.deep.equal(['below']);
    });
  });
});

describe('web-frameworks.md: a function that Next.js has built twice', () => {
  let charges: number;
  let beforeResponse: Promise<void> | undefined;
  let restore: () => void;

  beforeEach(() => {
    [charges, beforeResponse] = [0, undefined];
    restore = overrideIdempotency({ store: new MemoryStore() });
  });
  afterEach(() => restore());

  const WRAPPED = 'makeIdempotent(method, options)';
  const getAdvised = () => `async (id) => {
    const outcome = await runIdempotent(id, method, options);
    if (outcome.status !== 'in-progress') return outcome.result;
    throw ${findInlineCode('web-frameworks.md', 'new IdempotencyInProgressError')};
  }`;

  async function charge(): Promise<string> {
    const receipt = `receipt ${++charges}`;
    await beforeResponse;
    return receipt;
  }

  /** Each bundle's minifier chooses its own `parameter`, so the copies differ in source text. */
  async function buildCopy(parameter: string, pay: string, namespace = 'pay'): Promise<Method> {
    const source = `
      import { IdempotencyInProgressError, makeIdempotent, runIdempotent } from 'mayfly-idempotency';
      import { charge } from 'payments';
      const method = async (${parameter}) => charge(${parameter});
      const options = { namespace: '${namespace}', key: (id) => id };
      export const pay = ${pay};`;
    return (await runEditedExample<{ pay: Method }>(source, { load: () => ({ charge }) })).pay;
  }

  it('charges once with runIdempotent, and replays a record from before the switch', async () => {
    const before = await buildCopy('a', WRAPPED);
    await before('o-1');
    const [route, action] = [
      await buildCopy('a', getAdvised()),
      await buildCopy('b', getAdvised()),
    ];

    expect([await route('o-1'), await action('o-1')]).to.eql(['receipt 1', 'receipt 1']);
    expect([await route('o-2'), await action('o-2')]).to.eql(['receipt 2', 'receipt 2']);
  });

  it('refuses a concurrent duplicate with runIdempotent', async () => {
    const [route, action] = [
      await buildCopy('a', getAdvised()),
      await buildCopy('b', getAdvised()),
    ];
    const response = deferred();
    beforeResponse = response.promise;
    const first = route('o-1');
    await setImmediate();

    const duplicate = settle(action('o-1'));
    await setImmediate();
    response.resolve();

    expect([await first, await duplicate]).to.eql(['receipt 1', 'ERR_IDEMPOTENCY_IN_PROGRESS']);
  });

  it('control: throws a TypeError that names the guide with makeIdempotent', async () => {
    const [route, action] = [await buildCopy('a', WRAPPED), await buildCopy('b', WRAPPED)];
    await route('o-1');

    await rejects(action('o-1'), { name: 'TypeError', message: /Next\.js.*"Web frameworks"/ });
    expect(charges).to.equal(1);
  });

  it('control: charges twice with a second namespace', async () => {
    const route = await buildCopy('a', WRAPPED);
    const action = await buildCopy('b', WRAPPED, 'pay-action');

    expect([await route('o-1'), await action('o-1')]).to.eql(['receipt 1', 'receipt 2']);
  });
});
