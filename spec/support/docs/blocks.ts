import path from 'node:path';
import { expect } from 'chai';
import type ts from 'typescript';
import { expectWarning } from '../capture-warnings.js';
import { createProgram, getCompileErrors } from './compile.js';
import { docstringExamples } from './docstrings.js';
import { examples, findSuite, SAMPLE_APP_FOLDER, listPackages, namedExamples } from './examples.js';
import type { Block } from './pages.js';
import { runExample, type ExampleEnvironment } from './run-example.js';

interface Suite extends ExampleEnvironment {
  /** The folder with the suite's package.json. Examples resolve their packages from there. */
  readonly folder: string;
}

/** Registers a test that compiles and runs each example that belongs to the suite. */
export function describeBlocks(suite: Suite): void {
  const { folder, compilerOptions } = suite;
  const blocks = examples.filter(({ code }) => findSuite(code) === folder);
  if (blocks.length === 0) throw new Error(`No example belongs to the suite in ${folder}`);
  const docstrings = docstringExamples.filter(({ code }) => findSuite(code) === folder);
  // In the suite's own folder, './orders.js' could resolve to one of the suite's files.
  const virtualFolder = path.join(folder, 'guide-examples');
  const getPath = (index: number): string => path.join(virtualFolder, `example-${index}.ts`);
  let program: ts.Program;

  before('load the types', function () {
    this.timeout(120_000);
    const files = new Map(
      [...blocks, ...docstrings].map(({ code }, index) => [getPath(index), code]),
    );
    for (const [name, code] of namedExamples) {
      files.set(path.join(virtualFolder, `${name}.ts`), code);
    }
    program = createProgram(files, {
      ...compilerOptions,
      rootDirs: [virtualFolder, SAMPLE_APP_FOLDER],
    });
  });

  for (const [index, { location }] of docstrings.entries()) {
    it(`compiles the docstring example at ${location}`, function () {
      this.timeout(60_000);
      expect(getCompileErrors(program, getPath(blocks.length + index))).to.deep.equal([]);
    });
  }

  for (const [index, block] of blocks.entries()) {
    it(`compiles and runs ${block.location}`, async function () {
      this.timeout(60_000);
      expect(getCompileErrors(program, getPath(index))).to.deep.equal([]);
      const run = () => runExample(block.code, suite);
      const simulatesOutage = block.code.includes('store.complete =');
      const { printed } = await (simulatesOutage
        ? expectWarning('MAYFLY_COMPLETION_FAILED', run)
        : run());
      expect(printed).to.equal(getExpectedOutput(block));
    });
  }
}

/** Runs the only example that imports `packageName`, and returns its exports. */
export async function importExample<Exports = object>(
  packageName: string,
  environment: ExampleEnvironment,
): Promise<Exports> {
  const matches = examples.filter(({ code }) => listPackages(code).includes(packageName));
  expect(matches, `examples that import ${packageName}`).to.have.length(1);
  return (await runExample(matches[0]!.code, environment)).exports as Exports;
}

function getExpectedOutput({ code, output }: Block): string {
  return output ?? [...code.matchAll(/\/\/ prints (.+\n)/g)].map(([, line]) => line).join('');
}
