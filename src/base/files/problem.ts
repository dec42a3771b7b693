/** An error in a user's file, with its position. Problems are collected, never thrown, and share one format. */
import { type Notice, noticeText } from '../notice.ts';
import { atPlace, isQualifierCode, qualifier } from '../qualifier.ts';

export interface Problem {
  readonly file: string;
  /** Counted from 1; 0 if the problem is with the file as a whole. */
  readonly line: number;
  /** In characters (code points), counted from 1; 0 if the problem is with the line as a whole. */
  readonly column: number;
  /** An error stops the command before it starts anything. A warning is only printed. */
  readonly severity: 'error' | 'warning';
  readonly code: string;
  readonly message: string;
  readonly hint?: string;
  /** The key, if the problem is that the file's schema does not have it. */
  readonly unknownKey?: string;
}

/** Formats a problem as `Procfile:3:7: message (hint)`. The message of a warning begins with `warning: `. */
export function formatProblem(problem: Problem): string {
  return noticeText(noticeOf(problem));
}

export function noticeOf({ file, line, column, severity, code, message, hint }: Problem): Notice {
  const place = [file, ...[line, column].filter((part) => part > 0)].join(':');
  const text = hint === undefined ? message : `${message} (${hint})`;
  return severity === 'warning' ? qualifier(isQualifierCode(code) ? code : 'stack', text, place) : atPlace(place, text);
}
