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
  /** Where the code comes from, for the error about an edit that no longer matches. */
  readonly location?: string;
}

/** Runs the only block of a guide that contains `marker`, and returns its exports. */
export async function runGuideExample<Exports>(
  page: string,
  marker: string,
  options?: EditedExampleOptions,
): Promise<Exports> {
  const blocks = guide(page).blocks.filter(({ code }) => code.includes(marker));
  expect(blocks, `blocks of ${page} with ${marker}`).to.have.length(1);
  const { code, location } = blocks[0]!;
  return runEditedExample(code, { ...options, location });
}

export async function runEditedExample<Exports>(
  code: string,
  {
    edits = [],
    location = 'the example',
    load = (name) => import(name),
    ...environment
  }: EditedExampleOptions = {},
): Promise<Exports> {
  const files = new Map([['', code], ...listImportedExamples(code)]);
  for (const [from, to] of edits) {
    if ([...files.values()].every((source) => source.replace(from, to) === source)) {
      throw new Error(
        `An edit found no \`${String(from)}\` to change in ${location} or the blocks that it imports. ` +
          'Update the edit in the spec to match that code.',
      );
    }
    for (const [name, source] of files) files.set(name, source.replace(from, to));
  }
  // The last of two `ttl` options silently wins, so the spec could pass without its edit.
  expect([...files.values()].flatMap(listRepeatedProperties), 'repeated properties').to.eql([]);
  // An edit can import a block that the original did not.
  const options = { ...environment, load, files: new Map([...namedExamples, ...files]) };
  return (await runExample(files.get('')!, options)).exports as Exports;
}
