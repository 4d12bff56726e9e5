/*
 * Released versions have written these records, and must read the ones that a new version writes.
 * If a spec here fails, fix the code. See "What a release freezes" in CONTRIBUTING.md.
 */
import { gunzipSync } from 'node:zlib';
import { DynamoDBClient, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb';
import { PGlite } from '@electric-sql/pglite';
import { expect } from 'chai';
import type { Claim, Completion, IdempotencyRecord, IdempotencyStore } from '../lib/index.js';
import { createIdempotencyTable, DynamoDBStore } from '../lib/stores/dynamodb/index.js';
import { idempotencyTableSql, PostgresStore } from '../lib/stores/postgres/index.js';
import { RedisStore } from '../lib/stores/redis/index.js';
import { encodeOutcome } from './internals.js';
import { startDynalite } from './support/engines/dynalite.js';
import type { Engine } from './support/engines/engine.js';
import { RecordingClient } from './support/recording-client.js';

// January 1, 2100, so that no store sweeps the records.
const nowMs = 4_102_444_800_000;
const owner = { id: 'pay#o-1', claimToken: 't', fingerprint: 'f', expiresAtMs: 4_102_448_400_000 };
const claim: Claim = { ...owner, status: 'INPROGRESS', inProgressUntilMs: 4_102_444_815_250 };
const finished: Completion = { ...owner, status: 'COMPLETED', completedAtMs: 4_102_444_800_500 };

const records = {
  'a claim': claim,
  'no result': finished,
  'a text result': { ...finished, result: '"é|\n"' },
  'a binary result': { ...finished, result: Uint8Array.of(251, 255), encoding: 'bytes' },
  'an omitted result': { ...finished, resultOmitted: 'too-large' },
  'an error': { ...finished, status: 'FAILED', error: { name: 'E', message: 'a|%', code: 1 } },
} satisfies Record<string, Claim | Completion>;

type Kind = keyof typeof records;

async function save(store: IdempotencyStore, record: Claim | Completion): Promise<void> {
  await store.claim({ claim: { ...claim, id: record.id }, nowMs });
  if (record.status !== 'INPROGRESS') await store.complete(record);
}

/** Checks each direction against the literal, because a round trip passes if both change. */
function itStores<Raw>(
  literals: Record<Kind, Raw>,
  write: (record: Claim | Completion) => Promise<unknown>,
  read: (raw: Raw) => Promise<IdempotencyRecord | undefined>,
): void {
  for (const kind of Object.keys(records) as Kind[]) {
    it(`with ${kind}`, async () => {
      expect(await write(records[kind])).to.deep.equal(literals[kind]);
      expect(await read(literals[kind])).to.deep.equal(records[kind]);
    });
  }
}

describe('the frozen format of a DynamoDB item', () => {
  const table = 'frozen';
  let engine: Engine;
  let client: DynamoDBClient;
  let store: DynamoDBStore;
  before(async () => {
    engine = await startDynalite();
    const credentials = { accessKeyId: 'local', secretAccessKey: 'local' };
    client = new DynamoDBClient({ endpoint: engine.endpoint, region: 'eu-central-1', credentials });
    await createIdempotencyTable({ table, client });
    store = new DynamoDBStore({ table, client });
  });
  after(() => engine.stop());

  async function write(record: Claim | Completion): Promise<Record<string, unknown>> {
    await store.delete(record.id, { force: true });
    await save(store, record);
    const request = { TableName: table, Key: { id: { S: 'pay#o-1' } }, ConsistentRead: true };
    return unmarshall((await client.send(new GetItemCommand(request))).Item!);
  }

  async function read(item: object): Promise<IdempotencyRecord | undefined> {
    await client.send(new PutItemCommand({ TableName: table, Item: marshall(item) }));
    return store.get('pay#o-1');
  }

  const item = {
    id: 'pay#o-1',
    v: 1,
    claim_token: 't',
    fingerprint: 'f',
    expires_at: 4_102_448_400,
  };
  const completed = { ...item, status: 'COMPLETED', completed_at: 4_102_444_800.5 };
  itStores<object>(
    {
      'a claim': { ...item, status: 'INPROGRESS', in_progress_until: 4_102_444_815.25 },
      'no result': completed,
      'a text result': { ...completed, result: '"é|\n"' },
      'a binary result': { ...completed, result: Uint8Array.of(251, 255), encoding: 'bytes' },
      'an omitted result': { ...completed, result_omitted: 'too-large' },
      'an error': {
        ...completed,
        status: 'FAILED',
        error: '{"name":"E","message":"a|%","code":1}',
      },
    },
    write,
    read,
  );

  it('with a compressed result', async () => {
    const result = 'é'.repeat(2049);
    const gzipped = Buffer.from('H4sIAAAAAAACA1MqSMxMUQIA32oZEgYAAAA=', 'base64');

    const written = await write({ ...finished, result });

    // The compressed bytes depend on the version of zlib and the operating system.
    expect(gunzipSync(written['result'] as Uint8Array).toString()).to.equal(result);
    expect(written).to.include({ encoding: 'json+gzip' });
    expect(await write({ ...finished, result, encoding: 'e' })).to.include({ encoding: 'e+gzip' });
    expect(await read({ ...completed, result: gzipped, encoding: 'json+gzip' })).to.deep.equal({
      ...finished,
      result: '"paid"',
    });
  });

  it('with a result that other code may read, which is not compressed', async () => {
    const [small, large] = ['x'.repeat(4096), 'x'.repeat(4097)];

    expect(await write({ ...finished, result: small })).to.include({ result: small });
    expect(await write({ ...finished, result: large, interoperable: true })).to.include({
      result: large,
    });
  });

  it('in each table layout', async () => {
    const recorder = new RecordingClient();
    const getKey = async (layout: object, id = 'k'): Promise<object> => {
      await new DynamoDBStore({ table, client: recorder, ...layout }).get(id);
      return unmarshall(recorder.last.input.Key);
    };

    expect([
      await getKey({ sortKey: { name: 'sk', value: 'V' } }),
      await getKey({ sortKey: { name: 'sk', partition: 'P' }, keyPrefix: 'app#' }),
      await getKey({ keyPrefix: 'app#' }, 'x'.repeat(1020)),
      await getKey({ keyPrefix: 'app#' }, 'x'.repeat(1021)),
    ]).to.deep.equal([
      { id: 'k', sk: 'V' },
      { id: 'P', sk: 'app#k' },
      { id: `app#${'x'.repeat(1020)}` },
      { id: 'app#sha256:d50a23f52f8d104f5b2cd325730947a1e68a85da5240fe0d8e2333afccfab4f5' },
    ]);
  });
});

describe('the frozen format of a PostgreSQL row', () => {
  let database: PGlite;
  let store: PostgresStore;
  before(async function () {
    this.timeout(60_000);
    database = await PGlite.create();
    // Users have created this table, and an upgrade does not migrate it.
    await database.exec(`
      set time zone 'UTC';
      create table idempotency (
        id text primary key, status text not null, claim_token text, fingerprint text,
        in_progress_until timestamptz, expires_at timestamptz, outcome json)`);
    store = new PostgresStore({ client: database });
  });
  after(() => database.close());

  async function write(record: Claim | Completion): Promise<object> {
    await database.exec('delete from idempotency');
    await save(store, record);
    const sql = 'select json_strip_nulls(row_to_json(r)) as row from idempotency r';
    return (await database.query<{ row: object }>(sql)).rows[0]!.row;
  }

  async function read(row: object): Promise<IdempotencyRecord | undefined> {
    await database.exec('delete from idempotency');
    const sql = 'insert into idempotency select * from json_populate_record(null::idempotency, $1)';
    await database.query(sql, [row]);
    return store.get('pay#o-1');
  }

  const row = {
    id: 'pay#o-1',
    claim_token: 't',
    fingerprint: 'f',
    expires_at: '2100-01-01T01:00:00+00:00',
  };
  const completed = (outcome: object, status = 'COMPLETED'): object => ({
    ...row,
    status,
    outcome: { completedAtMs: 4_102_444_800_500, ...outcome },
  });
  itStores(
    {
      'a claim': {
        ...row,
        status: 'INPROGRESS',
        in_progress_until: '2100-01-01T00:00:15.25+00:00',
      },
      'no result': completed({}),
      'a text result': completed({ result: '"é|\n"' }),
      'a binary result': completed({ base64: '+/8=', encoding: 'bytes' }),
      'an omitted result': completed({ resultOmitted: 'too-large' }),
      'an error': completed({ error: { name: 'E', message: 'a|%', code: 1 } }, 'FAILED'),
    },
    write,
    read,
  );

  it('whose outcome is written in ASCII, and read with or without escapes', async () => {
    const record = { ...finished, result: '"é🎉"' };
    await write(record);

    expect((await database.query('select outcome::text from idempotency')).rows).to.deep.equal([
      { outcome: '{"completedAtMs":4102444800500,"result":"\\"\\u00e9\\ud83c\\udf89\\""}' },
    ]);
    expect(await store.get(record.id)).to.deep.equal(record);

    await database.query('update idempotency set outcome = $1::text::json', [
      '{"completedAtMs":4102444800500,"result":"\\"é🎉\\""}',
    ]);
    expect(await store.get(record.id)).to.deep.equal(record);
  });

  it('whose outcome escapes every UTF-16 code unit above ASCII, alone or among others', async () => {
    const units = Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code));
    const escaped = units.map((unit, code) =>
      code < 0x80 ? JSON.stringify(unit).slice(1, -1) : `\\u${code.toString(16).padStart(4, '0')}`,
    );
    const toOutcome = (text: string) => `{"completedAtMs":4102444800500,"result":"${text}"}`;

    const firstWrongCode = units.findIndex(
      (result, code) => encodeOutcome({ ...finished, result }) !== toOutcome(escaped[code]!),
    );
    await save(store, { ...finished, id: 'every unit', result: units.join('') });
    const sql = "select outcome::text = $1 as matches from idempotency where id = 'every unit'";
    const { rows } = await database.query(sql, [toOutcome(escaped.join(''))]);

    expect(firstWrongCode).to.equal(-1);
    expect(rows).to.deep.equal([{ matches: true }]);
  });

  it('with an ID that a text column cannot hold', async () => {
    expect(await write({ ...claim, id: 'a\0' })).to.include({
      id: 'sha256:a2d398922901344d08180dc41d3e9d73d8c148c7f6e092835bbb28e02dbcf184',
    });
  });

  it('in a table that this version creates', async () => {
    const getColumns = async (table: string) => {
      const sql = `select column_name, data_type, is_nullable from information_schema.columns
        where table_name = $1 order by 1`;
      return (await database.query(sql, [table])).rows;
    };

    await database.exec(idempotencyTableSql('created'));

    expect(await getColumns('created')).to.deep.equal(await getColumns('idempotency'));
    expect(idempotencyTableSql()).to.equal(idempotencyTableSql('idempotency'));
  });

  // With another lock, a duplicate would block on an older version's open transaction.
  it('that is not committed yet, and holds an advisory lock', async () => {
    await database.exec('delete from idempotency; begin');
    try {
      await save(store, claim);
      const { rows } = await database.query(`
        select (classid::bigint << 32 | objid::bigint)
          = hashtextextended('pay#o-1', 'idempotency'::regclass::oid::bigint) as matches
        from pg_locks where locktype = 'advisory'`);

      expect(rows).to.deep.equal([{ matches: true }]);
    } finally {
      await database.exec('rollback');
    }
  });
});

describe('the frozen format of a Redis value', () => {
  /** Answers each script with the next reply. `npm run test:redis` runs the scripts themselves. */
  function createStore(...replies: unknown[]) {
    const commands: string[][] = [];
    const customCommand = (command: string[]): Promise<unknown> => {
      if (command[0] !== 'EVALSHA') return Promise.resolve('');
      commands.push(command);
      return Promise.resolve(replies.shift());
    };
    return { commands, store: new RedisStore({ client: { customCommand } }) };
  }

  async function write(record: Claim | Completion): Promise<string> {
    const { store, commands } = createStore('claimed', 'completed');
    await save(store, record);
    expect(commands[0]![3]).to.equal('idempotency:pay#o-1');
    // Both scripts end with the value and its TTL. The second keeps the claim's first three fields.
    const [claimed, outcome] = commands.map((command) => command.at(-2)!);
    return outcome === undefined ? claimed! : claimed!.replace(/INPROGRESS.*/, () => outcome);
  }

  const completed = 'v1|t|f|COMPLETED||4102448400000|4102444800500';
  itStores(
    {
      'a claim': 'v1|t|f|INPROGRESS|4102444815250|4102448400000',
      'no result': `${completed}||||`,
      'a text result': `${completed}||||text\n"é|\n"`,
      'a binary result': `${completed}|bytes|||base64\n+/8=`,
      'an omitted result': `${completed}||too-large||`,
      'an error':
        'v1|t|f|FAILED||4102448400000|4102444800500|||{"name":"E","message":"a%7C%25","code":1}|',
    },
    write,
    (value) => createStore(['found', value]).store.get('pay#o-1'),
  );
});
