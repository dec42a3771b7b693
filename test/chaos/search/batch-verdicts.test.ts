import { expect, it } from 'vitest';
import { type BatchRun, batchVerdicts } from '../../../src/chaos/search/batch-verdicts.ts';

const passing: BatchRun = {
  areShort: [false, true, false, false],
  recovered: 4,
  failedAfter: [],
  failedChecks: 0,
  hasUndecidedCheck: false,
  lacksEvidence: false,
  hasMissed: false,
};

it.each<[string, Partial<BatchRun>, string]>([
  ['passes', {}, 'passed passed passed passed'],
  ['crashes in the third trial', { recovered: 2, failedAfter: [2], failedChecks: 1 }, 'passed passed failed unrun'],
  ['fails twice in the third trial', { recovered: 2, failedAfter: [2], failedChecks: 2 }, 'passed passed failed unrun'],
  ['has a stale read in the second trial', { failedAfter: [1], failedChecks: 1 }, 'passed failed unrun unrun'],
  ['also fails a final check', { failedAfter: [1], failedChecks: 2 }, 'retry failed unrun unrun'],
  ['has that read and that crash', { recovered: 2, failedAfter: [1, 2], failedChecks: 2 }, 'retry failed failed unrun'],
  ['fails only a final check', { failedAfter: [4], failedChecks: 1 }, 'retry retry retry failed'],
  ['has a final check without a verdict', { hasUndecidedCheck: true }, 'retry retry retry retry'],
  ['lacks evidence', { hasUndecidedCheck: true, lacksEvidence: true }, 'retry too-short retry retry'],
  ['misses its first fault', { recovered: 0, hasMissed: true }, 'missed unrun unrun unrun'],
  ['misses its third fault', { recovered: 2, hasMissed: true }, 'passed passed retry-miss unrun'],
  ['ends early for another reason', { recovered: 2 }, 'passed passed retry unrun'],
])('a run that %s', (_, run, verdicts) => {
  expect(batchVerdicts({ ...passing, ...run }).join(' ')).toBe(verdicts);
});
