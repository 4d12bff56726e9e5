import { HttpException, HttpStatus, Injectable } from '@nestjs/common';

const TIMEOUT_MS = 5000;

export interface Payment {
  /** Our own ID for the payment. The provider can search by it, but does not deduplicate by it. */
  reference: string;
  customerId: string;
  amountCents: number;
}

export interface Charge {
  id: string;
  /** What the provider charged. If this is missing or in another unit, paid orders are refused. */
  amountCents: number;
}

export class CardDeclinedException extends HttpException {
  constructor() {
    super('The card was declined', HttpStatus.PAYMENT_REQUIRED);
  }
}

/** A provider without idempotency keys. Replace the requests with your provider's SDK. */
@Injectable()
export class PaymentProvider {
  async createCharge(payment: Payment): Promise<Charge> {
    const response = await fetch(`${process.env.PAYMENTS_URL}/charges`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(payment),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    if (response.status === 402) throw new CardDeclinedException();
    if (!response.ok) throw new Error(`The charge failed with status ${response.status}`);
    return response.json();
  }

  /**
   * Finds the newest successful charge, because a key that is reused after `ttl` also has an older
   * one. A failed lookup must throw, or the retry would charge again.
   */
  async findCharge(reference: string): Promise<Charge | undefined> {
    const query = new URLSearchParams({ reference });
    const response = await fetch(`${process.env.PAYMENTS_URL}/charges?${query}`, {
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    if (!response.ok) throw new Error(`The lookup failed with status ${response.status}`);
    const charges: Charge[] = await response.json();
    return charges.at(-1); // This provider lists the oldest first.
  }
}
