import { createRequire } from 'node:module';
import path from 'node:path';
import { format } from 'node:util';
import { compileFunction } from 'node:vm';
import type ts from 'typescript';
import { processState } from '../../internals.js';
import { entryPoints, transpileToCommonJs } from './compile.js';
import { SAMPLE_APP_FOLDER, namedExamples } from './examples.js';

export interface ExampleEnvironment {
  /** Imports a package from the suite's node_modules. */
  readonly load: (name: string) => unknown;
  readonly compilerOptions?: ts.CompilerOptions;
  /** Replaces `namedExamples`, to run an example against edited code. */
  readonly files?: ReadonlyMap<string, string>;
  /** Replaces imports, such as `./durable-step.js`, with the spec's own code. */
  readonly imports?: Readonly<Record<string, object>>;
  /** Receives what the example logs, including from its exports after it has run. */
  readonly onLog?: (line: string) => void;
}

type Callback = () => unknown;

/** These functions change process-wide state, and return a function that undoes the change. */
const GLOBAL_SETTERS = ['configureIdempotency', 'observeIdempotency', 'overrideIdempotency'];

const requireSource = createRequire(__filename);

/** Runs an example and the tests that it declares, and then undoes its global configuration. */
export async function runExample(
  code: string,
  { load, compilerOptions, files = namedExamples, imports = {}, onLog }: ExampleEnvironment,
): Promise<{ printed: string; exports: object }> {
  // Each example is an application of its own, whose namespaces cannot collide with another's.
  processState.uncalledMethods.clear();
  let printed = '';
  const log = (...values: unknown[]): void => {
    printed += `${format(...values)}\n`;
    onLog?.(format(...values));
  };
  const cleanups: Callback[] = [];
  const runner = createTestRunner();

  async function importModule(name: string): Promise<unknown> {
    if (name in imports) return imports[name];
    if (name === 'node:test' || name === 'mocha') return runner;
    if (name in entryPoints) return loadEntryPoint(name, cleanups);
    if (!name.startsWith('./')) return { ...((await load(name)) as object), __esModule: true };
    const sibling = files.get(path.basename(name, '.js'));
    return sibling === undefined
      ? requireSource(path.join(SAMPLE_APP_FOLDER, name))
      : evaluate(sibling);
  }

  async function evaluate(source: string): Promise<object> {
    const script = transpileToCommonJs(source, compilerOptions);
    const names = [...script.matchAll(/require\("(.+?)"\)/g)].map(([, name]) => name!);
    const modules = await Promise.all(names.map(importModule));
    const scope = {
      exports: {},
      require: (name: string) => modules[names.indexOf(name)],
      console: { log, error: log },
    };
    // The async wrapper allows top-level await.
    const start = compileFunction(`return (async () => {${script}})()`, Object.keys(scope));
    await Reflect.apply(start, undefined, Object.values(scope));
    return scope.exports;
  }

  try {
    const exports = await evaluate(code);
    await runner.runAll();
    return { printed, exports };
  } finally {
    for (const cleanup of cleanups) cleanup();
  }
}

/** A minimal replacement for `node:test` and Mocha that runs inside the current test. */
function createTestRunner() {
  const tests: Callback[] = [];
  const setups: Callback[] = [];
  const teardowns: Callback[] = [];
  return {
    beforeEach: (hook: Callback) => setups.push(hook),
    afterEach: (hook: Callback) => teardowns.push(hook),
    describe: (_title: string, body: Callback) => body(),
    it: (_title: string, body: Callback) => tests.push(body),
    async runAll(): Promise<void> {
      for (const step of tests.flatMap((test) => [...setups, test, ...teardowns])) await step();
    },
  };
}

function loadEntryPoint(name: string, cleanups: Callback[]): object {
  const module = { ...requireSource(entryPoints[name]!) } as Record<
    string,
    (value: unknown) => Callback
  >;
  for (const setter of GLOBAL_SETTERS) {
    const original = module[setter];
    if (original === undefined) continue;
    module[setter] = (value) => {
      const undo = original(value);
      cleanups.push(undo);
      return undo;
    };
  }
  return module;
}
