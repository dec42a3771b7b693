import { expect, it } from 'vitest';
import { deferred } from '../../../src/base/deferred.ts';
import { Slots } from '../../../src/chaos/search/slots.ts';

it('never overlaps runs with one job, and prefers the urgent ones', async () => {
  const slots = new Slots(1, new AbortController().signal);
  const trial = deferred();
  const first = slots.use(false, () => trial.promise);
  const seen: number[] = [];
  const urgent = [1, 2].map(() => slots.use(true, async () => seen.push(slots.running)));
  expect([await slots.hasRoom(), seen]).toEqual([false, []]);
  trial.resolve();
  while (!(await slots.hasRoom()));
  expect(seen).toEqual([1, 1]);
  await Promise.all([first, ...urgent]);
});
