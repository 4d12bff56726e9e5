/* Starts to place an order, then hangs until the parent process kills it. */
import { configureIdempotency } from '../../../lib/index.js';
import { logIdempotencyEvents } from './journal.js';
import { LEASE_SECONDS, Orders } from './orders.js';
import { charge } from './provider.js';
import type { CrashPlan } from './scenarios.js';

const { order, method, killAfter } = JSON.parse(process.argv[2] ?? '') as CrashPlan;

configureIdempotency({ lease: LEASE_SECONDS });
logIdempotencyEvents();
process.once('disconnect', () => process.exit(1)); // Never outlive the parent.

const orders = new Orders(async () => {
  if (killAfter === 'CHARGED') await charge(order);
  return new Promise(() => {});
});
void orders[method](order);
