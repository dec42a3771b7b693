/** Finds the values that an inherited variable has changed, although an env file defines that variable. Pure. */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { firstOf } from '../../base/text/english.ts';
import { loginVariable } from './default-values.ts';
import { theEnvironment, type Variable } from './merge.ts';
import type { Assignment } from './model.ts';
import type { EnvRules } from './rules.ts';
import { isOurs } from './template.ts';

/** What a value is built from. */
export type Reference = Pick<Assignment, 'key' | 'builtFrom'>;

export interface InheritedReference {
  /** The assignment that the environment overrides. */
  readonly overridden: Variable;
  /** The variables that are built from it. */
  readonly keys: readonly string[];
}

const keysShownMax = 10;

/**
 * With `NAME=shop` and `URL=db/$NAME` in a file, and NAME=laptop in the environment, returns NAME with URL. An inherited value that
 * equals the file's, as under direnv or with `NAME=${NAME:-shop}`, changes nothing. `others` are the values outside of these files.
 */
export function inheritedReferences(
  variables: readonly Variable[],
  environment: EnvironmentVariables,
  rules: EnvRules,
  others: readonly Reference[] = [],
): readonly InheritedReference[] {
  const used = variables.filter(({ shadowedBy }) => shadowedBy === null);
  const shadowed = variables.filter(({ key, shadowedBy }) => shadowedBy === theEnvironment && !isOurs(key));
  return [...Map.groupBy(shadowed, ({ key }) => key)].flatMap(([name, assignments]) => {
    const overridden = assignments.at(-1);
    if (overridden === undefined || assignments.some(({ value }) => value === environment[name])) return [];
    if (rules === 'goreman' && loginVariable.test(name)) return [];
    const keys = [...used, ...others].flatMap(({ key, builtFrom }) =>
      key !== name && builtFrom?.includes(name) ? key : [],
    );
    return keys.length === 0 ? [] : [{ overridden, keys: [...new Set(keys)] }];
  });
}

/** Says what has happened, and what to do. No part shows a value. */
export function describeInherited({ overridden: { key }, keys }: InheritedReference): {
  subject: string;
  hint: string;
} {
  return {
    subject: firstOf(keys, keysShownMax),
    hint: `unset ${key}, or rename it in the file`,
  };
}
