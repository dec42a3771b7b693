/** An error in a user's file, with its position. Problems are collected, never thrown, and share one format. */
import { type Notice, noticeText } from '../notices/notice.ts';
import { atPlace, type QualifierCode, qualifier } from '../notices/qualifier.ts';

export type Problem = Description & Severity;

/** An error stops the command before it starts anything. A warning becomes a qualifier with the code `qualifierCode`. */
export type Severity =
  { readonly severity: 'error' } | { readonly severity: 'warning'; readonly qualifierCode: QualifierCode };

interface Description {
  readonly file: string;
  /** Counted from 1; 0 if the problem is with the file as a whole. */
  readonly line: number;
  /** In characters (code points), counted from 1; 0 if the problem is with the line as a whole. */
  readonly column: number;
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

export function noticeOf(problem: Problem): Notice {
  const { file, line, column, message, hint } = problem;
  const place = [file, ...[line, column].filter((part) => part > 0)].join(':');
  const text = hint === undefined ? message : `${message} (${hint})`;
  return problem.severity === 'warning' ? qualifier(problem.qualifierCode, text, place) : atPlace(place, text);
}

/** For a parser whose warnings all have one code. */
export function severityOf(severity: Problem['severity'], qualifierCode: QualifierCode): Severity {
  return severity === 'error' ? { severity } : { severity, qualifierCode };
}
