/** The election sequences find planted bugs in real members, and pass without them. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { chaosProject } from '../e2e/chaos/project.ts';

const root = join(import.meta.dirname, '../..');
const sequence = (name: string) => join(root, 'examples/chaos/elections', `${name}.yaml`);
const bugs = [
  ['votes-for-any-log', 'laggard', /elect b --voters c: .* voted for/],
  ['votes-for-older-log', 'long-tail', /elect a --voters c: .* voted for/],
] as const;
const runsMax = 3;

it.concurrent.for(bugs)('finds %s with %s', async ([bug, name, story], test) => {
  const { folder, chaos } = chaosProject(test, {});
  await execa(process.execPath, ['scripts/plant-bug.mjs', bug, join(folder, 'member')], { cwd: root });
  const failingRun = () => chaos(`run ${sequence(name)} --etcd member/shims --fail-fast --discard-data`, 1);
  // The election that measures the election timeout can show the bug too, and end the run before the sequence begins.
  let output = await failingRun();
  for (let runs = 1; runs < runsMax && !story.test(output); runs++) output = await failingRun();
  expect(output).toMatch(story);
});

it.for(bugs)('passes without %s, because the voter refuses', async ([, name], test) => {
  expect(await chaosProject(test, {}).chaos(`run ${sequence(name)}`, 0)).toMatch(/did not elect.*sequence: reached/s);
});

it.concurrent('finds a read that is served one entry too early, and passes without that bug', async (test) => {
  const { folder, chaos } = chaosProject(test, {});
  await execa(process.execPath, ['scripts/plant-bug.mjs', 'read-at-once', join(folder, 'member')], { cwd: root });
  const run = `run ${sequence('held-read')} --discard-data`;
  expect(await chaos(`${run} --etcd member/shims`, 1)).toMatch(/failed +(serializ|lineariz)ability/);
  expect(await chaos(run, 0)).toContain('sequence: reached');
});

it('cut-off-removals gets both removals past the check of connections, so that Raft ignores the second', async (test) => {
  const { folder, chaos } = chaosProject(test, {});
  await chaos(`run ${sequence('cut-off-removals')} --report evidence`, 0);

  const logs = join(folder, 'evidence/logs');
  const lines = readdirSync(logs).flatMap((name) => readFileSync(join(logs, name), 'utf8').split('\n'));
  expect(lines.filter((line) => line.includes('ignoring conf change'))).not.toEqual([]);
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
