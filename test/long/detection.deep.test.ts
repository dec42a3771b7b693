/**
 * How often one run of an election sequence finds a planted bug in real members. That depends on timing, so it is a rate.
 * sequences.deep.test.ts runs the same sequences without a bug, and accepts no finding.
 */
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { chaosProject, defaultRecovery } from '../e2e/chaos/project.ts';

const root = join(import.meta.dirname, '../..');
const runs = 5;
const findingsMin = 3;

const wrongVote = /elect b --voters c: .* voted for/;
const staleRead = /failed +(serializ|lineariz)ability/;

// held-read seldom finds read-confirmed-by-any-heartbeat: see docs/reference/elections.md.
it.for([
  ['laggard', 'votes-for-any-log', wrongVote],
  ['laggard', 'votes-for-shorter-log', wrongVote],
  ['laggard', 'read-before-commit-in-term', staleRead],
  ['long-tail', 'votes-for-older-log', /elect a --voters c: .* voted for/],
  ['held-read', 'read-at-once', staleRead],
  ['held-read', 'read-one-early', staleRead],
  ['held-read', 'read-contexts-mixed-up', staleRead],
] as const)(`%s finds %s in at least ${findingsMin} of ${runs} runs`, async ([name, bug, story], test) => {
  const { folder, start } = chaosProject(test, {}, defaultRecovery);
  await execa(process.execPath, ['scripts/plant-bug.mjs', bug, join(folder, 'member')], { cwd: root });
  const file = join(root, 'examples/chaos/elections', `${name}.yaml`);

  const misses: string[] = [];
  for (let number = 1; number <= runs; number++) {
    const run = start(`run ${file} --etcd member/shims --fail-fast --discard-data`);
    const { code } = await run.ended;
    const output = `${run.stdout}${run.stderr}`;
    expect([0, 1, 3], output).toContain(code);
    // The election that measures the election timeout can show a bug too, before the sequence begins.
    if (code !== 1 || !story.test(output)) misses.push(output);
  }

  console.log(`${name} found ${bug} in ${runs - misses.length} of ${runs} runs`);
  expect(runs - misses.length, misses.join('\n')).toBeGreaterThanOrEqual(findingsMin);
});
