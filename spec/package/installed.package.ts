import { expect } from 'chai';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { packTarball, Project } from './project.js';

describe('the installed package', () => {
  const project = new Project('installed');
  before(async () => project.install(await packTarball()));

  for (const type of ['module', 'commonjs'] as const) {
    for (const experimentalDecorators of [true, false]) {
      const dialect = experimentalDecorators ? 'legacy' : 'standard';
      it(`runs with ${dialect} decorators, bundled or not (${type})`, async () => {
        await project.compile(type, ['orders.ts'], { experimentalDecorators });
        await project.run('node', `${type}/orders.js`);
        await project.run('node', await project.bundle(`${type}/orders.js`, { minify: true }));
      });
    }
  }

  it('type-checks without skipLibCheck', async () => {
    await project.compile('module', ['orders.ts'], { skipLibCheck: false });
  });

  it('lets users export decorators and wrappers with `declaration: true`', async () => {
    await project.compile('module', ['exported-values.ts'], { declaration: true });
  });

  it('shares state and error classes between its ESM and CommonJS builds', async () => {
    project.link('@nestjs', 'rxjs'); // The optional peers of the NestJS entry.
    project.add('two-copies.mjs');
    await project.run('node', 'two-copies.mjs');
  });

  it('imports AsyncLocalStorage only in its testing entry', () => {
    const dist = path.join(project.folder, 'node_modules/mayfly-idempotency/dist');
    const users = readdirSync(dist).filter(
      (file) =>
        /\.m?js$/.test(file) &&
        /new [\w.]*AsyncLocalStorage|import \{[^}]*AsyncLocalStorage/.test(
          readFileSync(path.join(dist, file), 'utf8'),
        ),
    );

    expect(users).to.have.members(['testing.js', 'testing.mjs']);
  });

  it('loads the AWS SDK only when a method uses a table', async () => {
    project.add('lazy-sdk.cjs');
    await project.run('node', 'lazy-sdk.cjs');
  });

  for (const format of ['esm', 'cjs'] as const) {
    it(`can be bundled without DynamoDB, and a table then fails closed (${format})`, async () => {
      project.add('without-sdk.ts');
      const external = ['mayfly-idempotency/dynamodb'];
      const bundle = await project.bundle('without-sdk.ts', { format, external });

      expect(readFileSync(bundle, 'utf8')).not.to.include('@aws-sdk');
      await project.run('node', bundle);
    });
  }
});
