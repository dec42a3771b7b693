import { expect, it, vi } from 'vitest';
import { deferred } from '../../../src/base/deferred.ts';
import { Slots } from '../../../src/chaos/search/slots.ts';

vi.mock('../../../src/base/system/cpu.ts', () => ({ sampleCpu() {}, idleShare: () => 0 }));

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

it('has room on a busy machine for a run that mostly waits, once the others have started', async () => {
  const slots = new Slots(null, AbortSignal.abort());
  const trial = deferred();
  const running = [1, 2].map(() => slots.use(false, () => trial.promise));
  expect([await slots.hasRoom(false), await slots.hasRoom(true)]).toEqual([false, true]);
  slots.startupMs = 3_600_000;
  expect(await slots.hasRoom(true)).toBe(false);
  trial.resolve();
  await Promise.all(running);
});
