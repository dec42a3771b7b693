/** Merges the variables of several `.env` files with the environment. Pure. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import type { Assignment, EnvFile } from './model.ts';
import type { EnvRules } from './rules.ts';
import { protect, type Templates } from './template.ts';

/** The `shadowedBy` of a variable that the inherited environment overrides. */
export const theEnvironment = 'the environment';

/** A variable that a file sets, and whether that value is used. */
export interface Variable extends Assignment {
  readonly file: string;
  /** What sets the value that is used instead, or null if this value is used. */
  readonly shadowedBy: string | null;
}

/**
 * Returns all assignments in the order of their files. The last assignment wins. By the default rules and Compose's,
 * the environment wins over all of them.
 */
export function mergeEnvFiles(
  files: readonly EnvFile[],
  environment: EnvironmentVariables,
  rules: EnvRules,
): readonly Variable[] {
  const all = files.flatMap(({ file, assignments }) => assignments.map((variable) => ({ file, ...variable })));
  const winners = new Map(all.map((variable) => [variable.key, variable]));
  return all.map((variable) => {
    const winner = winners.get(variable.key);
    const isInherited = Object.hasOwn(environment, variable.key) && environment[variable.key] !== undefined;
    const byEnvironment = isInherited && (rules === 'goreman' || rules === 'compose');
    const byFile = winner === variable || winner === undefined ? null : `${winner.file}:${winner.line}`;
    return { ...variable, shadowedBy: byEnvironment ? theEnvironment : byFile };
  });
}

/** Returns the variables that are used, to be added to an environment. */
export function effective(variables: readonly Variable[]): Record<string, string> {
  return Object.fromEntries(
    variables.filter((variable) => variable.shadowedBy === null).map((variable) => [variable.key, variable.value]),
  );
}

/** Returns the same variables as templates. */
export function effectiveTemplates(variables: readonly Variable[]): Templates {
  return effective(variables.map((variable) => ({ ...variable, value: variable.template ?? protect(variable.value) })));
}
