import { expect, it } from 'vitest';
import { type CheckCounts, checkedLines } from '../../../src/chaos/search/totals.ts';

it('the closing line names no check that has observed nothing', () => {
  const check = (name: string, seen: number): CheckCounts => ({
    name,
    coverage: [{ what: 'failovers', phase: 'run', seen }],
  });
  const checks = [check('recovery', 3), check('failover', 0)];
  expect(checkedLines({ checks, probes: [] })).toEqual(['Checked: recovery.']);
});
