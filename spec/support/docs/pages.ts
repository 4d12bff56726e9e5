import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

export const root = path.resolve(__dirname, '..', '..', '..');

/** A fenced block of code. */
export interface Block {
  /** The file and first line of the code, such as `README.md:22`. */
  readonly location: string;
  readonly language: string;
  readonly code: string;
  /** The expected output, from a `text` block that directly follows the code. */
  readonly output?: string;
}

/** A Markdown page of the documentation. */
export interface Page {
  readonly name: string;
  readonly text: string;
  readonly blocks: readonly Block[];
  /** The heading anchors, as GitHub generates them. */
  readonly anchors: readonly string[];
  readonly links: readonly string[];
}

/** Matches a code block and its optional output block. */
const FENCED = /^```(\w*)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?/gms;

export const guides: readonly Page[] = readdirSync(path.join(root, 'lib/docs'))
  .filter((file) => file.endsWith('.md'))
  .map((file) => readPage(`lib/docs/${file}`));

export const readme = readPage('README.md');
export const contributing = readPage('CONTRIBUTING.md');
export const pages: readonly Page[] = [readme, contributing, readPage('CHANGELOG.md'), ...guides];

export function readPage(name: string): Page {
  const text = readFileSync(path.join(root, name), 'utf8');
  const prose = text.replace(/^```.*?^```$/gms, '');
  const blocks = [...text.matchAll(FENCED)].map(
    ({ index, 1: language = '', 2: code = '', 3: output }) => ({
      location: `${name}:${text.slice(0, index).split('\n').length + 1}`,
      language,
      code,
      ...(output !== undefined && { output }),
    }),
  );
  const headings = [...prose.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) => heading);
  return {
    name,
    text,
    blocks,
    anchors: headings.map((heading) =>
      heading
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, '')
        .replaceAll(' ', '-'),
    ),
    links: [...prose.matchAll(/\]\(([^)\s]+)\)/g)].map(([, target = '']) => target),
  };
}

/** Returns a guide from lib/docs by its file name, such as `keys.md`. */
export function guide(file: string): Page {
  const found = guides.find(({ name }) => name === `lib/docs/${file}`);
  if (found === undefined) throw new Error(`lib/docs/${file} does not exist`);
  return found;
}

/** Returns the first inline code of a guide that contains `marker`. */
export function findInlineCode(file: string, marker: string): string {
  const spans = guide(file)
    .text.replace(FENCED, '')
    .matchAll(/(`+)(.+?)\1/g);
  const found = [...spans].map((span) => span[2]!).find((code) => code.includes(marker));
  if (found === undefined) throw new Error(`lib/docs/${file} has no inline code with ${marker}`);
  return found;
}
