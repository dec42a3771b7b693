/** Merges the variables of several `.env` files with the environment. Pure. */
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import type { Assignment, EnvFile } from './parse.ts';
import type { EnvRules } from './rules.ts';
import { protect, type Templates } from './template.ts';

/** A variable that a file sets, and whether that value is used. */
export interface Variable extends Assignment {
  readonly file: string;
  /** What sets the value that is used instead, or null if this one is used. */
  readonly shadowedBy: string | null;
}

/**
 * Returns all assignments in the order of their files. By goreman's rules the environment wins over files, and an earlier file over a later
 * one. By foreman's and overmind's rules a later file wins over an earlier one, and files over the environment. Within a file the last
 * assignment always wins.
 */
export function mergeEnvFiles(
  files: readonly EnvFile[],
  environment: EnvironmentVariables,
  rules: EnvRules,
): readonly Variable[] {
  const all = files.flatMap(({ file, assignments }) => assignments.map((one) => ({ file, ...one })));
  const winners = new Map<string, (typeof all)[number]>();
  for (const one of all) {
    const before = winners.get(one.key);
    if (before === undefined || before.file === one.file || rules !== 'goreman') winners.set(one.key, one);
  }
  return all.map((one) => {
    const winner = winners.get(one.key);
    const byEnvironment = rules === 'goreman' && environment[one.key] !== undefined;
    const byFile = winner === one || winner === undefined ? null : `${winner.file}:${winner.line}`;
    return { ...one, shadowedBy: byEnvironment ? 'the environment' : byFile };
  });
}

/** Returns the variables that are used, to be added to an environment. */
export function effective(variables: readonly Variable[]): Record<string, string> {
  return Object.fromEntries(variables.filter((one) => one.shadowedBy === null).map((one) => [one.key, one.value]));
}

/** Returns the same variables as templates. */
export function effectiveTemplates(variables: readonly Variable[]): Templates {
  return effective(variables.map((one) => ({ ...one, value: one.template ?? protect(one.value) })));
}
