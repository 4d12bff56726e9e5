import { mock } from '../mock.js';
import { CardDeclined, payments, type Order } from './sample-app/orders.js';
import { provider, type ChargeRequest } from './sample-app/provider.js';

export const EMPTY_CARD = 'empty';
/** Its charges stay pending. They count in `charges`, because the customer will pay them. */
export const PENDING_CARD = 'pending';

/** What {@link FakeProvider.createPayment} returns. */
export interface Payment {
  readonly id: string;
  readonly status: 'succeeded' | 'pending' | 'declined' | 'in-flight';
  readonly success: boolean;
}

type Charge = ChargeRequest & { readonly id: string };
type Failure = () => Promise<never>;

const timeOut: Failure = () => Promise.reject(new Error('timeout'));

/** Like Stripe, replays the outcome of a known key, and refuses that key with other parameters. */
export class FakeProvider {
  readonly charges: Charge[] = [];
  /** Counts every request, because a downstream key hides a second run from `charges`. */
  requests = 0;
  /** The cards that are declined. */
  readonly emptyCards = new Set<string | undefined>([EMPTY_CARD]);
  /** Like GoCardless's SDK, replays a known key even if its parameters have changed. */
  ignoresChanges = false;
  private readonly attempts: { reference: string; payment: Payment }[] = [];
  private readonly keys = new Map<string, { parameters: string; charge: Charge | undefined }>();
  private failure: { isProcessed: boolean; fail: Failure } | undefined;
  private isInFlight = false;

  /** Serves the examples' `payments` and `provider` until `mock.restoreAll()`. */
  install(): this {
    mock.method(
      payments,
      'charge',
      async ({ id, ...order }: Order, request?: { idempotencyKey?: string }) =>
        (await this.charge({ ...order, reference: id }, request?.idempotencyKey)).id,
    );
    mock.method(provider, 'createCharge', (request: ChargeRequest) => this.charge(request));
    mock.method(provider, 'findCharge', async (query: ChargeRequest) => this.find(query));
    return this;
  }

  /** Like Adyen's and Braintree's SDKs, returns a {@link Payment} even for a declined card. */
  async createPayment(request: ChargeRequest, key?: string): Promise<Payment> {
    if (this.isInFlight) {
      this.isInFlight = false;
      return { id: 'unknown', status: 'in-flight', success: false };
    }
    try {
      return toPayment(request, await this.charge(request, key));
    } catch (error) {
      if (error instanceof CardDeclined) return toPayment(request, undefined);
      throw error;
    }
  }

  /** Answers the next request as Braintree does while an earlier one with its key is running. */
  reportNextInFlight(): void {
    this.isInFlight = true;
  }

  /** Lists an order's payments, including the declined ones, oldest first. */
  listPayments(reference: string): Payment[] {
    return this.attempts
      .filter((attempt) => attempt.reference === reference)
      .map(({ payment }) => payment);
  }

  loseNextRequest(fail = timeOut): void {
    this.failure = { isProcessed: false, fail };
  }

  loseNextResponse(fail = timeOut): void {
    this.failure = { isProcessed: true, fail };
  }

  forgetKeys(): void {
    this.keys.clear();
  }

  find(query: Partial<ChargeRequest>): Charge | undefined {
    const fields = Object.keys(query) as (keyof ChargeRequest)[];
    return this.charges.find((charge) => fields.every((name) => charge[name] === query[name]));
  }

  async charge(request: ChargeRequest, key?: string): Promise<Charge> {
    this.requests++;
    const { failure } = this;
    this.failure = undefined;
    if (failure?.isProcessed === false) return failure.fail();
    const charge = this.process(request, key);
    if (failure) return failure.fail();
    if (charge === undefined) throw new CardDeclined('declined');
    return charge;
  }

  private process(request: ChargeRequest, key?: string): Charge | undefined {
    const parameters = JSON.stringify(request, Object.keys(request).sort());
    const known = key === undefined ? undefined : this.keys.get(key);
    if (known && known.parameters !== parameters && !this.ignoresChanges) {
      throw new Error('refused');
    }
    if (known) return known.charge;
    const id = `ch_${this.charges.length + 1}`;
    const charge = this.emptyCards.has(request.card) ? undefined : { ...request, id };
    if (charge) this.charges.push(charge);
    this.attempts.push({ reference: request.reference, payment: toPayment(request, charge) });
    if (key !== undefined) this.keys.set(key, { parameters, charge });
    return charge;
  }
}

function toPayment({ card }: ChargeRequest, charge: Charge | undefined): Payment {
  if (charge === undefined) return { id: 'ch_declined', status: 'declined', success: false };
  return { id: charge.id, status: card === PENDING_CARD ? 'pending' : 'succeeded', success: true };
}
