/** What the parsers of env files take and return, whichever rules the parsers follow. Pure. */

import type { Problem } from '../../base/files/problem.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { findUndecoded } from '../../base/text/decode-text.ts';
import { extended, isOurs, mentionedIn, protect, type Templates, textOf } from './template.ts';

export interface Assignment {
  readonly key: string;
  readonly value: string;
  /** Present if the value mentions variables that are filled in later. */
  readonly template?: string;
  /** The variables whose values are part of this value, also indirectly. Absent if there are none. */
  readonly builtFrom?: readonly string[];
  /** Present if the value, or a value that it is built from, is not what was meant. An overridden value does no harm. */
  readonly errorIfUsed?: Problem;
  readonly line: number;
}

export interface EnvFile {
  readonly file: string;
  /** In file order. If a key is set twice, the last assignment counts. */
  readonly assignments: readonly Assignment[];
  readonly problems: readonly Problem[];
}

/** Whether the variable `name` is filled in later, if the value of `key` mentions the variable and the file has not set the variable. */
export type IsDeferred = (name: string, key: string) => boolean;

/** The variables outside a file. The rules decide which of these variables the file's values can refer to. */
export interface Surroundings {
  /** What the variables of the file are added to. */
  readonly environment: EnvironmentVariables;
  /** The files that have been read before this file. The last of them wins. */
  readonly earlier: readonly EnvFile[];
  /** For the `envFile` of a process: the variables that the file overrides. The default rules and Compose's refer to these variables. */
  readonly overridden: Templates;
  readonly isDeferred: IsDeferred;
  /** By the default rules: returns the assignment of another file that decides `name`, for a reference in the value of `key`. */
  readonly overrideOf?: (name: string, key: string) => Assignment | undefined;
  /** Present for an export: the variables that a start would have, and the export lacks. */
  readonly withheld?: EnvironmentVariables | undefined;
}

/** What is wrong, without its place. No part of a defect shows a value. */
export interface Defect {
  readonly code: string;
  readonly message: string;
  readonly hint: string;
}

export function assignment(key: string, template: string, line: number, isDeferred: IsDeferred): Assignment {
  const isOpen = mentionedIn(template).some((name) => isDeferred(name, key));
  return { key, value: textOf(template), ...(isOpen && { template }), line };
}

/**
 * Returns what a reference to `assigned` gives in the value of `key`. After HOST=${HOST:-localhost} in an `envFile`, only HOST
 * itself is extended later, but not URL=$HOST.
 */
export function referredTemplate(assigned: Assignment, key: string, overridden: Templates): string | undefined {
  const { key: name, template = protect(assigned.value) } = assigned;
  const before = Object.hasOwn(overridden, name) ? overridden[name] : undefined;
  return name === key || isOurs(name) ? template : extended({ [name]: template }, () => before)[name];
}

/** Returns why an environment cannot hold the value of `key`, or would not hold what was meant. Null if an environment can hold the value. */
export function defectOf(key: string, value: string): Defect | null {
  const undecoded = findUndecoded(value);
  if (undecoded !== null) return { code: 'encoding', message: `${key}: ${undecoded.message}`, hint: undecoded.hint };
  return value.includes('\0')
    ? { code: 'nul', message: `${key}: a variable cannot contain a NUL byte`, hint: 'remove it' }
    : null;
}
