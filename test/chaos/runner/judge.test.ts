import { expect, it } from 'vitest';
import type { Requirement } from '../../../src/chaos/history/coverage.ts';
import { checkText } from '../../../src/chaos/result/result.ts';
import { judge } from '../../../src/chaos/runner/judge.ts';

const reads: Requirement = { what: 'reads', phase: 'before', required: 2, seen: 2, advice: 'raise load.rate' };

function judgeWith(...changes: readonly Partial<Requirement>[]) {
  const coverage = [reads, ...changes.map((change) => ({ ...reads, ...change }))] as const;
  return judge({ kind: 'history', subject: 'lost writes', outcome: 'passed', detail: 'none', coverage });
}

it('passes a check that has met its requirements, and sums its counts', () => {
  const result = judgeWith({ node: 'db.2' }, { phase: 'after' }, { what: 'keys', phase: 'run', required: 0, seen: 0 });
  expect(result).toMatchObject({ name: 'lost writes', outcome: 'passed', code: null });
  expect(checkText(result)).toBe('none [reads: 4 before, 2 after; keys: 0]');
});

it.each<[Partial<Requirement>, string]>([
  [{ node: 'db.2', seen: 1 }, 'only 1 of the required 2 reads on db.2 before the first fault'],
  [{ phase: 'during', fault: 'kill db.1', seen: 0 }, 'no reads during kill db.1'],
  [{ phase: 'after', seen: 0 }, 'no reads after the last heal'],
])('is inconclusive with %j, whatever else was observed', (change, shortfall) => {
  expect(judgeWith({ seen: 1_000 }, change)).toMatchObject({
    outcome: 'inconclusive',
    code: 'too-little-evidence',
    detail: `too little evidence: ${shortfall}: raise load.rate`,
  });
});
