import {
  applyDecorators,
  Catch,
  Controller,
  Header,
  HttpCode,
  Param,
  ParseIntPipe,
  Post,
  Res,
  UseGuards,
  type ArgumentsHost,
  type INestApplication,
} from '@nestjs/common';
import { Idempotent } from 'mayfly-idempotency';
import request from 'supertest';
import { TicketsController } from '../src/tickets.controller.js';
import { compile } from './support.js';

const PostOnce = (path: string) =>
  applyDecorators(Post(path), Idempotent({ key: (id: number) => id }) as MethodDecorator);

@Controller()
class Transfers {
  runs = 0;

  @PostOnce('transfers/:id')
  @HttpCode(202)
  @Header('X-Kind', 'transfer')
  async transfer(@Param('id', ParseIntPipe) id: number) {
    return { id, run: ++this.runs };
  }

  @Post('passthrough')
  @Idempotent({ key: () => 'key' })
  async passthrough(@Res({ passthrough: true }) _response: object) {
    return ++this.runs;
  }
}

/** Keeps the method's metadata by making its wrapper inherit from it, as @toss/nestjs-aop does. */
function Audited(_target: object, _name: string, descriptor: PropertyDescriptor): void {
  const method = descriptor.value;
  descriptor.value = function (this: unknown, ...args: unknown[]) {
    return method.apply(this, args);
  };
  Object.setPrototypeOf(descriptor.value, method);
}

@Controller()
class Refunds {
  runs = 0;

  @Post('idempotent')
  @Idempotent({ key: () => 'r-1' })
  @Audited
  @UseGuards({ canActivate: () => false })
  async idempotent() {
    return ++this.runs;
  }

  @Post('control')
  @Audited
  @UseGuards({ canActivate: () => false })
  async control() {
    return ++this.runs;
  }
}

@Catch()
class CatchAllFilter {
  catch(error: Error, host: ArgumentsHost): void {
    host.switchToHttp().getResponse().status(418).send(error.name);
  }
}

describe('routes', () => {
  let app: INestApplication;
  let user: { id: string } | undefined;
  const post = (path: string) => request(app.getHttpServer()).post(path).send({});
  const createTicket = () => post('/tickets').set('Idempotency-Key', 'k-1');

  beforeEach(async () => {
    user = { id: 'ann' };
    const module = await compile({ controllers: [Transfers, TicketsController] });
    app = module.createNestApplication().useGlobalGuards({
      canActivate(context) {
        context.switchToHttp().getRequest().user = user;
        return user !== undefined;
      },
    });
    app.useGlobalFilters(new CatchAllFilter());
    await app.listen(0, '127.0.0.1');
  });
  afterEach(() => app.close());

  it('apply their pipes, status, headers and guards to retries', async () => {
    await post('/transfers/7');
    await post('/transfers/7').expect(202, { id: 7, run: 1 }).expect('X-Kind', 'transfer');
    user = undefined;
    await post('/transfers/7').expect(418, 'ForbiddenException');
  });

  it('scope a header key to the authenticated user', async () => {
    const first = await createTicket();
    await createTicket().expect(201, first.body);
    user = { id: 'bob' };

    expect((await createTicket()).body.owner).toBe('bob');
  });

  it('reject @Res() before the method runs', async () => {
    await post('/passthrough').expect(418, 'TypeError');

    expect(app.get(Transfers).runs).toBe(0);
  });
});

describe('a guard below a decorator whose wrapper inherits from the method', () => {
  it('refuses the request, as it does without @Idempotent', async () => {
    const app = await (await compile({ controllers: [Refunds] })).createNestApplication().init();
    const post = async (path: string) => (await request(app.getHttpServer()).post(path)).status;

    const statuses = { idempotent: await post('/idempotent'), control: await post('/control') };
    const { runs } = app.get(Refunds);
    await app.close();

    expect(statuses).toEqual({ idempotent: 403, control: 403 });
    expect(runs).toBe(0);
  });
});
