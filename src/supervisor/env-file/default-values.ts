/**
 * The values of the default rules. References are Compose's, but a `$` that looks like a part of a password stays text,
 * and a value that would lose a part is an error. docs/spec/env-files.md has the rules. Pure.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { listed } from '../../base/english.ts';
import { nameShownMax } from './draft.ts';
import type { Expanded, ValueRules } from './goreman.ts';
import { type Interpolated, Interpolation, type Lookup, type UnsetReference } from './interpolation.ts';
import { type Assignment, type Defect, referredTemplate, type Surroundings } from './model.ts';
import { isOurs, protect } from './template.ts';

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$$' };
const quoting = 'single quotes around the value keep a $';

export class DefaultValues implements ValueRules {
  readonly #around: Surroundings;
  readonly #ofEarlierFiles: ReadonlyMap<string, Assignment>;
  #ofEarlierLines: ReadonlyMap<string, Assignment> = new Map();
  readonly #interpolation = new Interpolation(
    (name, key) => this.#lookUp(name, key),
    (name) => /[a-z]/.test(name) && !Object.hasOwn(this.#around.withheld ?? {}, name),
  );

  constructor(around: Surroundings) {
    this.#around = around;
    this.#ofEarlierFiles = new Map(around.earlier.flatMap((file) => file.assignments).map((one) => [one.key, one]));
  }

  get isExhausted(): boolean {
    return this.#interpolation.isExhausted;
  }

  expand(key: string, text: string, isQuoted: boolean, earlierLines: ReadonlyMap<string, Assignment>): Expanded {
    this.#ofEarlierLines = earlierLines;
    const result = this.#interpolation.apply(key, inComposeSyntax(text, isQuoted));
    const { sources } = this.#interpolation;
    if (!result.ok) return { template: protect(text), sources, errorIfUsed: result.error };
    const inherited = [...sources].map((name) => this.#assigned(name)?.errorIfUsed).find((one) => one !== undefined);
    return { template: result.value.template, sources, inherited, ...this.#defectsOf(key, result.value) };
  }

  #defectsOf(key: string, { unset, hasCommand }: Interpolated): Pick<Expanded, 'errorIfUsed' | 'warning'> {
    if (hasCommand) {
      const hint = `no command is run: write the value itself; ${quoting}`;
      return { errorIfUsed: { code: 'command', message: `the value of ${key} has a $(command)`, hint } };
    }
    if (unset.length === 0) return {};
    const { message, hint } = this.#missing(unset);
    return unset.every(({ isWholeValue }) => isWholeValue)
      ? { warning: { code: 'empty', message: `${key} is empty, because it refers to ${message}`, hint } }
      : { errorIfUsed: { code: 'vanished', message: `the value of ${key} refers to ${message}`, hint } };
  }

  /** In a password such as pa$SWORD, the name is a part of the secret. So only braces show a name, except in an export. */
  #missing(unset: readonly UnsetReference[]): Omit<Defect, 'code'> {
    const isExport = this.#around.withheld !== undefined;
    const shown = unset.filter(({ isBraced }) => isBraced || isExport).map(({ name }) => name.slice(0, nameShownMax));
    const names = listed([...new Set(shown)], 'and');
    const remedy = `on an earlier line, or write a default as in \${NAME:-default}; ${quoting}`;
    if (isExport)
      return { message: `${names}, which the export lacks`, hint: `an export has no environment: set it ${remedy}` };
    return {
      message: shown.length === 0 ? 'an unset variable' : `the unset ${names}`,
      hint: `set it in the environment or ${remedy}`,
    };
  }

  #lookUp(name: string, key: string): ReturnType<Lookup> {
    const { environment, overridden, isDeferred } = this.#around;
    const assigned = this.#assigned(name);
    if (assigned !== undefined) return referredTemplate(assigned, key, overridden);
    if (isDeferred(name, key)) return { isDeferred: true };
    if (Object.hasOwn(overridden, name)) return overridden[name];
    const inherited = Object.hasOwn(environment, name) ? environment[name] : undefined;
    return inherited === undefined ? undefined : protect(inherited);
  }

  /** The PORT of another file does not count, because each process has its own. */
  #assigned(name: string): Assignment | undefined {
    return this.#ofEarlierLines.get(name) ?? (isOurs(name) ? undefined : this.#ofEarlierFiles.get(name));
  }
}

/**
 * Returns the text to interpolate, in which a literal dollar sign is `$$`. An unknown escape sequence keeps its backslash,
 * and an unterminated `${` or `$(` is text.
 */
function inComposeSyntax(text: string, isQuoted: boolean): string {
  const closing: Readonly<Record<string, number>> = { '${': text.lastIndexOf('}'), '$(': text.lastIndexOf(')') };
  return text.replace(isQuoted ? /\\.|\$[$({]/gs : /\\\$|\$[$({]/g, (token: string, at: number) => {
    if (token === '$$') return '$$$$';
    if (token.startsWith('\\')) return escapes[token.charAt(1)] ?? token;
    return at < (closing[token] ?? -1) ? token : `$${token}`;
  });
}
