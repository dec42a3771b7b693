import { expect, it } from 'vitest';
import type { Qualifier } from '../../../../src/base/notices/qualifier.ts';
import { Overlaps } from '../../../../src/chaos/runner/steps/overlaps.ts';

/** Returns the warning for a kill after a pause that was injected at 10 ms for a second, and ended at `endMs`. */
function warning(startMs: number, injectedMs: number, endMs = 1_010): Qualifier | null {
  const overlaps = new Overlaps();
  overlaps.ended({ text: 'fault pause a --for 1s', startMs: 0, injectedMs: 10, forMs: 1_000 }, endMs);
  return overlaps.warningFor({ text: 'fault kill b', startMs, injectedMs, forMs: undefined });
}

it('says that a late fault has missed the fault during which its step began', () => {
  expect(warning(20, 1_520)).toMatchObject({
    code: 'missed-overlap',
    text:
      '`fault kill b` began 1.5 s late, when `fault pause a --for 1s` was already over, ' +
      'so they did not overlap: raise `for` of the earlier fault',
  });
});

it.each([
  ['is late, but still overlaps', 20, 900, 1_010],
  ['was written to follow', 1_000, 1_500, 1_010],
  ['was written to follow a fault whose heal is slow', 1_020, 3_100, 3_000],
])('says nothing about a fault that %s', (_, startMs, injectedMs, endMs) => {
  expect(warning(startMs, injectedMs, endMs)).toBeNull();
});

it.each([
  [500, true],
  [90, false],
])('for a late fault of %i ms, a fault that began 100 ms after its step counts: %s', (forMs, isMissed) => {
  const overlaps = new Overlaps();
  overlaps.ended({ text: 'fault pause a', startMs: 100, injectedMs: 105, forMs: 100 }, 205);
  expect(overlaps.warningFor({ text: 'fault kill b', startMs: 0, injectedMs: 900, forMs }) !== null).toBe(isMissed);
});
