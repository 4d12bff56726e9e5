import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pages, root } from './pages.js';

/** Sample application code, which examples import as "your own code". */
export const SAMPLE_APP_FOLDER = path.join(__dirname, 'sample-app');

/** The TypeScript blocks of all pages. spec/integrations/nestjs builds the NestJS guide as one application. */
export const examples = pages
  .filter(({ name }) => name !== 'lib/docs/nestjs.md')
  .flatMap((page) => page.blocks)
  .filter(({ language }) => language === 'ts');

/** The code of examples that start with a file name. `// handler.ts` has the name `handler`. */
export const namedExamples: ReadonlyMap<string, string> = new Map(
  examples.flatMap(({ code }) => {
    const name = /^\/\/ ([\w.-]+)\.ts\n/.exec(code)?.[1];
    return name === undefined ? [] : [[name, code] as const];
  }),
);

/** Lists the name and code of each named example that `code` imports. */
export function listImportedExamples(code: string): [name: string, code: string][] {
  return [...namedExamples].filter(([name]) => code.includes(`'./${name}.js'`));
}

/** The suites that call `describeBlocks`, in order of preference. */
const suites = [
  '.',
  'spec/stores/postgres',
  'spec/integrations/durable',
  'spec/infrastructure',
  'spec/integrations/frameworks',
]
  .map((name) => path.resolve(root, name))
  .map((folder) => ({ folder, installed: [root, folder].flatMap(listDependencies) }));

/** Returns the folder of the first suite that has every package that `code` imports. */
export function findSuite(code: string): string | undefined {
  const packages = listPackages(code);
  return suites.find(({ installed }) => packages.every((name) => installed.includes(name)))?.folder;
}

/** Lists the third-party packages that `code` imports. */
export function listPackages(code: string): readonly string[] {
  const imports = code.matchAll(/ from '(?!mayfly-|node:)((?:@[\w-]+\/)?[\w-]+)/g);
  return [...imports].map(([, name]) => name!);
}

function listDependencies(folder: string): readonly string[] {
  const manifest = JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8')) as {
    dependencies?: object;
    devDependencies?: object;
  };
  const names = Object.keys({ ...manifest.dependencies, ...manifest.devDependencies });
  return names.map((name) => name.replace('@types/', ''));
}
