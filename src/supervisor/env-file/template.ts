/**
 * Templates: values in `env` and env files that refer to run-time variables, such as `$PORT`. In a template, `\$` is a
 * literal dollar sign. Only env files put a `Choice` into a template. Pure.
 */

import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { expand, referencedVariables } from '../../base/shell/expand.ts';

/** Templates, keyed by the names of their variables. */
export type Templates = Readonly<Record<string, string>>;

/** A part of a template that depends on the state of a run-time variable, as `${PORT:-3000}` does. Each branch is a template. */
export interface Choice {
  readonly name: string;
  readonly unset: string;
  readonly empty: string;
  readonly set: string;
}

/** Returns the template of a variable. Null means that the variable has no value, and undefined that this is not known yet. */
type Find = (name: string) => string | null | undefined;

const syntax = { escape: 'backslash' } as const;
/**
 * A choice stands between NUL bytes, which no value can contain, so `${PORT:-3000}` in `env` stays text. The branches are
 * in base64, which hides their dollar signs and their own choices.
 */
const choicePattern = /(\0\w+(?:,[\w-]*){3}\0)/;
/** A literal dollar sign, or a mention. */
const tokenPattern = /(\\\$|\$\w+|\$\{\w+\})/;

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

/** Returns the template that stands for a variable. If that gets no value, the text is the mention as it is written here. */
export function mentionOf(name: string, isBraced = true): string {
  return isBraced ? `\${${name}}` : `$${name}`;
}

/** Returns the template that stands for a choice. */
export function choice({ name, unset, empty, set }: Choice): string {
  return `\0${[name, ...[unset, empty, set].map((branch) => Buffer.from(branch).toString('base64url'))].join()}\0`;
}

/**
 * Joins templates. A mention becomes a choice where its neighbour would change it: after a backslash, and before a word if it has no
 * braces, as `$PORT` before `a`.
 */
export function joinTemplates(templates: readonly string[]): string {
  const parts = templates.filter((part) => part !== '');
  const guarded = (mention: string): string =>
    choice({ name: mention.replace(/\W/g, ''), unset: mention, empty: '', set: mention });
  return parts
    .map((part, at) => (parts[at - 1]?.endsWith('\\') ? part.replace(/^\$(?:\{\w+\}|[A-Za-z_]\w*)/, guarded) : part))
    .map((part, at) => (/^\w/.test(parts[at + 1] ?? '') ? part.replace(/(?<!\\)\$[A-Za-z_]\w*$/, guarded) : part))
    .join('');
}

/** Returns the text of a template. Unresolved references stay verbatim, and the variable of a choice counts as unset. */
export function textOf(template: string): string {
  return partsOf(template)
    .map((part) => (typeof part === 'string' ? part.replaceAll('\\$', () => '$') : textOf(part.unset)))
    .join('');
}

/** Returns the names of the variables that a template mentions. */
export function mentionedIn(template: string): readonly string[] {
  return partsOf(template).flatMap((part) =>
    typeof part === 'string'
      ? referencedVariables(part, syntax)
      : [part.name, ...[...new Set([part.unset, part.empty, part.set])].flatMap(mentionedIn)],
  );
}

/** Returns the mentioned variables whose values the text needs in this environment. A default makes a variable optional. */
export function neededBy(template: string, env: EnvironmentVariables): readonly string[] {
  return partsOf(template).flatMap((part) =>
    typeof part === 'string' ? mentionedIn(part) : neededBy(branchOf(part, env[part.name] ?? null), env),
  );
}

function partsOf(template: string): readonly (string | Choice)[] {
  return template.split(choicePattern).map((part, at) => {
    if (at % 2 === 0) return part;
    const [name = '', ...encoded] = part.slice(1, -1).split(',');
    const [unset = '', empty = '', set = ''] = encoded.map((branch) => Buffer.from(branch, 'base64url').toString());
    return { name, unset, empty, set };
  });
}

function branchOf({ unset, empty, set }: Choice, value: string | null): string {
  if (value === null) return unset;
  return value === '' ? empty : set;
}

/** Replaces the mentions and choices of each variable that `find` knows. `owner` is the variable whose value has the mentions and choices. */
function substitute(templates: Templates, find: (name: string, owner: string) => ReturnType<Find>): Templates {
  return Object.fromEntries(
    Object.entries(templates).map(([owner, template]) => [owner, replaced(template, (name) => find(name, owner))]),
  );
}

function replaced(template: string, find: Find): string {
  const scope = (name: string) => {
    const found = find(name);
    return found === null ? '' : found;
  };
  const parts = partsOf(template).map((part) => {
    if (typeof part === 'string')
      return joinTemplates(part.split(tokenPattern).map((one) => expand(one, scope, syntax)));
    const { name, unset, empty, set } = part;
    const found = find(name);
    const isKnown = found !== undefined && found !== mentionOf(name) && found !== mentionOf(name, false);
    if (isKnown) return replaced(branchOf(part, found), find);
    return choice({ name, unset: replaced(unset, find), empty: replaced(empty, find), set: replaced(set, find) });
  });
  return joinTemplates(parts);
}

/** Merges two sets of variables. A variable that refers to itself extends the inherited value, if any. */
export function mergeTemplates(inherited: Templates, specific: Templates): Templates {
  const before = (name: string) => (Object.hasOwn(inherited, name) ? inherited[name] : mentionOf(name));
  return { ...inherited, ...extended(specific, before) };
}

/** Replaces each variable's references to itself with the template that `before` returns. Undefined means unset. */
export function extended(env: Templates, before: (name: string) => string | undefined): Templates {
  return substitute(env, (name, owner) => (name === owner ? (before(name) ?? null) : undefined));
}

/** Returns the templates with each of our variables filled in that has a value in `values`. */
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
