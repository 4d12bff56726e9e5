// A payment provider for trying the example. It keeps its charges in memory, and makes a new one
// for every request. Delete this file when you connect a real provider.
import { randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import type { Charge, Payment } from './payment-provider';

const CARD_LIMIT_CENTS = 100_000;
const port = Number(process.env.PORT ?? 4000);
const charges: (Payment & Charge)[] = [];

async function answer(request: IncomingMessage): Promise<[status: number, body: object]> {
  if (request.method === 'GET') {
    const reference = new URL(request.url!, 'http://localhost').searchParams.get('reference');
    return [200, charges.filter((charge) => charge.reference === reference)];
  }
  const payment = (await json(request)) as Payment;
  if (payment.amountCents > CARD_LIMIT_CENTS) {
    console.log(`Declined ${payment.amountCents} cents`);
    return [402, {}];
  }
  const charge = { ...payment, id: `ch-${randomUUID()}` };
  charges.push(charge);
  console.log(`Charged ${payment.amountCents} cents`);
  return [201, charge];
}

createServer((request, response) => {
  answer(request).then(
    ([status, body]) => response.writeHead(status).end(JSON.stringify(body)),
    (error) => response.writeHead(400).end(String(error)),
  );
}).listen(port, '127.0.0.1', () => console.log(`Listening on http://127.0.0.1:${port}`));
