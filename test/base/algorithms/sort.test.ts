import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { sortInSteps } from '../../../src/base/algorithms/sort.ts';
import { finish } from '../../../src/base/async/work.ts';

it('sorts like Array.prototype.sort, which keeps the order of equal items', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(20), { maxLength: 300, size: 'max' }), (keys) => {
      const compare = (a: number, b: number) => (keys[a] ?? 0) - (keys[b] ?? 0);
      expect([...finish(sortInSteps(keys.length, compare))]).toEqual([...keys.keys()].sort(compare));
    }),
  );
});

const count = 50_000;

it.each<readonly [string, (place: number) => number]>([
  ['', (place) => (place * 7919) % count],
  [' in which one item has a long way', (place) => (place === count - 1 ? -1 : place)],
])('a long sort%s pauses often', (_which, keyOf) => {
  let comparisons = 0;
  const most = { comparisons: 0 };
  const steps = sortInSteps(count, (a, b) => {
    comparisons++;
    return keyOf(a) - keyOf(b);
  });
  while (!steps.next().done) {
    most.comparisons = Math.max(most.comparisons, comparisons);
    comparisons = 0;
  }
  expect(Math.max(most.comparisons, comparisons)).toBeLessThan(6_000);
});
