/** Expands `$NAME` and `${NAME}` in the strings of settings and scenarios. Pure. */

export interface ExpandOptions {
  /**
   * How a literal dollar sign is written. By default there is no escape sequence.
   * - `backslash`: `\$`. The sequence is kept, so that the result can be expanded again.
   * - `regexp`: as `backslash`, but a backslash also escapes a backslash.
   * - `dollar`: `$$`, which becomes `$`.
   */
  readonly escape?: 'backslash' | 'regexp' | 'dollar';
  /** Whether a name ends at the first lower-case letter, so that MongoDB's `$set` is not a variable. */
  readonly upperCaseOnly?: boolean;
}

/** Returns the value of a variable, or undefined to leave the reference as it is written. */
export type Scope = (name: string) => string | undefined;

const escapePatterns = { backslash: String.raw`\\\$|`, regexp: String.raw`\\.|`, dollar: String.raw`\$\$|`, none: '' };

/** Replaces each variable reference with its value. References inside a value are not expanded. */
export function expand(text: string, scope: Scope, options: ExpandOptions = {}): string {
  if (!text.includes('$')) return text;
  const name = options.upperCaseOnly ? '([A-Z][A-Z0-9_]*)' : String.raw`([A-Za-z_]\w*)`;
  const token = new RegExp(String.raw`${escapePatterns[options.escape ?? 'none']}\$(?:${name}|\{${name}\})`, 'g');
  return text.replace(token, (match: string, bare: string | undefined, braced: string | undefined) => {
    const variable = bare ?? braced;
    if (variable !== undefined) return scope(variable) ?? match;
    return match === '$$' ? '$' : match;
  });
}

/** Returns the names that `expand` would look up, in order, with duplicates. */
export function referencedVariables(text: string, options: ExpandOptions = {}): readonly string[] {
  const names: string[] = [];
  expand(text, (name) => void names.push(name), options);
  return names;
}
