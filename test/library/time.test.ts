import { expect, it } from 'vitest';
import { openCluster } from '../../src/library/open-cluster.ts';
import { milliseconds } from '../../src/library/time.ts';

/** Stands for a `Temporal.Duration`, which older Nodes lack. */
const duration = { total: (unit: string) => (unit === 'milliseconds' ? 1_500 : Number.NaN) };

it('a Temporal.Duration is a time', () => {
  expect(milliseconds(duration, 'within')).toBe(1_500);
});

it('a Temporal.Duration of months is refused with the name of its option', () => {
  const months = {
    total() {
      throw new RangeError('a starting point is required for months');
    },
  };
  expect(() => milliseconds(months, 'within')).toThrow(/^within: expected milliseconds/);
});

it('a Temporal.Duration is refused inside flags', async () => {
  const options: object = { flags: { 'election-timeout': duration } };
  await expect(openCluster(options, () => {})).rejects.toThrow('flags.election-timeout: a Temporal.Duration');
});
