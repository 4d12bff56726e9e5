import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Engine } from './engine.js';
import { freePort } from './free-port.js';
import { waitForStartup } from './startup.js';

const FETCH_SCRIPT = join(__dirname, 'fetch-dynamodb-local.sh');

/** Starts DynamoDB Local in memory on a free port. Downloads it on first use. */
export async function startDynamoDBLocal(): Promise<Engine> {
  const { stdout } = await promisify(execFile)(FETCH_SCRIPT);
  const folder = stdout.trim();
  const port = await freePort();
  const engine = spawn(
    'java',
    [
      ...['-XX:TieredStopAtLevel=1', '-Djava.library.path=./DynamoDBLocal_lib'],
      ...['-jar', 'DynamoDBLocal.jar'],
      ...['-port', String(port), '-inMemory', '-sharedDb'],
    ],
    { cwd: folder },
  );
  const kill = () => {
    engine.kill('SIGKILL');
  };
  process.once('exit', kill);
  // DynamoDB Local keeps running if its port is taken.
  engine.stderr.on('data', (text) => {
    if (String(text).includes('BindException')) kill();
  });
  const endpoint = `http://127.0.0.1:${String(port)}`;
  // It prints nothing when it is ready.
  await waitForStartup('DynamoDB Local', engine, () => isDynamoDB(endpoint));
  return {
    endpoint,
    stop: async () => {
      process.removeListener('exit', kill);
      const exited = once(engine, 'exit');
      kill();
      await exited;
    },
  };
}

async function isDynamoDB(endpoint: string): Promise<boolean> {
  const body = await fetch(endpoint, { signal: AbortSignal.timeout(1000) })
    .then((response) => response.text())
    .catch(() => '');
  return body.includes('com.amazonaws.dynamodb');
}
