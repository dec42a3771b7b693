/** The clock of a process on a slow machine, where code takes time. Otherwise only disks, links and timers take time in a simulation. */
import type { Clock, Random } from '../../../src/base/ports.ts';
import type { Environment } from '../../../src/server/member/ports.ts';

/** One in this many readings is late, and by how much: longer than a turn of the event loop should take. */
const lateOneIn = 4;
const lateMs = 12;
/** How far the clock may be ahead of the simulated time, which does not pass while code runs. */
export const aheadMaxMs = 60;

/** Returns a clock on which time also passes between two readings. */
export function busyClock(clock: Clock, random: Random): Clock {
  let shownMs = 0;
  return {
    now: () => clock.now(),
    monotonicMs: () => {
      const nowMs = clock.monotonicMs();
      const isLate = random.below(lateOneIn) === 0 && shownMs + lateMs <= nowMs + aheadMaxMs;
      shownMs = Math.max(nowMs, isLate ? shownMs + lateMs : shownMs);
      return shownMs;
    },
    after: (delayMs, callback) => clock.after(delayMs, callback),
    every: (intervalMs, callback) => clock.every(intervalMs, callback),
  };
}

/** Returns a function like setImmediate, which runs callbacks in the next turn. Some turns begin late. */
export function lateTurns(
  { soon, schedule }: Pick<Environment, 'soon' | 'schedule'>,
  clock: Clock,
  random: Random,
): (callback: () => void) => void {
  const waiting: (() => void)[] = [];
  const turn = (): void => {
    for (const callback of waiting.splice(0)) soon(callback);
  };
  return (callback) => {
    waiting.push(callback);
    if (waiting.length > 1) return;
    if (random.below(lateOneIn) === 0) clock.after(lateMs, turn);
    else schedule(turn);
  };
}
