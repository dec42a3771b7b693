import { expect, it } from 'vitest';
import { isReported } from '../../../src/chaos/runner/check.ts';

it.each([
  ['interruption', undefined, 'not-recovered', false],
  ['interruption', 'all', 'crashed', true],
  ['interruption', 'all', 'ended-early', false],
  ['interruption', 'safety', 'write-gap', true],
  ['violation', 'safety', 'write-gap', false],
  ['violation', 'safety', 'not-linearizable', true],
  ['violation', 'failures', 'no-progress', true],
  ['violation', 'all', 'ended-early', true],
] as const)('after an early %s, a check for %s reports %s: %s', (cause, afterViolation, code, expected) => {
  const report = {
    kind: 'run',
    outcome: code === 'ended-early' ? 'inconclusive' : 'failed',
    code,
    detail: '',
  } as const;
  expect(isReported(report, afterViolation ? { afterViolation } : {}, { cause, atMs: 0 })).toBe(expected);
});
