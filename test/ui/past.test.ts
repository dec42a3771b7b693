import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { RecentPast } from '../../src/ui/past.ts';
import { calm, healed, leaderKilled } from './observations.ts';

it('shows the figures of a moment with all that had happened until then', () => {
  const past = new RecentPast();
  for (const one of [calm, leaderKilled, healed]) past.add(one);
  const then = past.observationAt(leaderKilled.atMs);
  expect(then.processes).toBe(leaderKilled.processes);
  expect(then.events).toEqual(healed.events.filter(({ atMs }) => atMs <= leaderKilled.atMs));
  expect(past.observationAt(0).processes).toBe(calm.processes);
});

it('shows who led at a moment, however long ago that was', () => {
  const past = new RecentPast();
  const minute = 60_000;
  for (let atMs = 0; atMs < 45 * minute; atMs += 500) past.add({ ...(atMs < 5 * minute ? calm : healed), atMs });
  const shown = (atMs: number) => past.observationAt(atMs).processes;
  for (const at of [1, 4]) expect(shown(at * minute)).toBe(calm.processes);
  for (const at of [5, 20, 44]) expect(shown(at * minute)).toBe(healed.processes);
});

it('keeps only the newest list of events', async () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const past = new RecentPast();
  const addOne = () => {
    const events = [...calm.events];
    past.add({ ...calm, events });
    return new WeakRef(events);
  };
  const lists = [addOne(), addOne()];
  await expect
    .poll(() => {
      collect();
      return lists.map((list) => list.deref() !== undefined);
    })
    .toEqual([false, true]);
});
