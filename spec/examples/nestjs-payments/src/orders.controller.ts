import {
  BadRequestException,
  Controller,
  Inject,
  Post,
  Req,
  UnprocessableEntityException,
} from '@nestjs/common';
import { currentExecution, Idempotent } from 'mayfly-idempotency';
import { header } from 'mayfly-idempotency/http';
import { IDEMPOTENCY_STORE } from 'mayfly-idempotency/nestjs';
import type { PostgresStore } from 'mayfly-idempotency/postgres';
import type { Pool } from 'pg';
import type { CustomerRequest } from './auth.guard';
import { PaymentsService } from './payments.service';

export interface Receipt {
  orderId: number;
  chargeId: string;
}

@Controller('orders')
export class OrdersController {
  constructor(
    @Inject(IDEMPOTENCY_STORE) private readonly store: PostgresStore<Pool>,
    private readonly payments: PaymentsService,
  ) {}

  @Post()
  @Idempotent({
    key: header('Idempotency-Key', { scope: (request) => request.customerId }),
    transaction: true,
  })
  async place(@Req() request: CustomerRequest): Promise<Receipt> {
    // Get both of these before the first await. The reference is the same on every retry.
    const tx = this.store.transaction();
    const reference = currentExecution().downstreamKey('charge');

    const { customerId } = request;
    const amountCents = request.body?.amountCents;
    if (!Number.isSafeInteger(amountCents) || amountCents <= 0) {
      throw new BadRequestException('amountCents must be a positive integer');
    }

    const charge = await this.payments.charge({ reference, customerId, amountCents });
    // A key that is reused after `ttl` has its old reference, so `recover` can find the old charge.
    if (charge.amountCents !== amountCents) {
      throw new UnprocessableEntityException(
        'This Idempotency-Key was already charged a different amount. To place a new order, send a new key',
      );
    }
    const { rows } = await tx.query(
      `insert into orders (customer_id, amount_cents, charge_id) values ($1, $2, $3)
       on conflict (charge_id) do nothing returning id`,
      [customerId, amountCents, charge.id],
    );
    // An old charge for the same amount may already have its order.
    if (rows.length === 0) {
      throw new UnprocessableEntityException(
        'This Idempotency-Key belongs to an earlier order. To place a new order, send a new key',
      );
    }
    return { orderId: rows[0].id, chargeId: charge.id };
  }
}
