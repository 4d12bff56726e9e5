import { deepStrictEqual } from 'node:assert';
import { Decimal } from '@prisma/client/runtime/client';
import { expect } from 'chai';
import { model, Schema } from 'mongoose';
import { of } from 'rxjs';
import { DataTypes, Sequelize } from 'sequelize';
import {
  IdempotencyResultUnavailableError,
  instanceCodec,
  jsonCodec,
  MemoryStore,
} from '../../../lib/index.js';
import { withIdempotencyOverrides } from '../../../lib/testing/index.js';
import { getReplay, getWarning } from '../../core/results/support.js';
import { importExample } from '../../support/docs/blocks.js';
import { expectRejection } from '../../support/expect-rejection.js';
import { captureWarnings } from '../../support/capture-warnings.js';
import { environment } from './environment.js';

describe('results from other libraries', () => {
  const row = {
    id: 2n ** 63n - 1n,
    paidAt: new Date(7),
    receipt: Uint8Array.of(0, 200),
    lines: [{ price: new Decimal('1234567890123456789.01') }, { price: null }],
  };

  it('replays a Prisma Decimal as a string by default, with a warning', async () => {
    const [warning] = await captureWarnings(async () => {
      const lines = [{ price: '1234567890123456789.01' }, { price: null }];
      deepStrictEqual(await getReplay(row), { ...row, lines });
    });

    expect(warning?.message).to.include('result.lines[0].price');
  });

  it('replays a Prisma row exactly with instanceCodec', async () => {
    const warnings = await captureWarnings(async () => {
      deepStrictEqual(await getReplay(row, instanceCodec(Object, { 'lines.price': Decimal })), row);
    });

    expect(warnings).to.deep.equal([]);
  });

  const paidAt = new Date(7);
  const Row = new Sequelize({ dialect: 'postgres' }).define('Order', { paidAt: DataTypes.DATE });
  const Document = model('Order', new Schema({ paidAt: Date }));

  for (const [name, type, order] of [
    ['Sequelize model', Row, Row.build({ paidAt })],
    ['Mongoose document', Document, new Document({ paidAt })],
  ] as const) {
    it(`replays the JSON and dates of a ${name}, with or without instanceCodec`, async () => {
      await captureWarnings(async () => {
        for (const codec of [undefined, instanceCodec<unknown>(type)]) {
          const retry = await getReplay(order, codec);

          expect(JSON.stringify(retry)).to.equal(JSON.stringify(order));
          expect(retry).to.deep.include({ paidAt });
        }
      });
    });
  }

  it('warns that a Mongoose document can leak, wherever it is and whatever the codec', async () => {
    const order = new Document({ paidAt });
    for (const codec of [undefined, jsonCodec, instanceCodec<unknown>(Document)]) {
      for (const result of [order, [order], { id: order._id, order }]) {
        expect(await getWarning(result, codec)).to.include('can expose');
      }
    }
  });

  it("neither stores a hidden field nor warns with serialization.md's Mongoose example", async () => {
    const { Users } = await importExample<{
      Users: new (model: unknown) => { register(...args: string[]): Promise<object> };
    }>('mongoose', environment);
    const User = model('User', new Schema({ email: String, passwordHash: String }));
    const inserted: object[] = [];
    Object.assign(User.collection, { insertOne: async (user: object) => inserted.push(user) });
    const store = new MemoryStore();
    const register = () =>
      withIdempotencyOverrides({ store }, () =>
        new Users(User).register('s-1', 'ann@example.com', 'SECRET'),
      );

    const warnings = await captureWarnings(async () => {
      deepStrictEqual(await register(), await register());
    });

    expect(warnings).to.deep.equal([]);
    expect(inserted).to.have.length(1);
    expect(JSON.stringify(store.records())).to.include('ann@').and.not.include('SECRET');
  });

  it("advises the parsed body or responseCodec for node-fetch's Response, and not instanceCodec", async () => {
    const { Response } = await import('node-fetch');
    const response = new Response('{"receipt":1}');

    expect(await getWarning(response))
      .to.match(/parsed body.*responseCodec/)
      .and.not.include('instanceCodec');
    expect(await getReplay(await response.json())).to.deep.equal({ receipt: 1 });
  });

  it('never replays an Observable as a success', async () => {
    await captureWarnings(() =>
      expectRejection(getReplay(of(1)), IdempotencyResultUnavailableError),
    );
  });
});
