/** What the parsers of env files take and return, whichever rules the parsers follow. Pure. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { findUndecoded } from '../../base/decode-text.ts';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import type { Problem } from '../../base/files/problem.ts';
import { mentionedIn, type Templates, textOf } from './template.ts';

export interface Assignment {
  readonly key: string;
  readonly value: string;
  /** Present if the value mentions variables that are filled in later. */
  readonly template?: string;
  /** The variables whose values are part of this value, also indirectly. Absent if there are none. */
  readonly builtFrom?: readonly string[];
  /**
   * Present if the value keeps such a text, although no single quotes and no backslash ask for a literal text. A value
   * that refers to such a value has the text too.
   */
  readonly literal?: '${…}' | '$(…)' | '$name';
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
  /** The files that have been read before this file. */
  readonly earlier: readonly EnvFile[];
  /** For the `envFile` of a process: the variables that the file overrides. Only Compose's rules refer to these variables. */
  readonly overridden: Templates;
  readonly isDeferred: IsDeferred;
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

/** Returns why an environment cannot hold the value of `key`, or would not hold what was meant. Null if an environment can hold the value. */
export function defectOf(key: string, value: string): Defect | null {
  const undecoded = findUndecoded(value);
  if (undecoded !== null) return { code: 'encoding', message: `${key}: ${undecoded.message}`, hint: undecoded.hint };
  return value.includes('\0')
    ? { code: 'nul', message: `${key}: a variable cannot contain a NUL byte`, hint: 'remove it' }
    : null;
}
