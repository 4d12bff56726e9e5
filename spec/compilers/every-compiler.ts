/*
 * Builds the self-checking program in ./fixture with every supported compiler, in both decorator
 * dialects, with and without minification.
 *
 * To run a subset: npm run test:compilers -- --grep Babel
 */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect } from 'chai';
import { getContractFiles, NESTED_VALUE_TEST } from '../support/docs/contract-example.js';
import {
  resolvePackage,
  getOutputDirectory,
  prepareWorkspace,
  run,
  getSourceDirectory,
  type Dialect,
  type Group,
} from './workspace.js';

const dialects = ['legacy', 'standard'] as const;

interface Compiler {
  readonly name: string;
  readonly dialect: Dialect;
  readonly group?: Group;
  /** Returns the command that compiles the working directory into `out`. */
  readonly command: (out: string, config: string) => readonly string[];
  readonly config?: object;
}

const typescript = dialects.flatMap((dialect) =>
  ['5.4', '5.9', '6.0', '7.0'].map((version): Compiler => {
    const tsc = resolvePackage('.', `typescript-${version}`, 'bin', 'tsc');
    return {
      name: `TypeScript ${version}`,
      dialect,
      command: (out) => ['node', tsc, '--outDir', out],
    };
  }),
);

const esbuild = dialects.map((dialect): Compiler => {
  const files = ['check.ts', 'orders.ts', `${dialect}.ts`];
  const options = ['--format=esm', '--target=es2022'];
  return {
    name: 'esbuild',
    dialect,
    command: (out) => ['esbuild', ...files, ...options, `--outdir=${out}`],
  };
});

const swc = [
  { legacyDecorator: true, decoratorMetadata: true },
  { decoratorVersion: '2022-03' },
  { decoratorVersion: '2023-11' },
].map((transform): Compiler => {
  const parser = { syntax: 'typescript', decorators: true };
  const { decoratorVersion = 'legacy' } = transform;
  return {
    name: `swc ${decoratorVersion}`,
    dialect: decoratorVersion === 'legacy' ? 'legacy' : 'standard',
    command: (out, config) => ['swc', '.', '--out-dir', out, '--config-file', config],
    config: { module: { type: 'es6' }, jsc: { target: 'es2022', parser, transform } },
  };
});

function babel(group: 'babel-7' | '.', version: string): Compiler {
  const decorators = { version, ...(version === '2018-09' && { decoratorsBeforeExport: true }) };
  const plugin = (name: string, options = {}): unknown => [
    resolvePackage(group, '@babel', name),
    options,
  ];
  return {
    name: `Babel ${group === 'babel-7' ? 7 : 8} ${version}`,
    // The 2018 proposal has no `accessor` keyword, so it gets the legacy fixture.
    dialect: version === 'legacy' || version === '2018-09' ? 'legacy' : 'standard',
    group,
    command: (out, config) => [
      ...['babel', '.', '--extensions', '.ts', '--out-dir', out, '--config-file', config],
    ],
    config: {
      // Without `allowDeclareFields`, Babel 7 removes a generated field that holds the class.
      presets: [
        plugin('preset-typescript', group === 'babel-7' ? { allowDeclareFields: true } : {}),
      ],
      plugins: [
        plugin('plugin-proposal-decorators', decorators),
        ...(version === '2018-09' ? [plugin('plugin-transform-class-properties')] : []),
      ],
    },
  };
}

async function compile({ name, dialect, group, command, config }: Compiler): Promise<string> {
  const out = getOutputDirectory(`${name} ${dialect}`);
  const configFile = `${out}.json`;
  cpSync(getSourceDirectory(dialect), out, {
    recursive: true,
    filter: (file) => !file.endsWith('.ts'),
  });
  writeFileSync(configFile, JSON.stringify(config ?? {}));
  await run(getSourceDirectory(dialect), command(out, configFile), group);
  return path.join(out, `${dialect}.js`);
}

async function minify(program: string, ...options: readonly string[]): Promise<string> {
  const outfile = program.replace(/\.js$/, `${options.join('')}.min.js`);
  await run(path.dirname(program), [
    ...['esbuild', program, '--bundle', '--packages=external', '--format=esm', '--platform=node'],
    ...['--minify', `--outfile=${outfile}`, ...options],
  ]);
  return outfile;
}

describe('the decorators', () => {
  before(prepareWorkspace);

  for (const compiler of [
    ...typescript,
    ...esbuild,
    ...swc,
    ...['legacy', '2022-03', '2023-11'].map((version) => babel('babel-7', version)),
    ...['legacy', '2023-11'].map((version) => babel('.', version)),
  ]) {
    it(`work with ${compiler.name} (${compiler.dialect}), with and without minification`, async () => {
      const program = await compile(compiler);
      const [short, named] = [await minify(program), await minify(program, '--keep-names')];
      await Promise.all([
        run('.', [process.execPath, program]),
        run('.', [process.execPath, short, 'minified']),
        run('.', [process.execPath, named]),
      ]);
    });
  }

  const vitest = ['vitest', 'run', '--globals', '--reporter=dot'];

  for (const dialect of dialects) {
    it(`work in tsx (${dialect})`, async () => {
      await run(getSourceDirectory(dialect), ['tsx', `${dialect}.ts`]);
    });

    it(`work in Vitest 3 (${dialect})`, async () => {
      await run(getSourceDirectory(dialect), vitest, 'vitest-3');
    });

    it(`work in Vitest 5 (${dialect})`, async () => {
      await run(getSourceDirectory(dialect), vitest);
    });
  }

  it('can be replaced by makeIdempotent with type stripping', async () => {
    const folder = getOutputDirectory('');
    cpSync(path.join(__dirname, 'fixture/stripped.ts'), path.join(folder, 'stripped.ts'));
    await run(folder, [process.execPath, 'stripped.ts']);
  });

  const captureFailure = (running: Promise<unknown>): Promise<string> =>
    running.then(() => 'it ran', String);

  it('reject the 2018 decorator proposal', async () => {
    const program = await compile(babel('babel-7', '2018-09'));

    expect(await captureFailure(run('.', [process.execPath, program]))).to.match(
      /TypeError: .*"experimentalDecorators"/,
    );
  });
});

describe("custom-stores.md's contract tests", () => {
  before(prepareWorkspace);

  for (const [name, group] of [
    ['Vitest 3', 'vitest-3'],
    ['Vitest 5', '.'],
  ] as const) {
    it(`pass in ${name}, unless the store is faulty`, async () => {
      const folder = getOutputDirectory(name);
      mkdirSync(folder, { recursive: true });
      function runContract(isFaulty: boolean): Promise<string> {
        const runner = resolvePackage(group, 'vitest/dist/index.js');
        for (const [file, code] of Object.entries(getContractFiles(runner, { isFaulty }))) {
          writeFileSync(path.join(folder, file), code);
        }
        return run(folder, ['vitest', 'run'], group).catch(String);
      }

      expect(await runContract(false)).to.match(/Test Files +1 passed/);
      expect(await runContract(true))
        .to.match(/Tests +1 failed/)
        .and.include(`complete > ${NESTED_VALUE_TEST}`);
    });
  }
});
