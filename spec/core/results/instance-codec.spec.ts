import { expect } from 'chai';
import {
  Idempotent,
  IdempotencyResultUnavailableError,
  instanceCodec,
  jsonCodec,
  type ResultCodec,
} from '../../../lib/index.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { captureWarnings } from '../../support/capture-warnings.js';
import { mock } from '../../support/mock.js';
import { MethodFixture, getReplay, getWarning } from './support.js';

let constructed = 0;

class User {
  static readonly hidden = ['passwordHash'];
  readonly passwordHash = 'secret';

  private constructor(
    readonly name: string,
    readonly createdAt = new Date(0),
  ) {
    constructed += 1;
  }
  static create(name: string): User {
    return new User(name);
  }
  get initial(): string {
    return this.name.charAt(0);
  }
  set initial(_: string) {
    throw new Error('The setter must not run');
  }
}

/** Mimics a serializer that looks up hidden fields by class. */
function serialize(result: unknown): unknown {
  if (Array.isArray(result)) return result.map(serialize);
  if (typeof result !== 'object' || result === null) return result;
  const { hidden = [] } = result.constructor as { readonly hidden?: readonly string[] };
  return Object.fromEntries(
    Object.entries(result)
      .filter(([name]) => !hidden.includes(name))
      .map(([name, value]) => [
        name,
        value instanceof Date ? value.toISOString() : serialize(value),
      ]),
  );
}

describe('instanceCodec', () => {
  const jo = User.create('Jo');

  for (const [what, result, codec] of [
    ['an instance', jo, instanceCodec(User)],
    ['an array of instances', [jo, null, User.create('Al')], instanceCodec(User)],
    ['null', null, instanceCodec(User)],
    ['instances in a plain object', { users: [jo], n: 1 }, instanceCodec(Object, { users: User })],
    [
      'a deeply nested instance',
      { page: { users: [{ user: jo }] } },
      instanceCodec(Object, { 'page.users.user': User }),
    ],
  ] as const) {
    it(`hides the same fields on a retry for ${what}`, async () => {
      await captureWarnings(async () => {
        const replay = await getReplay(result, codec);

        expect(serialize(replay)).to.deep.equal(serialize(result));
        expect(JSON.stringify(serialize(replay))).to.not.include('secret');
      });
    });
  }

  it('restores methods, getters and dates without calling the constructor', async () => {
    const codec = instanceCodec(User);
    const before = constructed;
    const replay = (await getReplay(jo, codec)) as User;

    expect(replay).to.be.an.instanceOf(User).and.to.deep.equal(jo);
    expect(replay.initial).to.equal('J');
    expect(constructed).to.equal(before);
    expect(await getWarning(jo, codec)).to.equal(undefined);
  });

  it('does not read the properties of an object that has no classes below it', () => {
    // Each read would build a path that repeats the names above it, which a client can choose.
    const get = mock.fn(() => 0);
    const echoed = Object.defineProperty({}, 'count', { get, enumerable: true });
    const page = { users: [{ name: 'Jo' }], user: echoed, ['a'.repeat(16_000)]: [echoed] };
    mock.method(jsonCodec, 'decode', () => ({ page }));
    try {
      const replay = instanceCodec(Object, { 'page.users': User }).decode('');

      expect(replay).to.have.nested.property('page.users[0].initial', 'J');
      expect(get.mock.callCount()).to.equal(0);
    } finally {
      mock.restoreAll();
    }
  });

  it('calls the constructor for a value that serializes to a string or number', async () => {
    class Cents {
      constructor(readonly amount: number) {}
      toJSON(): number {
        return this.amount;
      }
      plus(more: number): number {
        return this.amount + more;
      }
    }
    class Moment {
      readonly ms = 7; // Ignores the constructor argument.
      toJSON(): string {
        return String(this.ms);
      }
    }
    const codec = instanceCodec(Object, { link: URL, total: Cents, at: Moment, payer: User });
    const bill = { link: new URL('https://a.example/b'), total: new Cents(5), payer: 'u-1' };
    const replay = (await getReplay(bill, codec)) as typeof bill;

    expect(replay.link).to.be.an.instanceOf(URL).and.to.include({ pathname: '/b' });
    expect(replay.total.plus(1)).to.equal(6);
    expect(replay.payer).to.equal('u-1');
    expect(codec.decode('{"at":"8","total":null}')).to.deep.equal({ at: '8', total: null });
  });

  it('shares its stored format with jsonCodec', async () => {
    const method = new MethodFixture(() => jo);
    await captureWarnings(() => method.call());

    expect(await method.call(instanceCodec(User))).to.be.an.instanceOf(User);
    expect(await method.call(jsonCodec)).to.not.be.an.instanceOf(User);
    expect(await method.record()).to.not.have.property('encoding');
  });

  it('does not store an instance of a different class, which may hide more fields', async () => {
    class Admin {
      static readonly hidden = ['token'];
      readonly token = 'secret';
    }
    for (const [result, codec] of [
      [Object.setPrototypeOf(new Admin(), Object.create(User.prototype)), instanceCodec(User)],
      [[jo, new Admin()], instanceCodec(User)],
      [{ user: new Admin() }, instanceCodec(Object, { user: User })],
    ] as [unknown, ResultCodec][]) {
      const method = new MethodFixture(() => result);
      await captureWarnings(() => method.call(codec));

      await expectRejection(method.call(codec), IdempotencyResultUnavailableError);
    }
  });

  it('rejects a value that is not a class, such as undefined from a circular import', () => {
    for (const value of [undefined, null, {}, 'User', () => jo]) {
      expect(() => instanceCodec(value as typeof User)).to.throw(TypeError, '`type`');
      expect(() => instanceCodec(Object, { user: value as typeof User })) //
        .to.throw(TypeError, '`properties.user`');
    }
  });

  it('compiles only if the method returns that class', () => {
    class Users {
      @Idempotent({ key: (name) => name, codec: instanceCodec(User) })
      async one(name: string): Promise<User | null> {
        return Promise.resolve(User.create(name));
      }
      @Idempotent({ key: (name) => name, codec: instanceCodec(User) })
      async many(name: string): Promise<readonly User[]> {
        return Promise.resolve([User.create(name)]);
      }
      @Idempotent({ key: (name) => name, codec: instanceCodec(Object, { user: User }) })
      async around(name: string): Promise<{ user: User }> {
        return Promise.resolve({ user: User.create(name) });
      }
      // @ts-expect-error an order is not a User
      @Idempotent({ key: (id) => id, codec: instanceCodec(User) })
      async order(id: string): Promise<{ id: string }> {
        return Promise.resolve({ id });
      }
    }

    expect(Users).to.be.a('function');
  });
});
