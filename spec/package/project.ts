import { expect } from 'chai';
import { build, type BuildOptions } from 'esbuild';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { runCommand } from '../support/run-command.js';

const root = path.resolve(__dirname, '..', '..');

/** Outside the repository, so that projects cannot resolve its node_modules. */
const scratch = mkdtempSync(path.join(tmpdir(), 'mayfly-idempotency-'));
process.on('exit', () => {
  rmSync(scratch, { recursive: true, force: true });
});

let packing: Promise<string> | undefined;

/** Builds and packs the package once per test run. Resolves to the tarball's path. */
export function packTarball(): Promise<string> {
  packing ??= buildAndPack();
  return packing;
}

async function buildAndPack(): Promise<string> {
  // With npm's `ignore-scripts` setting, `npm pack` would skip the build and pack a stale dist/.
  await runCommand(root, ['npm', 'run', 'build']);
  const pack = ['npm', 'pack', '--silent', '--ignore-scripts', '--pack-destination', scratch];
  const output = await runCommand(root, pack);
  return path.join(scratch, output.trim().split('\n').at(-1)!);
}

/** Creates a folder without access to any node_modules, to prove that a bundle is complete. */
export function createEmptyFolder(): string {
  return mkdtempSync(path.join(scratch, 'bundle-'));
}

/** A user's project in a temporary folder. */
export class Project {
  readonly folder: string;

  constructor(name: string) {
    this.folder = path.join(scratch, name);
    this.write('package.json', { private: true });
  }

  install(...packages: readonly string[]): Promise<string> {
    return this.run('npm', 'install', '--prefer-offline', '--no-audit', '--silent', ...packages);
  }

  /** Links packages or scopes from this repository, which is faster than installing them. */
  link(...names: readonly string[]): void {
    for (const name of names) {
      symlinkSync(
        path.join(root, 'node_modules', name),
        path.join(this.folder, 'node_modules', name),
      );
    }
  }

  write(file: string, content: string | object): void {
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    const target = path.join(this.folder, file);
    mkdirSync(path.dirname(target), { recursive: true });
    writeFileSync(target, text);
  }

  /** Copies a file from ./programs into the project. */
  add(program: string, target = program): void {
    cpSync(path.join(__dirname, 'programs', program), path.join(this.folder, target));
  }

  /** Compiles programs with tsc into a subfolder named after the module type. */
  async compile(type: 'module' | 'commonjs', files: string[], options = {}): Promise<void> {
    for (const file of files) this.add(file, `${type}/${file}`);
    const compilerOptions = {
      target: 'es2022',
      module: 'nodenext',
      types: ['node'],
      typeRoots: [path.join(root, 'node_modules/@types')],
      strict: true,
      exactOptionalPropertyTypes: true,
      skipLibCheck: true,
      ...options,
    };
    this.write(`${type}/package.json`, { type });
    this.write(`${type}/tsconfig.json`, { compilerOptions, files });
    await this.run(path.join(root, 'node_modules/.bin/tsc'), '-p', type);
  }

  /** Bundles with esbuild, by default into an empty folder. Resolves to the bundle's path. */
  async bundle(entry: string, options: BuildOptions = {}): Promise<string> {
    const name = options.format === 'esm' ? 'index.mjs' : 'index.cjs';
    const outfile = options.outfile ?? path.join(createEmptyFolder(), name);
    const { warnings } = await build({
      absWorkingDir: this.folder,
      entryPoints: [entry],
      outfile,
      bundle: true,
      platform: 'node',
      target: 'node20',
      logLevel: 'silent',
      ...options,
    });
    expect(warnings).to.deep.equal([]);
    return outfile;
  }

  /** Resolves to the command's standard output. */
  run(...command: readonly string[]): Promise<string> {
    return runCommand(this.folder, command);
  }
}
