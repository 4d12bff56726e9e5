import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Project } from '../package/project.js';

/** Returns the code blocks of an example's README, from one heading to the next of any level. */
export function readBlocks(project: Project, heading: string, language = 'sh'): string[] {
  const readme = readFileSync(join(project.folder, 'README.md'), 'utf8');
  const section = readme.split(/^##+ /m).find((text) => text.startsWith(heading));
  if (section === undefined) throw new Error(`The README has no heading "${heading}"`);
  const blocks = section.matchAll(new RegExp(`\`\`\`${language}\n([^\`]+)`, 'g'));
  return Array.from(blocks, ([, code]) => code!);
}
