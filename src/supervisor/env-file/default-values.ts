/**
 * The values of the default rules. References are Compose's, but a `$` that looks like a part of a password stays text,
 * and a value that would lose a part is an error. docs/spec/env-files.md has the rules. Pure.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: env files have this syntax.
import { listed } from '../../base/text/english.ts';
import { nameShownMax } from './draft.ts';
import type { Expanded, ValueRules } from './goreman.ts';
import { type Interpolated, Interpolation, type Lookup, type UnsetReference } from './interpolation.ts';
import { type Assignment, type Defect, referredTemplate, type Surroundings } from './model.ts';
import { isOurs, protect } from './template.ts';

const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$$' };
const quoting = 'single quotes around the value keep a $';
/**
 * A login sets these, so their values in the environment are no choice to override a file: `USER=app` and `URL=db://$USER@host`
 * mean app, whoever is logged in.
 */
export const loginVariable =
  /^(?:USER|USERNAME|LOGNAME|UID|GID|HOME|SHELL|PATH|PWD|OLDPWD|SHLVL|HOSTNAME|MAIL|TERM|TMPDIR|DISPLAY|LANG|LANGUAGE|LC_\w+)$/;
/** A password hash in crypt's format: a scheme such as `$2b` or `$argon2id`, and at least two fields. */
const passwordHash = /\$\$?(?:\d\w*|argon2\w*|scrypt|pbkdf2[\w-]*|apr1|g?y(?=\$j))(?:\$[\w./+=-]+(?:,\w+=\w+)*){2,}/;
/** The hashes of WordPress, phpBB and Drupal, which have one field of a fixed length. */
const phpassHash = /\$(?:[PH]\$[\w./]{31}|S\$[\w./]{52})/;
/** What has only literal dollar signs: a hash, `$$`, and the shell's `_`, which is the path of the last program. */
const literal = String.raw`${passwordHash.source}|${phpassHash.source}|\$\$|\$_(?!\w)|\$\{_\}`;
const tokens = {
  quoted: new RegExp(String.raw`(${literal})|\\.|\$[({]`, 'gs'),
  unquoted: new RegExp(String.raw`(${literal})|\\\$|\$[({]`, 'g'),
};

export class DefaultValues implements ValueRules {
  readonly #around: Surroundings;
  readonly #ofEarlierFiles: ReadonlyMap<string, Assignment>;
  #ofEarlierLines: ReadonlyMap<string, Assignment> = new Map();
  readonly #interpolation = new Interpolation(
    (name, key) => this.#lookUp(name, key),
    (name, key) => name !== key && /[a-z]/.test(name) && !Object.hasOwn(this.#around.withheld ?? {}, name),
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
    const referred = [...this.#interpolation.sources].flatMap((name) => this.#assigned(name, key) ?? []);
    const sources = new Set([...this.#interpolation.sources, ...referred.flatMap(({ builtFrom = [] }) => builtFrom)]);
    if (!result.ok) return { template: protect(text), sources, errorIfUsed: result.error };
    const inherited = referred.find(({ errorIfUsed }) => errorIfUsed !== undefined)?.errorIfUsed;
    return { template: result.value.template, sources, inherited, ...this.#defectsOf(key, result.value) };
  }

  #defectsOf(key: string, { unset: all, hasCommand }: Interpolated): Pick<Expanded, 'errorIfUsed' | 'warning'> {
    if (hasCommand) {
      const hint = `no command is run: write the value itself; ${quoting}`;
      return { errorIfUsed: { code: 'command', message: `the value of ${key} has a $(command)`, hint } };
    }
    // A variable that extends itself, as in PYTHONPATH=$PYTHONPATH:src, may be unset.
    const unset = all.filter(({ name, isWholeValue }) => name !== key || isWholeValue);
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
    const assigned = this.#assigned(name, key);
    if (assigned !== undefined) return referredTemplate(assigned, key, overridden);
    if (isDeferred(name, key)) return { isDeferred: true };
    if (Object.hasOwn(overridden, name)) return overridden[name];
    const inherited = Object.hasOwn(environment, name) ? environment[name] : undefined;
    return inherited === undefined ? undefined : protect(inherited);
  }

  /** Returns the assignment that a reference in the value of `key` means, unless the environment overrides it. */
  #assigned(name: string, key: string): Assignment | undefined {
    // The PORT of another file does not count, because each process has its own.
    if (isOurs(name)) return this.#ofEarlierLines.get(name);
    const earlier = this.#ofEarlierLines.get(name) ?? this.#ofEarlierFiles.get(name);
    if (name === key || loginVariable.test(name)) return earlier;
    const { environment, overrideOf } = this.#around;
    if (Object.hasOwn(environment, name) && environment[name] !== undefined) return undefined;
    return overrideOf?.(name, key) ?? earlier;
  }
}

/**
 * Returns the text to interpolate, in which a literal dollar sign is `$$`. An unknown escape sequence keeps its backslash,
 * and an unterminated `${` or `$(` is text.
 */
function inComposeSyntax(text: string, isQuoted: boolean): string {
  const closing: Readonly<Record<string, number>> = { '${': text.lastIndexOf('}'), '$(': text.lastIndexOf(')') };
  return text.replace(
    tokens[isQuoted ? 'quoted' : 'unquoted'],
    (token: string, kept: string | undefined, at: number) => {
      if (kept !== undefined) return kept.replaceAll('$', () => '$$');
      if (token.startsWith('\\')) return escapes[token.charAt(1)] ?? token;
      return at < (closing[token] ?? -1) ? token : `$${token}`;
    },
  );
}
