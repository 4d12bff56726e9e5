import { Test } from '@nestjs/testing';
import { MemoryStore } from 'mayfly-idempotency';
import { IDEMPOTENCY_STORE } from 'mayfly-idempotency/nestjs';
import { checkRetries, manualClock, overrideIdempotency } from 'mayfly-idempotency/testing';
import type { INestApplication } from '@nestjs/common';
import { JwtService } from '@nestjs/jwt';
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { AppModule } from '../src/app.module';
import {
  CardDeclinedException,
  PaymentProvider,
  type Charge,
  type Payment,
} from '../src/payment-provider';
import { PaymentsService } from '../src/payments.service';

/** Like the real provider, this fake charges again for every request. */
class FakeProvider {
  readonly charges: (Payment & Charge)[] = [];
  declines = 0;

  createCharge = async (payment: Payment) => {
    if (payment.amountCents > 100_000) {
      this.declines++;
      throw new CardDeclinedException();
    }
    const charge = { ...payment, id: `ch-${this.charges.length + 1}` };
    this.charges.push(charge);
    return charge;
  };

  findCharge = async (reference: string) =>
    this.charges.filter((charge) => charge.reference === reference).at(-1);
}

describe('POST /orders', () => {
  const jwt = new JwtService({ secret: randomUUID() });
  let app: INestApplication;
  let provider: FakeProvider;
  let inserts: number;
  const transaction = { query: async () => ({ rows: [{ id: ++inserts }] }) };

  beforeEach(async () => {
    provider = new FakeProvider();
    inserts = 0;
    const module = await Test.createTestingModule({ imports: [AppModule] })
      .overrideProvider(IDEMPOTENCY_STORE)
      .useValue(new MemoryStore({ transaction }))
      .overrideProvider(PaymentProvider)
      .useValue(provider)
      .overrideProvider(JwtService)
      .useValue(jwt)
      .compile();
    app = module.createNestApplication();
    await app.listen(0, '127.0.0.1');
  });
  afterEach(() => app.close());

  async function post(customerId: string, amountCents: number, key = 'key-1') {
    const response = await fetch(`${await app.getUrl()}/orders`, {
      method: 'POST',
      headers: {
        Authorization: `Bearer ${jwt.sign({ sub: customerId })}`,
        'Content-Type': 'application/json',
        'Idempotency-Key': key,
      },
      body: JSON.stringify({ amountCents }),
    });
    return { status: response.status, body: await response.json() };
  }

  it('returns the first receipt to a retry', async () => {
    await post('c-1', 2000);
    const retry = await post('c-1', 2000);

    assert.deepEqual(retry, { status: 201, body: { orderId: 1, chargeId: 'ch-1' } });
    assert.equal(provider.charges.length, 1);
    assert.equal(inserts, 1);
  });

  it('keeps two customers with the same key apart', async () => {
    await post('c-1', 2000);
    const other = await post('c-2', 2000);

    assert.deepEqual(other.body, { orderId: 2, chargeId: 'ch-2' });
  });

  it('rejects a key that is reused with another amount', async () => {
    await post('c-1', 2000);
    const changed = await post('c-1', 5000);

    assert.equal(changed.status, 422);
  });

  it('saves no order if an expired key finds an old charge for another amount', async (t) => {
    const clock = manualClock();
    t.after(overrideIdempotency({ clock }));
    app.useLogger(false); // NestJS would log both failures.
    const fail = () => Promise.reject(new Error('Unavailable'));

    // $1 is charged, but the order is not saved.
    t.mock.method(transaction, 'query', fail, { times: 1 });
    assert.equal((await post('c-1', 100)).status, 500);
    // After `ttl`, the key returns with $999. The provider fails, so the retry calls `recover`.
    await clock.advance(25 * 3600_000);
    t.mock.method(provider, 'createCharge', fail, { times: 1 });
    assert.equal((await post('c-1', 99_900)).status, 500);
    await clock.advance(60_000);
    const retry = await post('c-1', 99_900);

    assert.equal(inserts, 0);
    assert.equal(retry.status, 422);
    assert.match(retry.body.message, /different amount.*send a new key/);

    const withNewKey = await post('c-1', 99_900, 'key-2');
    const amounts = provider.charges.map((charge) => charge.amountCents);
    assert.deepEqual(withNewKey.body, { orderId: 1, chargeId: 'ch-2' });
    assert.deepEqual(amounts, [100, 99_900]);
  });

  it('replays a decline without trying the card again', async () => {
    const first = await post('c-1', 500_000);
    const retry = await post('c-1', 500_000);

    assert.equal(first.status, 402);
    assert.deepEqual(retry, first);
    assert.equal(provider.declines, 1);
    assert.equal(inserts, 0);
  });
});

describe('PaymentsService', () => {
  it('charges once after a failure, a lost response or a crash', async () => {
    const payment = { reference: 'r-1', customerId: 'c-1', amountCents: 2000 };

    await checkRetries((effect) => {
      const provider = new FakeProvider();
      const createCharge = effect('charge', provider.createCharge);
      const findCharge = effect('lookup', provider.findCharge);
      return {
        call: () => new PaymentsService({ createCharge, findCharge }).charge(payment),
        state: () => provider.charges,
      };
    });
  });
});
