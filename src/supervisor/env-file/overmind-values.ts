/** The values of overmind's rules: `$NAME` and `${NAME}` in capitals are replaced, and all else is text. Pure. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { nameShownMax, valuesLengthMax } from './draft.ts';
import type { Expanded, ValueRules } from './goreman.ts';
import type { Assignment, Defect, IsDeferred, Surroundings } from './model.ts';
import { joinTemplates, mentionOf, protect } from './template.ts';

const token = /(\\\$|\$(?:\{[A-Z0-9_]+\}|[A-Z0-9_]+)?)/;

export class OvermindValues implements ValueRules {
  readonly #variables: EnvironmentVariables;
  readonly #isDeferred: IsDeferred;
  /** The length of all texts that references have been replaced by, in characters. */
  #length = 0;

  constructor(around: Surroundings) {
    this.#variables = overmindVariables(around);
    this.#isDeferred = around.isDeferred;
  }

  get isExhausted(): boolean {
    return this.#length > valuesLengthMax;
  }

  /** The template may be truncated if it exceeds the total size limit of values. */
  expand(key: string, text: string, isQuoted: boolean, earlierLines: ReadonlyMap<string, Assignment>): Expanded {
    const sources = new Set<string>();
    let warning: Defect | undefined;
    const value = isQuoted ? unescaped(text) : text;
    const parts = value.split(token).map((all, at) => {
      if (at % 2 === 0) return all;
      const name = all.replace(/\W/g, '');
      if (name === '') return protect('$');
      const assigned = earlierLines.get(name);
      const outer = this.#variables[name];
      const found = assigned === undefined ? outer && protect(outer) : (assigned.template ?? protect(assigned.value));
      if (found === undefined && this.#isDeferred(name, key)) return mentionOf(name, all.endsWith('}'));
      if (found === undefined)
        warning ??= {
          code: all === value ? 'empty' : 'vanished',
          message: `${all.slice(0, nameShownMax)} has no value and is dropped from ${key}`,
          hint: 'single quotes keep a $',
        };
      sources.add(name);
      const known = this.isExhausted ? '' : (found ?? '');
      this.#length += known.length;
      return known;
    });
    return { template: joinTemplates(parts), sources, warning };
  }
}

/** Returns the variables that overmind has after it has read the `earlier` files. */
export function overmindVariables({
  environment,
  earlier,
}: Pick<Surroundings, 'environment' | 'earlier'>): EnvironmentVariables {
  const assigned = earlier.flatMap(({ assignments }) => assignments.map(({ key, value }) => [key, value]));
  return { ...environment, ...Object.fromEntries(assigned) };
}

/** Turns `\n` and `\r` into line ends and any other escaped character into itself. Leaves `\$` for the expansion. */
function unescaped(text: string): string {
  return text.replace(/\\([^$])/gs, (_, character: string) =>
    character === 'n' ? '\n' : character === 'r' ? '\r' : character,
  );
}
