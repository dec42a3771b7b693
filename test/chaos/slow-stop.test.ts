import { expect, it } from 'vitest';
import { isSlowToStop } from '../../src/chaos/slow-stop.ts';
import { ManualClock } from '../support/manual-clock.ts';

it.each([
  ['is never interrupted', null, 60_000, false],
  ['stops soon after the interruption', 5_000, 5_500, false],
  ['takes 9 s to stop', 5_000, 14_000, true],
])('a run that %s', async (_, interruptedMs, endMs, isSlow) => {
  const clock = new ManualClock();
  const interrupted = new AbortController();
  if (interruptedMs !== null) clock.after(interruptedMs, () => interrupted.abort());
  const running = new Promise<void>((resolve) => clock.after(endMs, resolve));
  expect(await clock.run(isSlowToStop(running, interrupted.signal, clock))).toBe(isSlow);
});
