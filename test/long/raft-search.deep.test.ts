/** Whole searches of a declared cluster with a planted defect. */
import { expect, it } from 'vitest';
import { fileRaft } from '../e2e/chaos/file-raft.ts';
import { chaosProject } from '../e2e/chaos/project.ts';

const search = 'explore s.yaml --for 5m --max-findings 1';
const file = { 's.yaml': 'cluster: { procfile: Procfile }\nexpect: { failover: < 10s }\nexplore: { only: [kill] }' };

it.for([
  ['no-failover', /"failover" fails when store's leader is killed/],
  ['forgets-term', /"monotonic terms" fails[\s\S]*clusters.store.persistent/],
  ['stuck', /do not recover after[\s\S]*has committed 0 of/],
] as const)('finds the defect %s', { timeout: 360_000 }, async ([BUG, finding], test) => {
  expect(await chaosProject(test, { ...fileRaft(), ...file }, { BUG }).chaos(search, 1)).toMatch(finding);
});

it('restarts no member that keeps nothing', { timeout: 60_000 }, async (test) => {
  const { chaos } = chaosProject(test, {
    ...fileRaft('persistent: false'),
    's.yaml': 'cluster: { procfile: Procfile }',
  });
  const { trials } = JSON.parse((await chaos('explore s.yaml --plan --json', 0)).replace(/\}[^}]*$/, '}'));
  const faults = trials.map((trial: { readonly faults: string }) => trial.faults).join('\n');
  expect(faults).toContain('pause leader, until a failover');
  expect(faults.match(/.*(?:kill|stop|restart).*/g)).toEqual(['kill leader, for good']);
});
