import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect } from 'chai';
import { runCommand } from '../support/run-command.js';
import { packTarball, Project } from './project.js';

describe('the tarball', () => {
  const project = new Project('unpacked');
  const folder = path.join(project.folder, 'package');

  before(async () => {
    await project.run('tar', '-xzf', await packTarball());
  });

  it('contains only the build and the documentation', () => {
    expect(readdirSync(folder)).to.have.members([
      ...['dist', 'lib', 'package.json', 'CHANGELOG.md', 'LICENSE', 'README.md'],
    ]);
  });

  // Only npm 11 and later can fail this, because npm 10 builds when it packs, despite the setting.
  it("has a fresh build, even with npm's ignore-scripts setting", async () => {
    const root = path.resolve(__dirname, '..', '..');
    const staleFile = path.join(root, 'dist/stale.js');
    writeFileSync(staleFile, '');
    // This process has already packed the tarball, and would not pack it again.
    const listFiles = `require('./spec/package/project.ts').packTarball()
      .then((file) => child_process.execFileSync('tar', ['-tzf', file], { stdio: 'inherit' }))`;
    const command = [process.execPath, '-r', 'ts-node/register/transpile-only', '-e', listFiles];

    const output = await runCommand(root, command, { npm_config_ignore_scripts: 'true' }).finally(
      () => rmSync(staleFile, { force: true }),
    );

    expect(output.split('\n'))
      .to.include('package/dist/index.js')
      .and.not.include('package/dist/stale.js');
  });

  it('has source maps and bundles no third-party code', () => {
    const files = readdirSync(path.join(folder, 'dist')).filter((file) => /\.m?js$/.test(file));

    expect(files).to.include.members(['index.js', 'index.mjs', 'cli.js']);
    // The bundler generates its interop helpers, so they have no source to map to.
    for (const file of files.filter((name) => name !== 'rolldown-runtime.js')) {
      const { sources } = JSON.parse(
        readFileSync(path.join(folder, 'dist', `${file}.map`), 'utf8'),
      ) as { sources: string[] };
      const foreign = sources.filter(
        (source) => !source.startsWith('../lib/') && source !== '../package.json',
      );
      expect(foreign, file).to.deep.equal([]);
    }
  });

  it('passes publint', async () => {
    const { publint } = await import('publint');
    const { messages } = await publint({ pkgDir: folder, pack: false, strict: true });

    expect(messages).to.deep.equal([]);
  });

  it('has types that resolve in every TypeScript module mode', async () => {
    const { checkPackage, createPackageFromTarballData } = await import('@arethetypeswrong/core');
    const result = await checkPackage(
      createPackageFromTarballData(readFileSync(await packTarball())),
    );

    expect(result).to.deep.include({ problems: [] });
  });
});
