import { randomUUID } from 'node:crypto';
import {
  Body,
  Controller,
  Module,
  Post,
  Req,
  UseGuards,
  type MiddlewareConsumer,
  type NestModule,
  type Type,
} from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { Idempotent, makeIdempotent, MemoryStore } from 'mayfly-idempotency';
import { DynamoDBStore } from 'mayfly-idempotency/dynamodb';
import {
  IDEMPOTENCY_STORE,
  IdempotencyModule,
  type IdempotencyModuleOptions,
} from 'mayfly-idempotency/nestjs';
import { defer, lastValueFrom } from 'rxjs';
import request from 'supertest';
import { DataSource, type EntityManager } from 'typeorm';
import { AppModule } from '../src/app.module.js';
import { Order } from '../src/order.entity.js';
import { compile } from './support.js';

/** Sends one request for each user, with the same body. Resolves to the responses' bodies. */
async function postAs(users: string[], controller: Type): Promise<string[]> {
  const app = await (await compile({ controllers: [controller] })).createNestApplication().init();
  const bodies: string[] = [];
  for (const user of users) {
    const sent = request(app.getHttpServer()).post('/').send({ cartId: 'c-1' });
    bodies.push((await sent.set({ 'X-User': user, 'Idempotency-Key': user })).text);
  }
  await app.close();
  return bodies;
}

describe('nestjs.md', () => {
  it('write through the manager, because a repository is outside the transaction', async () => {
    const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
    const { manager } = module.get(DataSource);
    async function countAfterRetry(getWriter: () => EntityManager): Promise<number> {
      const order = { cartId: randomUUID(), amount: 5 };
      let attempts = 0;
      const place = makeIdempotent(
        async () => {
          await getWriter()
            .getRepository(Order)
            .save({ ...order });
          if (++attempts === 1) throw new Error('timeout');
        },
        { namespace: order.cartId, key: () => 'c-1', transaction: true },
      );
      await place().catch(() => place());
      return manager.countBy(Order, order);
    }

    const inside = await countAfterRetry(() => module.get(IDEMPOTENCY_STORE).transaction());
    const outside = await countAfterRetry(() => manager);
    await module.close();

    expect({ inside, outside }).toEqual({ inside: 1, outside: 2 });
  });

  it("put the user in the key, or another user gets the cart's order", async () => {
    function createController(key: (userId: string, cartId: string) => string | string[]) {
      let orders = 0;
      const place = makeIdempotent(async (user: string, _cart: string) => `${user} ${++orders}`, {
        namespace: randomUUID(),
        key,
      });
      @Controller()
      class Carts {
        @Post()
        post(@Req() { headers }: any, @Body('cartId') cartId: string) {
          return place(headers['x-user'], cartId);
        }
      }
      return Carts;
    }
    const users = ['ann', 'ann', 'bob'];

    expect(
      await postAs(
        users,
        createController((user, cart) => [user, cart]),
      ),
    ).toEqual(['ann 1', 'ann 1', 'bob 2']);
    expect(
      await postAs(
        users,
        createController((_user, cart) => cart),
      ),
    ).toEqual(['ann 1', 'ann 1', 'ann 1']);
  });

  it('set a key, because the default key ignores the header', async () => {
    let tickets = 0;
    @Controller()
    class Unkeyed {
      @Post()
      @Idempotent()
      async create(@Body() _body: object) {
        return ++tickets;
      }
    }

    // routes.test.ts runs the guide's controller, which gives each user a ticket.
    expect(await postAs(['ann', 'bob'], Unkeyed)).toEqual(['1', '1']);
  });

  it('give two applications in one process the same options and store', async () => {
    async function countCharges(workerOptions: Partial<IdempotencyModuleOptions>): Promise<number> {
      const start = (options: IdempotencyModuleOptions) =>
        Test.createTestingModule({ imports: [IdempotencyModule.forRoot(options)] }).compile();
      let charges = 0;
      const pay = makeIdempotent(async () => ++charges, {
        namespace: randomUUID(),
        key: () => 'o-1',
      });
      const apiOptions = { store: new MemoryStore(), namespace: 'shop' };
      const api = await start(apiOptions);
      await pay();
      const worker = await start({ ...apiOptions, ...workerOptions });
      await api.close();
      await pay();
      await worker.close();
      return charges;
    }

    expect(await countCharges({})).toBe(1);
    expect(await countCharges({ store: new MemoryStore() })).toBe(2);
    expect(await countCharges({ namespace: 'worker' })).toBe(2);
  });

  it("a guard's or middleware's error is a 500 on NestJS 12, and names the table on 11", async () => {
    const denied = Object.assign(new Error('Denied'), { name: 'AccessDeniedException' });
    const client = { send: () => Promise.reject(denied) };
    const store = new DynamoDBStore({ client, table: 'shop-records' });
    const check = makeIdempotent(async () => true, { namespace: 'check', key: () => 'k-1', store });
    @Controller()
    class Routes {
      @Post('guard')
      @UseGuards({ canActivate: () => check() })
      afterGuard() {}

      @Post('middleware')
      afterMiddleware() {}

      @Post('controller')
      inController() {
        return check();
      }
    }
    @Module({ controllers: [Routes] })
    class RoutesModule implements NestModule {
      configure(consumer: MiddlewareConsumer) {
        const middleware = (_request: object, _response: object, next: () => void) =>
          check().then(() => next());
        consumer.apply(middleware).forRoutes('middleware');
      }
    }
    const app = await (await compile({ imports: [RoutesModule] })).createNestApplication().init();
    async function post(path: string) {
      const { status, text } = await request(app.getHttpServer()).post(path);
      return { status, namesTable: text.includes('shop-records') };
    }

    const responses = [await post('/guard'), await post('/middleware')];
    const control = await post('/controller');
    await app.close();

    const unconverted =
      process.env.NESTJS_MAJOR === '11'
        ? { status: 503, namesTable: true }
        : { status: 500, namesTable: false };
    expect(responses).toEqual([unconverted, unconverted]);
    expect(control).toEqual({ status: 503, namesTable: false });
  });

  it('await an Observable inside the method', async () => {
    const charges = { awaited: 0, returned: 0 };
    @Controller()
    class Awaited {
      @Post()
      @Idempotent({ key: () => 'o-1' })
      async pay() {
        return await lastValueFrom(defer(async () => ++charges.awaited));
      }
    }
    @Controller()
    class Returned {
      @Post()
      @Idempotent({ key: () => 'o-1' })
      async pay() {
        return defer(async () => ++charges.returned);
      }
    }

    expect(await postAs(['ann', 'ann'], Awaited)).toEqual(['1', '1']);
    expect(await postAs(['ann', 'ann'], Returned)).not.toEqual(['1', '1']);
    expect(charges.awaited).toBe(1);
  });

  it('wrap an Observable in lastValueFrom, as the error says, so that a retry charges', async () => {
    async function countAfterFailure(isWrapped: boolean): Promise<number> {
      let requests = 0;
      let charges = 0;
      const charge = defer(async () => {
        if (++requests === 1) throw new Error('The provider is down');
        return ++charges;
      });
      @Controller()
      class Payments {
        @Post()
        @Idempotent({ namespace: randomUUID(), key: () => 'o-1' })
        async pay() {
          return isWrapped ? lastValueFrom(charge) : charge;
        }
      }
      await postAs(['ann', 'ann', 'ann'], Payments);
      return charges;
    }

    expect(await countAfterFailure(true)).toBe(1);
    expect(await countAfterFailure(false)).toBe(0);
  });
});
