import { expect, it } from 'vitest';
import { type Job, type Jobs, nextJob, type Priority, shareMs } from '../../../src/chaos/search/scheduler.ts';

function job(priority: Priority, rest: Partial<Job> = {}): Job {
  return { priority, expectedMs: 30_000, ...rest };
}

function next(waiting: readonly Job[], rest: Partial<Jobs<Job>> = {}): Job | null {
  return nextJob({ waiting, running: [], room: 'any', leftMs: 300_000, ...rest });
}

it.each([
  ['start-check', 'confirmation'],
  ['confirmation', 'essential'],
  ['essential', 'survey'],
  ['survey', 'early'],
  ['early', 'improvement'],
  ['improvement', 'planned'],
] as const)('%s precedes %s, however much time it has had', (first, second) => {
  expect(next([job(second), job(first, { spentMs: 1 })])?.priority).toBe(first);
});

it('among equals, the phase with the least time comes first, and then the first in the list', () => {
  const waiting = [2, 1, 1].map((spentMs) => job('planned', { spentMs }));
  expect(next(waiting)).toBe(waiting[1]);
});

it('a live stack waits until nothing runs, is not overtaken, and gets no neighbour', () => {
  const live = job('essential', { isExclusive: true });
  expect(next([live, job('planned')], { running: [job('planned')] })).toBeNull();
  expect(next([live, job('planned')])).toBe(live);
  expect(next([job('confirmation')], { running: [live] })).toBeNull();
});

it('nothing starts beside the repetition of a failure before any fault', () => {
  expect(next([job('essential')], { running: [job('start-check')] })).toBeNull();
});

it('a sequence leaves a running essential trial the time to run again', () => {
  const running = [job('essential', { expectedMs: 40_000 })];
  expect(next([job('early')], { running, leftMs: 69_000 })).toBeNull();
  expect(next([job('early')], { running, leftMs: 70_000 })).not.toBeNull();
});

it.each([
  ['early', true, 'early', true],
  ['early', false, 'early', false],
  ['early', true, 'essential', false],
  ['confirmation', true, 'essential', true],
] as const)('on a busy machine, %s (mostly waits: %s) starts beside %s: %s', (priority, mostlyWaits, other, starts) => {
  const chosen = next([job(priority, { mostlyWaits })], { running: [job(other)], room: 'mostly-waiting' });
  expect(chosen !== null).toBe(starts);
});

it('a live stack shares the time only with the phases of its priority', () => {
  const live = job('essential', { spentMs: 5_000 });
  const waiting = [live, job('essential', { spentMs: 25_000 }), job('planned')];
  expect(shareMs(live, { waiting, leftMs: 100_000 })).toBe(60_000);
  expect(shareMs(live, { waiting, leftMs: 10_000 })).toBe(10_000);
});
