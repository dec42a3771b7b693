import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { countBelow, sortedPlaces } from '../../../src/chaos/history/sort-numbers.ts';

it.each([10, 4095, 4096, 20_000])('%i numbers are sorted, and equal ones keep their order', (count) => {
  const random = seededRandom(count);
  const kinds = [
    () => random.below(100),
    () => random.below(2 ** 31) * 2 ** 20,
    () => random.below(1000) / 7,
    () => Number.POSITIVE_INFINITY,
  ];
  const numbers = Float64Array.from({ length: count }, () => (kinds[random.below(kinds.length)] ?? Math.abs)(0));
  const places = Array.from(numbers.keys());
  const value = (place: number) => numbers[place] ?? 0;
  const expected = places.sort((a, b) => (value(a) === value(b) ? a - b : value(a) < value(b) ? -1 : 1));
  expect([...sortedPlaces(numbers)]).toEqual(expected);
});

it('counts the numbers below a limit', () => {
  const numbers = Float64Array.of(1, 3, 3, 7);
  expect([0, 1, 2, 3, 4, 7, 8].map((limit) => countBelow(numbers, limit))).toEqual([0, 0, 1, 1, 3, 3, 4]);
});
