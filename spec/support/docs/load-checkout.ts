import { runGuideExample, type Edit } from './run-guide-example.js';
import type { Order } from './sample-app/orders.js';

export interface Checkout {
  place(order: Order): Promise<string>;
  pay(...args: [order: Order] | [id: string, card: string]): Promise<string>;
}

type CheckoutClass = new (store?: object) => Checkout;

/** Returns the class of an example in crash-recovery.md. Each edit must change the example. */
export async function loadCheckout(name: string, ...edits: Edit[]): Promise<CheckoutClass> {
  const { Checkout } = await runGuideExample<{ Checkout: CheckoutClass }>(
    'crash-recovery.md',
    `// ${name}.ts`,
    { edits, load: require },
  );
  return Checkout;
}
