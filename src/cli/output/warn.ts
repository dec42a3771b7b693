/**
 * Prints the notices of a command that is no test, and so has no list of qualifiers. test/tidy.test.ts keeps the tests
 * from importing this file, because `failOnWarnings` would not see what the tests print here.
 */
import { isQualifier, type Notice, noticeText } from '../../base/notices/notice.ts';
import { type Qualifier, type QualifierLevel, rowOf } from '../../base/notices/qualifier.ts';
import { runVariable } from '../../run/addresses/variables.ts';
import { complain } from './complain.ts';

type Follower = (line: string, level: QualifierLevel) => void;

/** What has been printed before there was a follower. */
const unfollowed: Parameters<Follower>[] = [];
let follower: Follower = (...printed) => void unfollowed.push(printed);

/** If a test has started this command, a warning is printed as a hint, because the test's list lacks the warning. See `warnTest`. */
export function warn(notice: Notice): void {
  const shown = isQualifier(notice) ? { ...notice, level: shownLevel(notice) } : notice;
  complain(noticeText(shown));
  if (isQualifier(shown)) follower(noticeText(shown), shown.level);
}

/** Passes each warning and hint of this command to `next`, as it is printed. Those so far come first. */
export function followWarnings(next: Follower): void {
  follower = next;
  for (const printed of unfollowed.splice(0)) next(...printed);
}

function shownLevel({ code, level }: Qualifier): QualifierLevel {
  if (process.env[runVariable]) return 'hint';
  return rowOf(code).isWarningOutsideTests ? 'warning' : level;
}
