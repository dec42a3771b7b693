/**
 * Parses an env file as Docker Compose reads its `--env-file`. docs/spec/env-files.md has the rules, and
 * test/interop/compose-env.test.ts compares the rules with the real Compose. Pure.
 */
import { closingQuote, EnvFileDraft, lineEnd, nameShownMax, notAnAssignment, unterminated } from './draft.ts';
import { Interpolation, type Lookup, type UnsetReference } from './interpolation.ts';
import {
  type Assignment,
  assignment,
  type Defect,
  defectOf,
  type EnvFile,
  referredTemplate,
  type Surroundings,
} from './model.ts';
import { filledIn, isOurs, mentionOf, protect } from './template.ts';

/** The white space within a line. Other white space of Unicode counts only before a name and after a value. */
const blanks = String.raw`\t\v\f\r \x85\xa0`;
const spaceOrComment = /\p{White_Space}+|#[^\n]*/uy;
const exportPrefix = new RegExp(String.raw`export[\t\f\r ][${blanks}]*`, 'y');
/** A name with the blanks around it, and what ends the name. */
const head = new RegExp(String.raw`([\p{L}\p{N}_.\[\]${blanks}-]*)([=:\n]|$)`, 'uy');
const leadingBlanks = new RegExp(`[${blanks}]*`, 'y');

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
  $: '$$',
};

export class ComposeParser {
  readonly #text: string;
  #at = 0;
  readonly #around: Surroundings;
  readonly #draft: EnvFileDraft;
  readonly #interpolation: Interpolation;
  /** The last assignment of each variable so far, in this file or an earlier file. */
  readonly #assigned: Map<string, Assignment>;

  constructor(file: string, text: string, around: Surroundings) {
    const earlier = around.earlier.flatMap(({ assignments }) => assignments);
    this.#text = text;
    this.#around = around;
    this.#draft = new EnvFileDraft(file, text, earlier);
    this.#interpolation = new Interpolation((name, key) => this.#lookUp(name, key));
    this.#assigned = new Map(earlier.map((added) => [added.key, added]));
  }

  parse(): EnvFile {
    while (this.#at < this.#text.length && !this.#interpolation.isExhausted && !this.#draft.isFull)
      if (this.#take(spaceOrComment) === null) this.#statement();
    return this.#draft.result;
  }

  #statement(): void {
    const start = this.#at;
    const isCutOff = this.#take(exportPrefix) !== null && this.#at === this.#text.length;
    const [, written, separator] = this.#take(head) ?? [];
    const key = withoutTrailingSpace(written ?? '');
    if (written === undefined || isCutOff || key.includes(' ')) {
      this.#draft.report(start, notAnAssignment);
      this.#at = lineEnd(this.#text, start);
      return;
    }
    if (separator !== '=' && separator !== ':') {
      // A name alone passes on a variable, which the processes inherit anyway.
      if (this.#lookUp(key, key) === undefined) this.#ignore(start, 'name-alone', 'a name without = sets no variable');
      return;
    }

    const template = this.#value(start, key);
    if (template === null) return;
    if (key === '') this.#ignore(start, 'not-an-assignment', 'a value without a name sets no variable');
    else this.#add(start, key, template);
  }

  #add(start: number, key: string, template: string): void {
    const { environment, isDeferred } = this.#around;
    const open = assignment(key, template, this.#draft.placeOf(start).line, isDeferred);
    // Outside a process, the inherited PORT applies.
    const added = { ...open, value: filledIn({ template }, environment)['template'] ?? '' };
    this.#assigned.set(key, added);
    this.#draft.add(start, added, this.#interpolation.sources);
  }

  /** The message shows no text of the line, which may be the rest of a secret. */
  #ignore(position: number, code: string, message: string): void {
    const defect = { code, message, hint: 'write KEY=value, or quote the whole value' };
    this.#draft.report(position, defect, { severity: 'warning', qualifierCode: 'ignored-env-text' });
  }

  /** Reads a value as a template. Reports an invalid value, and returns null. The next statement may follow a quote. */
  #value(start: number, key: string): string | null {
    this.#take(leadingBlanks);
    const from = this.#at;
    const quote = this.#text[from];
    if (quote !== '"' && quote !== "'") {
      this.#at = lineEnd(this.#text, from);
      const [text = ''] = this.#text.slice(from, this.#at).split(' #', 1);
      return this.#interpolated(start, key, withoutTrailingSpace(text));
    }

    const end = closingQuote(this.#text, from);
    if (end < 0) {
      this.#draft.report(from, unterminated(key, quote));
      this.#at = lineEnd(this.#text, from);
      return null;
    }
    this.#at = end + 1;
    const text = this.#text.slice(from + 1, end);
    return this.#interpolated(start, key, quote === '"' ? fromDoubleQuotes(text) : fromSingleQuotes(text));
  }

  #interpolated(start: number, key: string, text: string): string | null {
    const defect = defectOf(key, text);
    const result = defect === null ? this.#interpolation.apply(key, text) : ({ ok: false, error: defect } as const);
    if (!result.ok) {
      this.#draft.report(start, result.error);
      return null;
    }
    const { template, unset } = result.value;
    if (unset[0] !== undefined)
      this.#draft.report(start, dropped(key, unset[0]), { severity: 'warning', qualifierCode: 'unset-variable' });
    return template;
  }

  #lookUp(name: string, key: string): ReturnType<Lookup> {
    const { environment, overridden, isDeferred } = this.#around;
    const assigned = this.#assigned.get(name);
    // The value of PORT_X=1${PORT_X} is in the environment of the process too, and must not be extended again.
    const isOwnPort = name === key && name !== 'PORT' && isOurs(name);
    if (assigned === undefined && isDeferred(name, key) && !isOwnPort) return { isDeferred: true };
    const inherited = Object.hasOwn(environment, name) ? environment[name] : undefined;
    if (inherited !== undefined) return protect(inherited);

    if (assigned !== undefined) return referredTemplate(assigned, key, overridden);
    return Object.hasOwn(overridden, name) ? overridden[name] : undefined;
  }

  /** Moves past a match of the sticky pattern, and returns the match. */
  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#at = pattern.lastIndex;
    return match;
  }
}

/** In a password such as pa$sword, the name is a part of the secret. So only braces or capitals show a name. */
function dropped(key: string, { name, isBraced, isWholeValue }: UnsetReference): Defect {
  const written = mentionOf(name, isBraced);
  const shown = isBraced || name === name.toUpperCase() ? written.slice(0, nameShownMax) : 'a name after a $';
  return {
    code: isWholeValue ? 'empty' : 'vanished',
    message: `${shown} has no value and is dropped from ${key}`,
    hint: `give it a default, as in \${NAME:-}; single quotes keep a $`,
  };
}

/** Returns the text to interpolate, in which a literal dollar sign is `$$`. */
function fromSingleQuotes(text: string): string {
  return text.replace(/\\(.)/gs, (whole, character) => (character === "'" ? "'" : whole)).replaceAll('$', () => '$$');
}

/** Does the same for double quotes. `\0101` is an A, and an unknown escape sequence keeps its backslash. */
function fromDoubleQuotes(text: string): string {
  return text.replace(/\\(?:0(\d{0,3})|(.))/gs, (whole, digits: string | undefined, character: string) => {
    if (digits === undefined) return escapes[character] ?? whole;
    return /^[0-3][0-7]{2}$/.test(digits) ? String.fromCharCode(Number.parseInt(digits, 8)) : `\\${digits}`;
  });
}

function withoutTrailingSpace(text: string): string {
  let end = text.length;
  while (end > 0 && /\p{White_Space}/u.test(text.charAt(end - 1))) end--;
  return text.slice(0, end);
}
