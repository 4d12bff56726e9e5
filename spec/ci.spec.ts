import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect } from 'chai';
import { parse } from 'yaml';

const read = (file: string): string => readFileSync(path.join(__dirname, '..', file), 'utf8');

describe('the hosted workflow', () => {
  it('has a job for every group of .ci/run', () => {
    const groups = /^all_groups=\((.*)\)$/m.exec(read('.ci/run'))![1]!.split(' ');
    const { matrix } = parse(read('.github/workflows/ci.yml')).jobs.full.strategy;

    expect(matrix.group).to.have.members(groups);
  });
});

describe('the release workflow', () => {
  it('pins its actions by commit', () => {
    const actions = read('.github/workflows/release.yml').match(/(?<=uses: )\w\S+/g)!;

    for (const action of actions) expect(action).to.match(/@[\da-f]{40}$/);
  });
});
