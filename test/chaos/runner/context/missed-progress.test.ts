import { expect, it } from 'vitest';
import type { CheckCode, CheckKind, CheckReport } from '../../../../src/chaos/result/result.ts';
import { excuseMissedProgress } from '../../../../src/chaos/runner/context/missed-progress.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import { judge } from '../../../../src/chaos/runner/judge.ts';
import { inTheEnd } from './excused.ts';

/** Returns the excuses that make this failure inconclusive, each tried alone. */
function excusesOf(report: CheckReport): string {
  const excuses = ['stall', 'absence', 'cut'].filter((excuse) => {
    const timeline = new FaultTimeline(() => (excuse === 'absence' ? ['b'] : []));
    if (excuse === 'cut') timeline.addCut(0, () => 'a doubt');
    const stalls = { explain: () => excuse === 'stall', within: () => 900 };
    return inTheEnd(excuseMissedProgress(report, { stalls, faults: { timeline } }), timeline).outcome !== 'failed';
  });
  return excuses.join(' ');
}

const unavailable = { failure: { type: 'unavailable', code: 'timeout', message: '' } } as const;

it.each<[CheckKind, CheckCode, string, Pick<CheckReport, 'subject' | 'failure'>?]>([
  ['recovery', 'not-recovered', 'stall absence cut'],
  ['load', 'not-recovered', 'stall absence cut'],
  ['action', 'not-recovered', 'stall absence cut'],
  ['leaderless', 'no-leader', 'stall absence cut'],
  ['progress', 'no-progress', 'stall absence cut'],
  ['failover', 'no-failover', 'absence cut'],
  ['election', 'no-leader', 'absence cut'],
  ['probe', 'outage', 'absence cut', unavailable],
  ['probe', 'too-slow', 'absence cut'],
  ['history', 'write-gap', 'stall cut'],
  ['http', 'expectation-unmet', 'stall cut', unavailable],
  ['http', 'expectation-unmet', 'stall'],
  ['majority', 'expectation-unmet', 'stall', { subject: 'accepts' }],
  ['action', 'hangs', 'stall'],
  ['majority', 'expectation-unmet', '', { subject: 'refuses' }],
  ['history', 'write-lost', ''],
  ['probe', 'wrong-answer', ''],
  ['probe', 'forbidden-line', ''],
  ['election', 'two-leaders', ''],
  ['race', 'expectation-unmet', ''],
  ['process', 'crashed', ''],
])('%s with %s has the excuses "%s"', (kind, code, excuses, more = {}) => {
  const report: CheckReport = { kind, outcome: 'failed', code, detail: '', when: { fromMs: 1, toMs: 1_000 }, ...more };
  expect([excusesOf(report), judge(report).concerns]).toEqual([excuses, excuses === '' ? 'safety' : 'progress']);
});
