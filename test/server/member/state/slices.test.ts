import { expect, it } from 'vitest';
import type { Work } from '../../../../src/base/async/work.ts';
import { Slices } from '../../../../src/server/member/state/slices.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

/** Makes slices whose turns the test starts. Each step of `work` takes a millisecond. */
function bench() {
  let nowMs = 0;
  const turns: (() => void)[] = [];
  const clock = Object.assign(new ManualClock(), { monotonicMs: () => nowMs });
  const log: string[] = [];
  function* work(name: string, steps: number): Work<string> {
    try {
      for (let step = 0; step < steps; step++) {
        nowMs++;
        log.push(name);
        yield;
      }
      return name;
    } finally {
      log.push(`${name} ends`);
    }
  }
  const slices = new Slices({ clock, schedule: (callback) => turns.push(callback) });
  const turn = (): string => {
    log.length = 0;
    for (const callback of turns.splice(0)) callback();
    return log.join(' ');
  };
  return { slices, work, turn, log };
}

it('short work is done at once, and long work goes on in later turns, a slice of all in each', () => {
  const { slices, work, turn, log } = bench();
  const done: string[] = [];
  const tell = (name: string) => done.push(name);
  slices.run(work('a', 1), tell);
  expect(done).toEqual(['a']);
  slices.run(work('b', 9), tell);
  slices.run(work('c', 2), tell);
  expect(log.join(' ')).toBe('a a ends b b b');
  expect([turn(), turn(), turn()]).toEqual(['b b b b', 'c c c ends', 'b b b ends']);
  expect(done).toEqual(['a', 'c', 'b']);
  expect(turn()).toBe('');
});

it('urgent work goes before all other, and what is given up lets go of what it holds', () => {
  const { slices, work, turn } = bench();
  const done: string[] = [];
  const giveUp = slices.run(work('read', 99), (name) => done.push(name));
  slices.run(work('apply', 6), (name) => done.push(name), 'urgent');
  expect([turn(), turn()]).toEqual(['apply apply apply apply', 'apply apply apply ends']);
  expect(turn()).toBe('read read read read');
  giveUp();
  expect([turn(), turn()]).toEqual(['', '']);
  expect(done).toEqual(['apply']);
});

it('isolated work takes turns with urgent work, while normal work waits', () => {
  const { slices, work, turn } = bench();
  slices.run(work('u', 99), () => {}, 'urgent');
  slices.run(work('n', 1), () => {});
  slices.run(work('a', 1), () => {}, 'isolated');
  slices.run(work('b', 4), () => {}, 'isolated');
  const urgent = 'u u u u';
  expect(Array.from({ length: 6 }, turn)).toEqual([urgent, 'a a ends b b b', urgent, 'b b ends', urgent, urgent]);
});
