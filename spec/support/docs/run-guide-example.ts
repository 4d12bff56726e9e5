import { expect } from 'chai';
import { listImportedExamples, namedExamples } from './examples.js';
import { guide } from './pages.js';
import { runExample, type ExampleEnvironment } from './run-example.js';
import { listRepeatedProperties } from './syntax.js';

/** Replaces code in an example, usually to take the advice out of it for a control. */
export type Edit = readonly [from: string | RegExp, to: string];

export interface EditedExampleOptions extends Partial<ExampleEnvironment> {
  /** Each edit applies to the block and to the blocks that it imports, and must change one. */
  readonly edits?: readonly Edit[];
}

/** Runs the only block of a guide that contains `marker`, and returns its exports. */
export async function runGuideExample<Exports>(
  page: string,
  marker: string,
  options?: EditedExampleOptions,
): Promise<Exports> {
  const blocks = guide(page).blocks.filter(({ code }) => code.includes(marker));
  expect(blocks, `blocks with ${marker}`).to.have.length(1);
  return runEditedExample(blocks[0]!.code, options);
}

export async function runEditedExample<Exports>(
  code: string,
  { edits = [], load = (name) => import(name), ...environment }: EditedExampleOptions = {},
): Promise<Exports> {
  const files = new Map([['', code], ...listImportedExamples(code)]);
  for (const [from, to] of edits) {
    const before = [...files.values()];
    for (const [name, source] of files) files.set(name, source.replace(from, to));
    expect([...files.values()], `the edit of ${String(from)}`).not.to.deep.equal(before);
  }
  // The last of two `ttl` options silently wins, so the spec could pass without its edit.
  expect([...files.values()].flatMap(listRepeatedProperties), 'repeated properties').to.eql([]);
  // An edit can import a block that the original did not.
  const options = { ...environment, load, files: new Map([...namedExamples, ...files]) };
  return (await runExample(files.get('')!, options)).exports as Exports;
}
