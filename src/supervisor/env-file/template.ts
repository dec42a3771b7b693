/**
 * Templates: values in `env` and env files that refer to run-time variables, such as `$PORT`. In a template, `\$` is a
 * literal dollar sign. Pure.
 */

import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { expand, referencedVariables } from '../../base/expand.ts';

/** Templates, keyed by the names of their variables. */
export type Templates = Readonly<Record<string, string>>;

const syntax = { escape: 'backslash' } as const;

/** Whether this is a name that clusterctl gives a value: PORT, a named port, or `CLUSTERCTL_…`. */
export function isOurs(name: string): boolean {
  return /^(?:PORT$|PORT_|CLUSTERCTL_)/.test(name);
}

/** Returns the template that stands for exactly this text. */
export function protect(text: string): string {
  return text.replaceAll('$', () => '\\$');
}

/** Returns the template of a value in which a backslash is special only before a variable that `isFilled`. */
export function templateOf(value: string, isFilled: (name: string) => boolean): string {
  return value.replace(/\\\$\{?(\w*)/g, (whole, name) => (isFilled(name) ? whole : `\\${whole}`));
}

/** Returns the text of a template. Unresolved references stay verbatim. */
export function textOf(template: string): string {
  return template.replaceAll('\\$', () => '$');
}

/** Returns the names of the variables that a template mentions. */
export function mentionedIn(template: string): readonly string[] {
  return referencedVariables(template, syntax);
}

/** Replaces each mention for which `find` returns a template. `owner` is the variable in whose value the mention is. */
function substitute(templates: Templates, find: (name: string, owner: string) => string | undefined): Templates {
  const replaced = (owner: string, template: string) => expand(template, (name) => find(name, owner), syntax);
  return Object.fromEntries(Object.entries(templates).map(([owner, template]) => [owner, replaced(owner, template)]));
}

/** Merges two sets of variables. A variable that refers to itself extends the inherited value, if there is one. */
export function mergeTemplates(inherited: Templates, specific: Templates): Templates {
  const before = (name: string) => (Object.hasOwn(inherited, name) ? inherited[name] : `\${${name}}`);
  return { ...inherited, ...extended(specific, before) };
}

/** Replaces each variable's references to itself with the template that `before` returns, or with an empty string. */
export function extended(env: Templates, before: (name: string) => string | undefined): Templates {
  return substitute(env, (name, owner) => (name === owner ? (before(name) ?? '') : undefined));
}

/** Returns the templates with those of our variables filled in that have `values`. */
export function withValues(templates: Templates, values: EnvironmentVariables): Templates {
  return substitute(templates, (name) =>
    isOurs(name) && values[name] !== undefined ? protect(values[name]) : undefined,
  );
}

/** Does the same, and returns the texts. */
export function filledIn(templates: Templates, values: EnvironmentVariables): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(withValues(templates, values)).map(([name, template]) => [name, textOf(template)]),
  );
}
