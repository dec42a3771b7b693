/** All election sequences on real members, and whole searches that use the sequences. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { sequenceNames } from '../../src/chaos/scenario/sequence-table.ts';
import { chaosProject, defaultRecovery } from '../e2e/chaos/project.ts';

const root = join(import.meta.dirname, '../..');
const sequence = (name: string) => join(root, 'examples/chaos/elections', `${name}.yaml`);
const real = process.env['REAL_ETCD_DIR'];
const etcds = ['bundled', ...(real === undefined ? [] : [join(real, 'etcd')])];

/** Real etcd reports no role during a held sync, and a search does not give real etcd that sequence. */
const namesFor = (etcd: string) => sequenceNames.filter((name) => name !== 'held-sync' || etcd === 'bundled');

it.for(etcds.flatMap((etcd) => namesFor(etcd).map((name) => [name, etcd] as const)))(
  'reaches %s on %s',
  async ([name, etcd], test) => {
    await chaosProject(test, {}, defaultRecovery).chaos(`run ${sequence(name)} --etcd ${etcd}`, 0);
  },
);

it('passes long-tail, because the voter refuses', async (test) => {
  const output = await chaosProject(test, {}, defaultRecovery).chaos(`run ${sequence('long-tail')}`, 0);
  expect(output).toMatch(/did not elect.*sequence: reached/s);
});

it('cut-off-removals gets both removals past the check of connections, so that Raft ignores the second', async (test) => {
  const { folder, chaos } = chaosProject(test, {}, defaultRecovery);
  await chaos(`run ${sequence('cut-off-removals')} --report evidence`, 0);

  const logs = join(folder, 'evidence/logs');
  const lines = readdirSync(logs).flatMap((name) => readFileSync(join(logs, name), 'utf8').split('\n'));
  expect(lines.filter((line) => line.includes('ignoring conf change'))).not.toEqual([]);
});

// The violation of the second bug may be a single operation, whose story has no election.
it.concurrent.for([
  ['vote-forgotten-at-restart', 'second-vote', /voted for \S+ in term (\d+), \S+ restarted, \S+ led term \1 too/],
  ['commits-earlier-terms', 'figure-8', /the check "[a-z ]+" fails when the sequence figure-8 runs/],
] as const)('searches and finds %s, with a scenario that fails again', async ([bug, name, story], test) => {
  const file = `cluster: { members: 3, etcd: member/shims, recovery: etcd }\nexplore: { only: [${name}] }`;
  const { folder, chaos } = chaosProject(test, { 's.yaml': file });
  await execa(process.execPath, ['scripts/plant-bug.mjs', bug, join(folder, 'member')], { cwd: root });
  expect(await chaos('explore s.yaml --for 6m --max-findings 1', 1)).toMatch(story);
  await chaos('run found --fail-fast', 1);
});
