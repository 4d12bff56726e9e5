import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { entryPoints } from './compile.js';
import { SAMPLE_APP_FOLDER } from './examples.js';
import { root } from './pages.js';

/** Third-party names that examples use without an import. */
const THIRD_PARTY = {
  DataSource: "import { DataSource } from 'typeorm';",
  pool: "import type { Pool } from 'pg'; declare const pool: Pool;",
};

const IMPORT = /^import .*\n/gm;

const importsByName = new Map([
  ...Object.entries({
    ...entryPoints,
    './docstring-scope.js': path.join(SAMPLE_APP_FOLDER, 'docstring-scope.ts'),
  }).flatMap(([module, file]) =>
    listExports(file).map((name) => [name, `import { ${name} } from '${module}';`] as const),
  ),
  ...Object.entries(THIRD_PARTY),
]);

/** Every docstring tag in lib, as an editor parses it. */
export const docstringTags = readdirSync(path.join(root, 'lib'), {
  recursive: true,
  encoding: 'utf8',
})
  .filter((file) => file.endsWith('.ts'))
  .flatMap((file) => {
    const source = parse(path.join(root, 'lib', file));
    return [...collectTags(source, new Set())].map((tag) => ({
      location: `lib/${file}:${source.getLineAndCharacterOfPosition(tag.pos).line + 1}`,
      name: tag.tagName.text,
      text: ts.getTextOfJSDocComment(tag.comment) ?? '',
    }));
  });

/** Each `@example` as a module, with the imports and the surroundings that it leaves out. */
export const docstringExamples = docstringTags
  .filter(({ name }) => name === 'example')
  .map(({ location, text }) => {
    const code = /```ts\s(.*)```/s.exec(text)?.[1] ?? text.replaceAll('`', '');
    const body = toStatements(code.replace(IMPORT, '').replace(/^export /gm, ''));
    const ownImports = code.match(IMPORT)?.join('') ?? '';
    const imports = [...new Set(body.match(/\w+/g))]
      .filter((name) => !ownImports.split(/\W/).includes(name))
      .flatMap((name) => importsByName.get(name) ?? []);
    const module = [ownImports, ...imports, `export async function example() {\n${body}\n}`];
    return { location, code: module.join('\n') };
  });

/** Completes an example that shows only an option or a method. */
function toStatements(fragment: string): string {
  const code = fragment.trim().replaceAll('{ … }', '{}');
  if (/^\w+: /.test(code)) return `const options: ExampleOptions = { ${code} };`;
  return code.startsWith('@Idempotent(') ? `class Example { ${code} }` : code;
}

function parse(file: string): ts.SourceFile {
  return ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
}

function collectTags(node: ts.Node, tags: Set<ts.JSDocTag>): Set<ts.JSDocTag> {
  for (const tag of ts.getJSDocTags(node)) tags.add(tag);
  node.forEachChild((child) => void collectTags(child, tags));
  return tags;
}

function listExports(file: string): string[] {
  const pattern = /^export (?:(?:type )?\{([^}]*)\}|(?:declare )?\w+ (\w+))/gm;
  return [...readFileSync(file, 'utf8').matchAll(pattern)]
    .flatMap(([, list, name]) => (list ?? name)!.match(/\w+/g)!)
    .filter((name) => name !== 'type');
}
