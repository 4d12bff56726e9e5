import { cpSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { guide, root } from '../../support/docs/pages.js';
import { runCommand } from '../../support/run-command.js';

/*
 * Builds one project per NestJS version from the files in the NestJS guide, the tests in app/, the
 * server in shutdown-server/ and the built package. NestJS 11 runs as CommonJS under Jest, and
 * NestJS 12 as ES modules under Vitest.
 */

const TESTS = ['**/dist/**/*{spec,test}.js'];

export const VERSIONS = [
  {
    major: 11,
    type: 'commonjs',
    runner: 'jest',
    types: 'jest',
    args: ['--runInBand'],
    config: { testMatch: TESTS, testTimeout: 60_000, transform: {} },
  },
  {
    major: 12,
    type: 'module',
    runner: 'vitest',
    types: 'vitest/globals',
    args: ['run', '--no-file-parallelism'],
    config: { test: { include: TESTS, testTimeout: 60_000, hookTimeout: 60_000, globals: true } },
  },
] as const;

const COMPILER_OPTIONS = {
  module: 'NodeNext',
  target: 'ES2023',
  strict: true,
  isolatedModules: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  skipLibCheck: true,
  outDir: 'dist',
};

export type Version = (typeof VERSIONS)[number];

const projects = new Map<Version, Promise<string>>();

/** Creates and compiles the project once per test run. Resolves to its folder. */
export function buildProject(version: Version): Promise<string> {
  if (!projects.has(version)) projects.set(version, createProject(version));
  return projects.get(version)!;
}

async function createProject({ major, type, runner, types, config }: Version): Promise<string> {
  const project = path.join(__dirname, `v${major}`, '.cache');
  const write = (file: string, text: string): void => writeFileSync(path.join(project, file), text);
  rmSync(project, { recursive: true, force: true });
  cpSync(path.join(__dirname, 'shutdown-server'), path.join(project, 'src'), { recursive: true });
  cpSync(path.join(__dirname, 'app'), path.join(project, 'test'), { recursive: true });
  for (const name of ['package.json', 'dist']) {
    const target = path.join(project, 'node_modules/mayfly-idempotency', name);
    cpSync(path.join(root, name), target, { recursive: true });
  }
  for (const { language, code } of guide('nestjs.md').blocks) {
    // Each example starts with a comment that names its file.
    if (language === 'ts') write(/^\/\/ (\S+\.ts)\n/.exec(code)![1]!, code);
  }
  write('src/prepare-shutdown.ts', extractShutdownSetup());
  const compilerOptions = { ...COMPILER_OPTIONS, types: ['node', types] };
  write('tsconfig.json', JSON.stringify({ compilerOptions }));
  write('package.json', JSON.stringify({ type }));
  write(`${runner}.config.mjs`, `export default ${JSON.stringify(config)};`);
  await runCommand(project, [path.join(root, 'node_modules/.bin/tsc')]);
  return project;
}

/** Turns the lines that a reader merges into main.ts into a function, whose caller can skip parts. */
function extractShutdownSetup(): string {
  const { code } = guide('nestjs.md').blocks.find(({ code }) => code.startsWith('// src/main.ts'))!;
  const lines = /NestFactory\.create\(AppModule\);(.*)await app\.listen/s
    .exec(code)![1]!
    .replace('app.enableShutdownHooks', "if (!skips.includes('enabling hooks')) $&")
    .replace('process.once', "if (!skips.includes('ending keep-alive')) $&");
  return `
    import type { INestApplication } from '@nestjs/common';
    export function prepareShutdown(app: INestApplication, skips: string[]) {${lines}}`;
}
