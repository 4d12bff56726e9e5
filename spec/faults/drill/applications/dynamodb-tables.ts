import { CreateTableCommand, paginateScan, type DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { template } from '../../../examples/sam-template.js';
import { createLocalClient } from '../../../support/engines/engine.js';
import type { SavedOrder, Wiring } from './application.js';

/** The two tables of the SAM template. */
export class DynamoDBTables {
  private readonly client: DynamoDBClient;

  constructor(
    directUrl: string,
    private readonly wiring: Pick<Wiring, 'name' | 'storeUrl'>,
  ) {
    this.client = createLocalClient(directUrl);
  }

  /** The environment variables with which a process reaches the tables through the proxy. */
  get variables(): Record<string, string> {
    return {
      AWS_ENDPOINT_URL_DYNAMODB: this.wiring.storeUrl,
      MAYFLY_IDEMPOTENCY_TABLE: this.getTableName('IdempotencyTable'),
      ORDERS_TABLE: this.getTableName('OrdersTable'),
    };
  }

  async create(): Promise<this> {
    for (const resource of ['IdempotencyTable', 'OrdersTable']) {
      const { Properties } = template.Resources[resource];
      const TableName = this.getTableName(resource);
      await this.client.send(new CreateTableCommand({ ...Properties, TableName }));
    }
    return this;
  }

  async readOrders(): Promise<SavedOrder[]> {
    const scan = { TableName: this.getTableName('OrdersTable'), ConsistentRead: true };
    const orders: SavedOrder[] = [];
    for await (const { Items = [] } of paginateScan({ client: this.client }, scan)) {
      for (const { customerId, chargeId } of Items) {
        orders.push({ customerId: customerId!.S!, chargeId: chargeId!.S! });
      }
    }
    return orders;
  }

  private getTableName(resource: string): string {
    return `${this.wiring.name}.${resource}`;
  }
}

export function isForIdempotencyTable(request: string): boolean {
  return request.includes('.IdempotencyTable"');
}
