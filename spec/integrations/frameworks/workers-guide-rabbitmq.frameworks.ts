import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, type Channel, type ChannelModel } from 'amqplib';
import { expect } from 'chai';
import { MemoryStore } from '../../../lib/index.js';
import { manualClock, overrideIdempotency, type ManualClock } from '../../../lib/testing/index.js';
import { payments, type Order } from '../../support/docs/sample-app/orders.js';
import { runGuideExample, type Edit } from '../../support/docs/run-guide-example.js';
import { deferred } from '../../support/deferred.js';
import { startRabbitMqServer, type RabbitMqServer } from '../../support/engines/rabbitmq-server.js';
import { mock } from '../../support/mock.js';
import { CLEAN, deploy, NO_RECIPE, type OrderQueue } from './deploy.js';

interface Consumer {
  close(): Promise<void>;
}

describe('workers.md: the RabbitMQ consumer', function () {
  this.timeout(60_000);
  let server: RabbitMqServer;
  let connection: ChannelModel;
  let producer: Channel;
  let clock: ManualClock;
  let restore: () => void;
  /** Runs at the start of each charge. If it throws, the card is not charged. */
  let beforeCharge: () => unknown;
  let seen: { charges: number; acknowledged: number; failed: number };
  let errors: string[];
  let consumer: Consumer;

  before(async () => (server = await startRabbitMqServer()));
  after(() => server.stop());

  beforeEach(async () => {
    seen = { charges: 0, acknowledged: 0, failed: 0 };
    errors = [];
    clock = manualClock(0);
    restore = overrideIdempotency({ store: new MemoryStore(), clock });
    mock.method(payments, 'charge', async () => {
      await beforeCharge();
      return `receipt ${String(++seen.charges)}`;
    });
    connection = await connect(server.url, { noDelay: true });
    producer = await connection.createChannel();
  });
  afterEach(async () => {
    await producer.deleteQueue('orders');
    await connection.close();
    mock.restoreAll();
    restore();
  });

  /** Starts the guide's consumer, whose pauses advance the clock instead of taking time. */
  async function startConsumer(edits: readonly Edit[]): Promise<Channel> {
    const recipe = await runGuideExample<{ startConsumer(channel: Channel): Promise<Consumer> }>(
      'workers.md',
      "from 'amqplib'",
      {
        edits,
        load: () => ({ setTimeout: (ms: number) => clock.advance(ms) }),
        onLog: (line) => errors.push(line),
      },
    );
    const channel = await connection.createChannel();
    const ack = channel.ack.bind(channel);
    channel.ack = (message) => {
      ack(message);
      seen.acknowledged++;
    };
    consumer = await recipe.startConsumer(channel);
    await producer.consume('failed-orders', () => seen.failed++, { noAck: true });
    return channel;
  }

  const send = (body = '{"id":"o-1","amount":5}') =>
    producer.sendToQueue('orders', Buffer.from(body));

  async function waitUntil(isDone: () => unknown): Promise<void> {
    const endMs = Date.now() + 20_000;
    while (!(await isDone())) {
      if (Date.now() > endMs) throw new Error(`Stuck at ${JSON.stringify(seen)}`);
      await sleep(5);
    }
  }

  async function waitForOutcome(): Promise<typeof seen> {
    await waitUntil(() => seen.acknowledged + seen.failed > 0);
    return seen;
  }

  describe('if the channel closes before the acknowledgment', () => {
    async function run(...edits: Edit[]) {
      const first = await startConsumer(edits);
      beforeCharge = async () => {
        beforeCharge = () => undefined;
        await first.close();
      };
      send();
      await waitUntil(() => errors.length > 0);
      await startConsumer(edits);
      return waitForOutcome();
    }

    it('acknowledges the redelivery without a second charge', async () => {
      expect(await run()).to.deep.equal({ charges: 1, acknowledged: 1, failed: 0 });
    });

    it('charges twice without the decorator', async () => {
      const withoutDecorator: Edit = [/@Idempotent\(.*?\}\)/s, ''];
      const withoutExecution: Edit = ["currentExecution().downstreamKey('charge')", 'undefined'];

      expect(await run(withoutDecorator, withoutExecution)).to.include({ charges: 2 });
    });
  });

  describe('if another worker has the order, and then fails', () => {
    async function run(...edits: Edit[]) {
      const { billing } = await runGuideExample<{ billing: typeof payments }>(
        'workers.md',
        'class Billing',
      );
      const otherCharge = deferred();
      beforeCharge = () => otherCharge.promise;
      const other = billing.charge({ id: 'o-1', amount: 5 }).catch(String);
      await startConsumer(edits);
      send();
      await waitUntil(() => clock.advance(1000).then(() => errors.length > 0));
      expect(errors[0]).to.include('IdempotencyInProgressError');

      beforeCharge = () => undefined;
      otherCharge.reject(new Error('the bank is closed'));
      await other;
      await waitUntil(() => clock.advance(1000).then(() => seen.acknowledged > 0));
      return seen;
    }

    it('charges the order', async () => {
      expect(await run()).to.deep.equal({ charges: 1, acknowledged: 1, failed: 0 });
    });

    it('loses the order if it acknowledges after an error', async () => {
      const seen = await run(['channel.reject(message, true)', 'channel.ack(message)']);

      expect(seen).to.deep.equal({ charges: 0, acknowledged: 1, failed: 0 });
    });
  });

  describe('if the provider is down for a minute', () => {
    async function run(...edits: Edit[]) {
      beforeCharge = () => {
        if (clock.now() < 60_000) throw new Error('the bank is closed');
      };
      await startConsumer(edits);
      send();
      return waitForOutcome();
    }

    it('charges the order afterward', async () => {
      expect(await run()).to.deep.equal({ charges: 1, acknowledged: 1, failed: 0 });
    });

    it('uses up its retries without the pause', async () => {
      expect(await run([/await setTimeout.*/, ''])).to.include({ charges: 0, failed: 1 });
    });
  });

  describe('if a message is invalid', () => {
    it('moves it to failed-orders after 20 retries', async () => {
      await startConsumer([]);
      send('not JSON');

      expect(await waitForOutcome()).to.deep.equal({ charges: 0, acknowledged: 0, failed: 1 });
      expect(errors).to.have.length(21);
    });

    it('keeps retrying it without the delivery limit', async () => {
      const channel = await startConsumer([[/arguments: .*/, '']]);
      send('not JSON');
      await waitUntil(() => errors.length > 50);
      await channel.close();

      expect(seen).to.include({ failed: 0 });
    });
  });

  describe('at shutdown', () => {
    /** Stops a process that has only the consumer, and a queue of its own. */
    async function stop(edits: readonly Edit[], { losesChannel = false } = {}) {
      const name = randomUUID();
      const channel = await connection.createConfirmChannel();
      const queue: OrderQueue = {
        add(orders) {
          for (const order of orders) channel.sendToQueue(name, Buffer.from(JSON.stringify(order)));
          return channel.waitForConfirms();
        },
        async listRemaining() {
          await waitUntil(async () => (await channel.checkQueue(name)).consumerCount === 0);
          const orders: Order[] = [];
          for (let message; (message = await channel.get(name));) {
            orders.push(JSON.parse(message.content.toString()) as Order);
          }
          return orders;
        },
        close: () => channel.deleteQueue(name),
      };
      const rabbitMq = { url: server.url, losesChannel };
      const ownQueue: Edit = [/'orders'/g, `'${name}'`];
      // A failed acknowledgment also starts the retry delay, which only slows the exit.
      const shortDelay: Edit = ['setTimeout(5000)', 'setTimeout(50)'];
      return deploy({ queue, rabbitMq, edits: [ownQueue, shortDelay, ...edits] });
    }

    it('acknowledges the running messages, and leaves the rest in the queue', async () => {
      const [recipe, withoutRecipe, withoutCancel, withoutWait] = await Promise.all([
        stop([]),
        stop([NO_RECIPE]),
        stop([[/await channel\.cancel.*/, '']]),
        stop([['await Promise.all(running)', '']]),
      ]);

      expect(recipe).to.deep.equal(CLEAN);
      expect(withoutRecipe).to.include({ doubleCharges: 10 });
      expect(withoutCancel.interrupted).to.be.above(0);
      expect(withoutWait.interrupted).to.be.above(0);
    });

    it('stores the running charges even if the channel has already closed', async () => {
      const [recipe, control] = await Promise.all([
        stop([], { losesChannel: true }),
        stop([['close().catch(console.error)', 'close()']], { losesChannel: true }),
      ]);

      expect(recipe).to.deep.equal({ ...CLEAN, interrupted: 10 });
      expect(control).to.include({ exit: 1, doubleCharges: 10 });
    });

    it('needs between 20 and 30 seconds to return a message that another worker has', async () => {
      const { billing } = await runGuideExample<{ billing: typeof payments }>(
        'workers.md',
        'class Billing',
      );
      const otherCharge = deferred();
      beforeCharge = () => otherCharge.promise;
      const other = billing.charge({ id: 'o-1', amount: 5 });
      const channel = await startConsumer([]);
      await Promise.all([once(channel, 'delivery'), send()]);

      const closed = consumer.close();
      await waitUntil(() => clock.advance(1000).then(() => errors.length > 0));
      await closed;
      expect(clock.now()).to.be.within(20_000, 30_000);

      otherCharge.resolve();
      await other;
      await startConsumer([]);
      expect(await waitForOutcome()).to.deep.equal({ charges: 1, acknowledged: 1, failed: 0 });
    });
  });
});
