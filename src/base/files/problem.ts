/** A mistake in a user's file, and where it is. Problems are collected, never thrown, and printed in the same form for all files. */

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
}

/** Formats a problem as one line of text: `Procfile:3:7: message (hint)`. A warning has `warning: ` before its message. */
export function formatProblem(problem: Problem): string {
  const position = [problem.line, problem.column].filter((part) => part > 0).map((part) => `:${part}`);
  const severity = problem.severity === 'warning' ? 'warning: ' : '';
  const hint = problem.hint === undefined ? '' : ` (${problem.hint})`;
  return `${problem.file}${position.join('')}: ${severity}${problem.message}${hint}`;
}
