import type { Context, SQSEvent } from 'aws-lambda';
import { FakePayments } from './fake-payments';
import { OrderHandler, type OrderEvent } from './order-handler';
import { HttpPayments } from './payments';

const url = process.env.PAYMENTS_URL!;
const payments = url === 'fake' ? new FakePayments() : new HttpPayments(url);

// The store needs no setup. It uses the DynamoDB table that MAYFLY_IDEMPOTENCY_TABLE names.
const orders = new OrderHandler(payments, process.env.ORDERS_TABLE!);

// One function serves both triggers, because each Lambda function keeps its own records by default.
export const handler = (event: OrderEvent | SQSEvent, context: Context) =>
  'Records' in event ? orders.consume(event, context) : orders.place(event, context);
