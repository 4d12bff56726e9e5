import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect } from 'chai';
import { peerDependencies, peerDependenciesMeta } from '../../package.json';
import { createEmptyFolder, packTarball, Project } from './project.js';

describe('installing the package', () => {
  it('keeps the old versions of optional peers that an application has', async () => {
    const project = new Project('old-peers');
    const versions = { 'reflect-metadata': '0.1.14', 'class-transformer': '0.4.0', rxjs: '6.6.7' };
    project.write('package.json', { private: true, dependencies: versions });
    await project.install();

    await project.install(await packTarball());

    for (const [name, version] of Object.entries(versions)) {
      const manifest = path.join(project.folder, 'node_modules', name, 'package.json');
      expect(JSON.parse(readFileSync(manifest, 'utf8')), name).to.include({ version });
    }
    const legacy = { experimentalDecorators: true, emitDecoratorMetadata: true };
    await project.compile('commonjs', ['orders.ts'], legacy);
    await project.run('node', '--require', 'reflect-metadata', 'commonjs/orders.js');
  });

  // npm enforces the range of an optional peer even if the application never loads that entry.
  it('accepts any version of every optional peer', () => {
    const anyVersion = Object.keys(peerDependenciesMeta).map((name) => [name, '*']);

    expect(peerDependencies).to.include(Object.fromEntries(anyVersion));
  });

  it('from git builds its code, types and CLI', async () => {
    const project = new Project('from-git');
    // A new repository, so that the spec also covers changes that are not committed yet.
    const repository = createEmptyFolder();
    const workTree = path.resolve(__dirname, '..', '..');
    const git = (...args: string[]) =>
      project.run('git', '--git-dir', repository, '--work-tree', workTree, ...args);
    await project.run('git', 'init', '--bare', repository);
    await git('add', '--all');
    await git(
      ...['-c', 'user.name=Test', '-c', 'user.email=test@example.com'],
      ...['commit', '--no-gpg-sign', '--no-verify', '--message', 'Copy the working tree'],
    );

    await project.install(`git+${pathToFileURL(repository).href}`);

    await project.compile('module', ['orders.ts']);
    await project.run('node', 'module/orders.js');
    expect(await project.run('node_modules/.bin/mayfly-idempotency', 'sql')).to.include(
      'create table',
    );
  });
});
