/**
 * Templates: values of `env` and of env files that still mention variables which only a run knows, such as `$PORT`. In a template, `\$` is a
 * dollar sign that is never filled in. Pure.
 */
import type { EnvironmentVariables } from '../../base/environment-variables.ts';

/** Templates, keyed by the names of their variables. */
export type Templates = Readonly<Record<string, string>>;

const token = /\\\$|\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/g;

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

/** Returns the text of a template. What it still mentions stays as it is written. */
export function textOf(template: string): string {
  return template.replaceAll('\\$', () => '$');
}

/** Returns the names of the variables that a template mentions. */
export function mentionedIn(template: string): readonly string[] {
  return [...template.matchAll(token)].flatMap(([, bare, braced]) => bare ?? braced ?? []);
}

/** Replaces each mention for which `find` returns a template. `owner` is the variable in whose value the mention is. */
export function substitute(templates: Templates, find: (name: string, owner: string) => string | undefined): Templates {
  const replaced = (owner: string, template: string) =>
    template.replace(token, (whole, bare, braced) =>
      whole === '\\$' ? whole : (find(bare ?? braced, owner) ?? whole),
    );
  return Object.fromEntries(Object.entries(templates).map(([owner, template]) => [owner, replaced(owner, template)]));
}

/** Returns the templates with those of our variables filled in that have `values`. */
export function withValues(templates: Templates, values: EnvironmentVariables): Templates {
  return substitute(templates, (name) =>
    isOurs(name) && values[name] !== undefined ? protect(values[name]) : undefined,
  );
}

/** Does the same, and returns the texts. */
export function filledIn(templates: Templates, values: EnvironmentVariables): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(withValues(templates, values)).map(([name, one]) => [name, textOf(one)]));
}
