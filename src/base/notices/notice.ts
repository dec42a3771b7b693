/**
 * What a program tells its user. A qualifier keeps its level until it is shown, because some callers treat qualifiers
 * differently.
 */

import { atPlace, type Qualifier } from './qualifier.ts';

/** A plain text is an error or a piece of information. */
export type Notice = string | Qualifier;

export function isQualifier(notice: Notice): notice is Qualifier {
  return typeof notice !== 'string';
}

/** Returns the line that people see, such as `Procfile:3:7: warning: text`. */
export function noticeText(notice: Notice): string {
  return isQualifier(notice) ? atPlace(notice.place, `${notice.level}: ${notice.text}`) : notice;
}
