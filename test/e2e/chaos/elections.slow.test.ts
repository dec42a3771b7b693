/** Correct members pass two election sequences. The deep tests `sequences` and `detection` have the others, and planted bugs. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { chaosProject, defaultRecovery } from './project.ts';

const root = join(import.meta.dirname, '../../..');
const sequence = (name: string) => join(root, 'examples/chaos/elections', `${name}.yaml`);

it('passes laggard, because the voter refuses', async (test) => {
  expect(await chaosProject(test, {}, defaultRecovery).chaos(`run ${sequence('laggard')}`, 0)).toMatch(
    /did not elect.*sequence: reached/s,
  );
});

it('passes held-read', async (test) => {
  const output = await chaosProject(test, {}, defaultRecovery).chaos(`run ${sequence('held-read')} --discard-data`, 0);
  expect(output).toContain('sequence: reached');
});

const slowFaults = ['elect follower --election-timeout 60s', 'replace follower --learner --promote-after 1h'];

it.for(slowFaults)('ends %s when the run is interrupted', async (fault, test) => {
  const file = `cluster: { members: 3 }
load: false
steps:
  - parallel:
      - { fault: ${fault} }
      - { do: [{ wait: 1s }, { run: "true" }] }`;
  const run = chaosProject(test, { 's.yaml': file }).start('run s.yaml');
  await run.seen(/run true/);
  run.child.kill('SIGINT');
  expect((await run.ended).code).toBe(130);
});
