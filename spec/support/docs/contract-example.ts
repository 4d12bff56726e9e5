import { namedExamples } from './examples.js';

/** The test that a store fails if it loses the `null` deep inside a stored error. */
export const NESTED_VALUE_TEST = 'stores every property of a recorded error';

/** Returns the files of custom-stores.md's contract test, with `describe` and `it` from `runner`. */
export function getContractFiles(runner: string, { isFaulty = false } = {}) {
  const store = namedExamples.get('map-store')!;
  const dropNulls = `if (completion.error) {
    const error = JSON.parse(JSON.stringify(completion.error).replace(',null]', ']'));
    completion = { ...completion, error };
  }`;
  return {
    'map-store.ts': isFaulty ? store.replace(/async complete\(.*/, `$& ${dropNulls}`) : store,
    'map-store.spec.ts': namedExamples.get('map-store.spec')!.replace("'mocha'", `'${runner}'`),
  };
}
