/** Which processes a scan may skip. */
import { expect, it } from 'vitest';
import { startedSince } from '../../../src/base/system/proc.ts';

/** `starts` has the start of each process, in ticks. */
function scan(starts: Readonly<Record<number, number | null>>, ancestors: readonly number[]): number[] {
  return startedSince(Object.keys(starts).map(Number), ancestors, (pid) => {
    const start = starts[pid] ?? null;
    return start === null ? null : `${pid} (a) b) S ${'0 '.repeat(18)}${start} 0 0\n`;
  });
}

it('skips older processes whatever their ids are, and keeps those of the same tick', () => {
  expect(scan({ 1: 9, 2: 200, 50: 100, 51: 100, 900: 99 }, [50])).toEqual([2, 50, 51]);
});

it('finds a new process that has got the id of an older one', () => {
  expect([scan({ 7: 9, 50: 100 }, [50]), scan({ 7: 300, 50: 100 }, [50])]).toEqual([[50], [7, 50]]);
});

it('keeps the descendants of a daemon that is older than the supervisor', () => {
  expect(scan({ 1: 9, 20: 40, 21: 41, 50: 100 }, [50, 20])).toEqual([20, 21, 50]);
});

it('keeps a process whose start is unknown, and all if that of an ancestor is', () => {
  expect(scan({ 1: 9, 2: null, 50: 100 }, [50])).toEqual([2, 50]);
  expect(scan({ 1: 9, 50: 100 }, [50, 20])).toEqual([1, 50]);
});
