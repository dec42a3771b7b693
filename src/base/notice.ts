/** What a program tells its user. A warning keeps its level until it is shown, because some callers treat it differently. */

export interface Warning {
  readonly level: 'warning';
  readonly text: string;
  /** Where the cause is, such as `Procfile:3:7`. Null if it is in no file. */
  readonly place: string | null;
}

/** A plain text is an error or a piece of information. */
export type Notice = string | Warning;

export function warning(text: string, place: string | null = null): Warning {
  return { level: 'warning', text, place };
}

export function isWarning(notice: Notice): notice is Warning {
  return typeof notice !== 'string';
}

/** Returns the line that people see, such as `Procfile:3:7: warning: text`. */
export function noticeText(notice: Notice): string {
  return isWarning(notice) ? atPlace(notice.place, `${notice.level}: ${notice.text}`) : notice;
}

export function atPlace(place: string | null, text: string): string {
  return place === null ? text : `${place}: ${text}`;
}
