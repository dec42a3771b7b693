/** Results of attempts, for the tests of probes. */
import type { AttemptFailure, AttemptResult } from '../../../src/supervisor/ready/check.ts';

export const good: AttemptResult = { type: 'passed', body: '' };
export const refused: AttemptFailure = { type: 'unavailable', code: 'no-response', message: 'refused' };
export const timedOut: AttemptFailure = { type: 'unavailable', code: 'timeout', message: 'no answer' };
export const wrong: AttemptFailure = { type: 'wrong', code: 'content', message: 'bob', status: 200, body: 'bob' };
