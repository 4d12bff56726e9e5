import { expect } from 'chai';
import { itStopsHungServer } from './failed-start.js';
import { startOnTakenPort } from './port-faults.js';
import { startRabbitMqServer } from './rabbitmq-server.js';

describe('starting RabbitMQ', function () {
  this.timeout(90_000);

  for (const [index, owner] of ['the AMQP listener', 'epmd', 'the node'].entries()) {
    it(`reports that the port of ${owner} is taken`, async () => {
      const message = await startOnTakenPort(startRabbitMqServer, index);

      expect(message).to.match(/exited.*(in use|eaddrinuse)/s);
    });
  }

  itStopsHungServer(startRabbitMqServer);
});
