/** What a program tells its user. A qualifier keeps its level until it is shown, because some callers treat it differently. */

import { atPlace, type Qualifier } from './qualifier.ts';

/** A plain text is an error or a piece of information. */
export type Notice = string | Qualifier;

export interface Warning extends Qualifier {
  readonly level: 'warning';
}

/** Returns a warning about the files, the settings or the machine of a run. `qualifier()` takes any other code. */
export function warning(text: string, place: string | null = null): Warning {
  return { level: 'warning', code: 'stack', text, place };
}

/** True for a qualifier of any level: none of them keeps a run from starting. */
export function isWarning(notice: Notice): notice is Qualifier {
  return typeof notice !== 'string';
}

/** Returns the line that people see, such as `Procfile:3:7: warning: text`. */
export function noticeText(notice: Notice): string {
  return isWarning(notice) ? atPlace(notice.place, `${notice.level}: ${notice.text}`) : notice;
}
