/** The checks of a Raft and `until: failover`, on real processes. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fileRaft } from './file-raft.ts';
import { chaosProject } from './project.ts';

const head = 'cluster: { procfile: Procfile }\nsettle: 0s\n';

it.for([
  [
    'no-failover',
    'steps: [{ fault: kill leader, for: 2s, until: failover }]\nexpect: { failover: < 2s }',
    /no progress within 2/,
  ],
  [
    'forgets-term',
    'steps: [{ fault: kill all, for: 200ms }, { wait: 1h }]\nexpect: { monotonicTerms: true }',
    /kv.1 led term 5, and later led term 1/,
  ],
] as const)(
  '--fail-fast reports the check that ends the run: %s',
  { timeout: 120_000 },
  async ([BUG, text, cause], test) => {
    const { chaos } = chaosProject(test, { ...fileRaft(), 's.yaml': head + text }, { BUG });
    expect(await chaos('run s.yaml --fail-fast', 1)).toMatch(cause);
  },
);

it('passes a failover with a commit index, and warns of an upgrade that misses', { timeout: 120_000 }, async (test) => {
  const { chaos } = chaosProject(test, {
    ...fileRaft(),
    '.env': 'VERSION=1\nRELEASE=v$VERSION\n',
    's.yaml': `${head}expect: { failover: < 1m, monotonicTerms: true }
steps:
  - { fault: pause leader, for: 1m, until: failover }
  - { wait: caught-up, within: 1m }
  - { fault: restart follower --env VERSION=2 }`,
  });
  const output = await chaos('run s.yaml --accept-warnings partial-fault', 0);
  expect(output).toMatch(/kv.2 leads after[\s\S]*all members have caught up/);
  expect(output).toMatch(/warning: --env VERSION does not change RELEASE/);
});

it('a second search knows the finding of a Raft, whose scenario has added checks', {
  tags: 'deep',
  timeout: 300_000,
}, async (test) => {
  const files = { ...fileRaft(), 's.yaml': `${head}explore: { only: [kill all], hold: 1s }` };
  const { folder, chaos } = chaosProject(test, files, { BUG: 'forgets-term' });
  for (let search = 1; search <= 2; search++) await chaos('explore s.yaml --jobs 1 --for 2m --max-findings 1', 1);
  expect(readdirSync(join(folder, 'found'))).toHaveLength(1);
});
