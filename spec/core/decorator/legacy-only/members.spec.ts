import 'reflect-metadata';
import { expect } from 'chai';
import { Idempotent } from '../../../../lib/index.js';
import { byId, order, useStorePerTest, type Order } from '../support.js';

/** A parameter decorator that stores metadata on the class, as NestJS does. */
function Body(): (target: object, name: string | symbol, index: number) => void {
  return (target, name, index) => {
    Reflect.defineMetadata('body', index, target.constructor, name);
  };
}

describe('@Idempotent with legacy decorators', () => {
  const store = useStorePerTest();

  it('rejects arrow function properties and synchronous methods', () => {
    const definitions = [
      (): unknown => {
        class Orders {
          // @ts-expect-error legacy decorators cannot wrap a property
          @Idempotent({ ttl: 60 })
          pay = async (): Promise<void> => {};
        }
        return Orders;
      },
      (): unknown => {
        class Orders {
          // @ts-expect-error the method does not return a promise
          @Idempotent()
          pay(): number {
            return 1;
          }
        }
        return Orders;
      },
    ];
    for (const define of definitions) {
      expect(define).to.throw(TypeError, /^@Idempotent cannot decorate .*\bpay\)$/);
    }
  });

  it('accepts any return type that could be a promise', () => {
    class Thenable {
      then(): void {}
    }
    for (const type of [Object, undefined, Promise, Thenable]) {
      const target = {};
      Reflect.defineMetadata('design:returntype', type, target, 'total');
      const decorate = Idempotent() as unknown as (...args: unknown[]) => unknown;
      expect(() => decorate(target, 'total', { value: () => undefined })).not.to.throw();
    }
  });

  it('preserves the metadata of parameter decorators', async () => {
    class Controller {
      @Idempotent({ key: (body) => body.id })
      async create(@Body() _body: Order): Promise<void> {}
    }

    await new Controller().create(order);

    expect(store().ids).to.deep.equal(['Controller.create#o1']);
    expect(Reflect.getMetadata('body', Controller, 'create')).to.equal(0);
    const types: unknown = Reflect.getMetadata('design:paramtypes', Controller.prototype, 'create');
    expect(types).to.deep.equal([Object]);
  });

  describe('below a decorator that reads `target[name]` instead of the descriptor', () => {
    function AdminsOnly(target: object, name: string): void {
      Reflect.defineMetadata('roles', ['admin'], Reflect.get(target, name) as object);
    }

    function Wrapping(target: object, name: string, descriptor: PropertyDescriptor): void {
      const method = Reflect.get(target, name) as (...args: unknown[]) => unknown;
      descriptor.value = function (this: unknown, ...args: unknown[]) {
        return method.apply(this, args);
      };
    }

    for (const [kind, isStatic] of Object.entries({ 'an instance': false, 'a static': true })) {
      it(`keeps that decorator's metadata on ${kind} method`, () => {
        class Refunds {
          @AdminsOnly
          @Idempotent()
          async refund(): Promise<void> {}
          @AdminsOnly
          @Idempotent()
          static async refund(): Promise<void> {}
        }
        const { refund } = isStatic ? Refunds : new Refunds();

        expect(Reflect.getMetadata('roles', refund)).to.deep.equal(['admin']);
      });

      it(`runs ${kind} method once per key if that decorator wraps it`, async () => {
        const charged: string[] = [];
        class Payments {
          @Wrapping
          @Idempotent({ key: byId })
          async charge({ id }: Order): Promise<void> {
            charged.push(id);
          }
          @Wrapping
          @Idempotent({ key: byId })
          static async charge({ id }: Order): Promise<void> {
            charged.push(id);
          }
        }
        const payments = isStatic ? Payments : new Payments();

        for (const id of ['o1', 'o1', 'o2']) await payments.charge({ id });

        expect(charged).to.deep.equal(['o1', 'o2']);
      });
    }
  });

  it('can be applied by hand to an inherited method', async () => {
    class Base {
      async pay(_order: Order): Promise<void> {}
    }
    class Derived extends Base {}
    const descriptor = Object.getOwnPropertyDescriptor(Base.prototype, 'pay')!;
    const decorate = Idempotent({ key: () => 'o1' }) as unknown as (...args: unknown[]) => unknown;

    decorate(Derived.prototype, 'pay', descriptor);
    Object.defineProperty(Derived.prototype, 'pay', descriptor);
    await new Derived().pay(order);

    expect(store().ids).to.deep.equal(['Derived.pay#o1']);
  });
});
