import type { Type } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { expect } from 'chai';
import { MemoryStore } from '../../lib/index.js';
import { IdempotencyModule } from '../../lib/integrations/nestjs/index.js';
import { runGuideExample, type Edit } from '../support/docs/run-guide-example.js';

type Service = Type<Record<string, (cartId: string, amount: number) => Promise<unknown>>>;

const WITHOUT_TYPEORM: Edit = [/import \{ Order \}.*/, 'class Order {}'];
const WITHOUT_NAMESPACE: Edit = [/namespace: '.+',/, ''];

/** Starts the guide's service under the given names, places the carts' orders, and stops it. */
async function deploy(records: MemoryStore, name: string, cartIds: string[], edits: Edit[]) {
  const [className, method] = name.split('.') as [string, string];
  const renames: Edit[] = [['export class OrdersService', `export default class ${className}`]];
  if (method !== 'place') renames.push(['async place', `async ${method}`]);
  const { default: service } = await runGuideExample<{ default: Service }>(
    'nestjs.md',
    '// src/orders.service.ts',
    {
      edits: [WITHOUT_TYPEORM, ...renames, ...edits],
      compilerOptions: { experimentalDecorators: true },
    },
  );
  // Each process has its own store object for the same records.
  const imports = [IdempotencyModule.forRoot({ store: new Proxy(records, {}) })];
  const app = await NestFactory.createApplicationContext(
    { module: class AppModule {}, imports, providers: [service] },
    // eslint-disable-next-line @typescript-eslint/no-unsafe-class-instance-assignment -- NestJS declares its options as a class
    { logger: false, abortOnError: false },
  );
  try {
    for (const cartId of cartIds) await app.get(service)[method]!(cartId, 20);
  } finally {
    await app.close();
  }
}

describe('nestjs.md: give each method its own `namespace`', () => {
  for (const newName of ['CheckoutService.place', 'OrdersService.submit']) {
    it(`saves a retried order once after a rename to ${newName}`, async () => {
      async function listSaves(...edits: Edit[]): Promise<string[]> {
        const saved: string[] = [];
        const save = async ({ cartId }: { cartId: string }) => ({ id: saved.push(cartId) });
        const records = new MemoryStore({ transaction: { save } });
        await deploy(records, 'OrdersService.place', ['c-1'], edits);
        await deploy(records, newName, ['c-1', 'c-2'], edits);
        return saved;
      }

      expect(await listSaves()).to.deep.equal(['c-1', 'c-2']);
      expect(await listSaves(WITHOUT_NAMESPACE)).to.deep.equal(['c-1', 'c-1', 'c-2']);
    });
  }
});
