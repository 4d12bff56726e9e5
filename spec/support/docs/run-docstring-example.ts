import path from 'node:path';
import { docstringExamples } from './docstrings.js';
import { runEditedExample, type EditedExampleOptions } from './run-guide-example.js';

/** Runs the first `@example` in a file of lib, and returns the constants that it declares. */
export async function runDocstringExample<Constants>(
  fileName: string,
  options?: EditedExampleOptions,
): Promise<Constants> {
  const { code, location } = docstringExamples.find((example) =>
    path.basename(example.location).startsWith(`${fileName}:`),
  )!;
  const names = code.match(/(?<=\bconst )\w+/g)!.join();
  const module = code.replace(/\}$/, `return { ${names} }; } export default await example();`);
  return (await runEditedExample<{ default: Constants }>(module, { ...options, location })).default;
}
