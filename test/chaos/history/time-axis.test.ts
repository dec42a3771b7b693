import { expect, it } from 'vitest';
import { timeAxis } from '../../../src/chaos/history/time-axis.ts';
import type { WitnessEntry } from '../../../src/chaos/history/verdict.ts';

const entry = (line: number, callMs: number, returnMs: number | null): WitnessEntry => ({
  ...{ line, callMs, returnMs, who: `c${line}`, request: `ask ${line}`, answer: `told ${line}` },
});

it('shows which operations overlapped', () => {
  const witness = [entry(1, 1, 5), entry(20, 2, 3), entry(3, 4, null), entry(4, 6, 6), entry(5, 1007.25, 1008)];
  expect(timeAxis(witness)).toEqual([
    '      ms',
    '   1.000  ┬    c1   ask 1  (line 1)',
    '   2.000  │ ┬  c20  ask 20  (line 20)',
    '   3.000  │ ┴  c20  → told 20',
    '   4.000  │ ┬  c3   ask 3, told 3  (line 3)',
    '   5.000  ┴ │  c1   → told 1',
    '   6.000  • │  c4   ask 4: told 4  (line 4)',
    '1007.250  ┬ │  c5   ask 5  (line 5)',
    '1008.000  ┴ │  c5   → told 5',
  ]);
});
