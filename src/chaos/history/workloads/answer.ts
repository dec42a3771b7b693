/** Reads what an operation has returned, whether that comes from a client program, an HTTP answer or a file. */
import { err, ok, type Result } from '../../../base/result.ts';
import { shown } from '../fields.ts';
import type { Answer, OperationType, Workload } from './history.ts';

/** Returns the answer in the form that the checkers take. The error says what was expected. */
export function answerOf(workload: Workload, type: OperationType, given: unknown): Result<Answer, string> {
  const expected = (what: string) => err(`expected ${what}${given === undefined ? '' : `, not ${shown(given)}`}`);
  const text = isScalar(given) ? String(given) : '';
  if (type === 'cas') return typeof given === 'boolean' ? ok(given) : expected('true or false');
  if (type === 'acquire') {
    if (given === null || typeof given === 'boolean') return ok(given ?? false);
    return /^\d{1,40}$/.test(text)
      ? ok(text)
      : expected('a whole number as the token (in quotes from 2^53 on), true or false');
  }
  if (type !== 'read' && type !== 'dequeue') return ok(null);
  if (workload === 'counter')
    return given === null || /^-?\d{1,15}$/.test(text) ? ok(Number(text)) : expected('a whole number');
  if (workload === 'set') {
    const list = given === null ? [] : given;
    return Array.isArray(list) && list.every(isScalar) ? ok(list.map(String)) : expected('a list of values');
  }
  if (given === null) return ok(null);
  return isScalar(given) ? ok(text) : expected('a value, or null for none');
}

/** Values are compared as text, so a store may return 7 for "7". */
export function isScalar(value: unknown): value is string | number {
  return typeof value === 'string' || Number.isSafeInteger(value);
}

/** Returns a text that is equal for equal answers. The order of a set's elements does not count. */
export function fingerprint(answer: Answer): string {
  return JSON.stringify(Array.isArray(answer) ? answer.toSorted() : answer);
}
