import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/prng.ts';
import { candidatesOf } from '../../../src/chaos/explore/candidates.ts';
import { planOf } from '../../../src/chaos/explore/plan.ts';
import { newEntry, TrialQueue } from '../../../src/chaos/explore/queue.ts';
import { expectedMs } from '../../../src/chaos/explore/trial.ts';
import { roles, scenarioOf, shop } from './shop.ts';

function newQueue(): TrialQueue {
  const plan = planOf(scenarioOf('load: false'), candidatesOf(shop), roles, seededRandom(1));
  const queue = new TrialQueue(plan);
  queue.add(plan.singles.map((trial) => newEntry(trial, 'single')));
  return queue;
}

it('starts long trials beside short ones, but not before them with one job', () => {
  const queue = newQueue();
  for (let count = 0; count < 10; count++) {
    const batch = queue.take(600_000);
    expect(batch.some((entry) => queue.isLong(entry))).toBe(false);
    queue.finish(batch);
  }
  const lengths = Array.from({ length: 6 }, () => queue.take(600_000).some((entry) => queue.isLong(entry)));
  expect(lengths).toEqual([false, false, true, false, false, true]);
});

it('starts a trial that cannot finish in time only when nothing else runs', () => {
  const queue = newQueue();
  const first = queue.take(9_000);
  for (let batch = queue.take(9_000); batch.length > 0; batch = queue.take(9_000)) {
    expect(expectedMs(batch.flatMap(({ trial }) => trial))).toBeLessThanOrEqual(9_000);
    queue.finish(batch);
  }
  queue.finish(first);
  expect([0, 1, 1].map((leftMs) => queue.take(leftMs).length)).toEqual([0, 1, 0]);
});
