import { expect, it } from 'vitest';
import { withAnswers } from '../../../../src/chaos/runner/steps/done.ts';

it('a step names the expectation that has failed, and none if its own action has failed', () => {
  const report = { kind: 'http', subject: '/health', outcome: 'failed', code: 'wrong-answer', detail: '200' } as const;
  expect(withAnswers({ outcome: 'passed', detail: 'killed' }, [report]).unmetExpectation).toBe('http /health');
  expect(withAnswers({ outcome: 'failed', detail: 'refused' }, []).unmetExpectation).toBeUndefined();
});
