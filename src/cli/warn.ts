/**
 * Prints the notices of a command that is no test, and so has no list of qualifiers. test/tidy.test.ts keeps the tests
 * from importing this file, because `failOnWarnings` would not see what the tests print here.
 */
import { isQualifier, type Notice, noticeText } from '../base/notice.ts';
import { rowOf } from '../base/qualifier.ts';
import { runVariable } from '../run/variables.ts';
import { complain } from './complain.ts';

/** If a test has started this command, a warning is printed as a hint, because the test's list lacks the warning. See `warnTest`. */
export function warn(notice: Notice): void {
  if (!isQualifier(notice)) complain(notice);
  else if (process.env[runVariable]) complain({ ...notice, level: 'hint' });
  else complain(noticeText(rowOf(notice.code).isWarningOutsideTests ? { ...notice, level: 'warning' } : notice));
}
