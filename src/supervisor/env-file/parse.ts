/**
 * Parses `.env` files by the rules of goreman, foreman or overmind. Those tools silently drop invalid lines (goreman
 * drops the whole file). This parser reports each with its position. Pure.
 */
import { unreachable } from '../../base/assert.ts';
import { findUndecoded } from '../../base/decode-text.ts';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { type Problem, severityOf } from '../../base/files/problem.ts';
import { characters } from '../procfile/lex.ts';
import type { EnvRules } from './rules.ts';
import { isOurs, mentionedIn, protect, templateOf, textOf } from './template.ts';

export interface Assignment {
  readonly key: string;
  readonly value: string;
  /** Present if the value mentions variables that are filled in later. */
  readonly template?: string;
  /** The variables whose values are part of this one, also indirectly. Absent if there are none. */
  readonly builtFrom?: readonly string[];
  readonly line: number;
}

/** Whether the variable `name` is filled in later, if the value of `key` mentions it and the file has not set it. */
export type IsDeferred = (name: string, key: string) => boolean;

export interface EnvFile {
  readonly file: string;
  /** In file order. If a key is set twice, the last assignment counts. */
  readonly assignments: readonly Assignment[];
  readonly problems: readonly Problem[];
}

/** Maximum total length of a file's values. Files are shorter, so only references between values reach it. */
const valuesLengthMax = 4 * 1024 * 1024;
/** Keeps a long chain of references from taking quadratic time. */
const sourcesMax = 100;
/** Warnings truncate names to this length, because the text after a `$` may be part of a secret. */
const nameShownMax = 40;

/** Parses an env file. By overmind's rules, values may reference the variables in `around`. Never throws. */
export function parseEnvFile(
  file: string,
  text: string,
  rules: EnvRules,
  around: EnvironmentVariables = {},
  isDeferred: IsDeferred = isOurs,
): EnvFile {
  const body = (text.startsWith('\ufeff') ? text.slice(1) : text).replaceAll('\r\n', '\n');
  switch (rules) {
    case 'goreman':
      return new GoremanParser(file, body, null, isDeferred).parse();
    case 'overmind':
      return new GoremanParser(file, body, around, isDeferred).parse();
    case 'foreman':
      return parseForeman(file, body, isDeferred);
    default:
      return unreachable(rules);
  }
}

/**
 * Parses `KEY=value` and `KEY: value`, with an optional `export` prefix and optional whitespace. Quoted values may span
 * several lines, and $KEY expands to the value of an earlier key.
 */
class GoremanParser {
  readonly #file: string;
  readonly #text: string;
  #at = 0;
  /** The line that was looked up last: its number, and where it starts. */
  #line = { start: 0, number: 1 };
  /** The length of all values so far, in characters. */
  #length = 0;
  readonly #assignments: Assignment[] = [];
  readonly #problems: Problem[] = [];
  readonly #templates = new Map<string, string>();
  readonly #isDeferred: IsDeferred;
  readonly #around: EnvironmentVariables | null;
  /** The first reference in the current value that has no value itself. */
  #vanished: string | null = null;
  /** The variables that the current value is built from. */
  #sources = new Set<string>();
  readonly #builtFrom = new Map<string, readonly string[]>();

  /** `around` has the variables that count besides those of the file. Null if none do. */
  constructor(file: string, text: string, around: EnvironmentVariables | null, isDeferred: IsDeferred) {
    this.#isDeferred = isDeferred;
    this.#around = around;
    this.#file = file;
    this.#text = text;
  }

  parse(): EnvFile {
    while (this.#at < this.#text.length && this.#length <= valuesLengthMax) this.#statement();
    return { file: this.#file, assignments: this.#assignments, problems: this.#problems };
  }

  #statement(): void {
    const start = this.#at;
    const line = this.#restOfLine();
    if (/^\s*(?:#|$)/.test(line)) {
      this.#skipLine();
      return;
    }
    const head = /^[^\S\n]*(?:export[^\S\n]+)?([\w.]+)[^\S\n]*[=:]/.exec(line);
    const key = head?.[1];
    if (head === null || key === undefined) {
      const blanks = line.length - line.trimStart().length;
      this.#report(start + blanks, 'not-an-assignment', 'not an assignment', 'write KEY=value, or # before a comment');
      this.#skipLine();
      return;
    }
    this.#at = start + head[0].length;
    this.#sources = new Set();
    const template = this.#value(key);
    if (template === null) return;
    const value = textOf(template);
    this.#warnOfVanished(start, key);
    const defect = defectOf(value);
    if (defect !== null) this.#report(start, defect.code, `${key}: ${defect.message}`, defect.hint);
    this.#length += value.length;
    if (this.#length > valuesLengthMax) {
      const message = `the values up to ${key}, with all that they refer to, are longer than ${valuesLengthMax / 1024 / 1024} MiB`;
      this.#report(
        start,
        'too-long',
        message,
        'that exceeds the size of an environment: use fewer references between values',
      );
      return;
    }
    this.#templates.set(key, template);
    const builtFrom = [...this.#sources].slice(0, sourcesMax);
    this.#builtFrom.set(key, builtFrom);
    this.#assignments.push({
      ...assignment(key, template, this.#lineOf(start).number, this.#isDeferred),
      ...(builtFrom.length > 0 && { builtFrom }),
    });
  }

  #warnOfVanished(position: number, key: string): void {
    if (this.#vanished === null) return;
    const message = `${this.#vanished} has no value and is dropped from ${key}`;
    const scope = this.#around === null ? 'only earlier lines of this file count, not the environment; ' : '';
    this.#report(position, 'vanished', message, `${scope}single quotes keep a $`, 'warning');
    this.#vanished = null;
  }

  /** Reads a value up to the end of its line, as a template. Reports an invalid value, and returns null. */
  #value(key: string): string | null {
    const raw = this.#restOfLine();
    const text = raw.trimStart();
    const quote = text[0];
    if (quote !== '"' && quote !== "'") {
      this.#skipLine();
      return this.#expand(key, withoutComment(raw).trim());
    }
    const start = this.#at + raw.length - text.length;
    const end = this.#closingQuote(quote, start);
    if (end < 0) {
      this.#report(start, 'unterminated', `unterminated string in the value of ${key}`, `add a ${quote}`);
      this.#skipLine();
      return null;
    }
    const inner = this.#text.slice(start + 1, end);
    this.#at = end + 1;
    const rest = this.#restOfLine();
    if (!/^\s*(?:#|$)/.test(rest)) {
      this.#report(end + 1, 'after-quote', `text after the closing quote of ${key}`, 'quote the whole value');
      this.#skipLine();
      return null;
    }
    this.#skipLine();
    return quote === "'" ? protect(inner) : this.#expand(key, unescapeGoreman(inner));
  }

  #closingQuote(quote: string, start: number): number {
    for (let at = start + 1; at < this.#text.length; at++) {
      if (this.#text[at] === '\\') at++;
      else if (this.#text[at] === quote) return at;
    }
    return -1;
  }

  /**
   * Replaces `$KEY` and `${KEY}`. As in goreman, names consist of capitals, digits and _. The result may be truncated
   * if it exceeds the total size limit of values.
   */
  #expand(key: string, value: string): string {
    let length = this.#length;
    return value.replace(/\\\$|\$(?:\{([A-Z0-9_]+)\}|([A-Z0-9_]+))?/g, (all: string, braced, bare) => {
      const name: string | undefined = braced ?? bare;
      if (name === undefined) return protect('$');
      const outer = this.#around?.[name];
      const found = this.#templates.get(name) ?? (outer && protect(outer));
      if (found === undefined && this.#isDeferred(name, key)) return `\${${name}}`;
      if (found === undefined) this.#vanished ??= all.slice(0, nameShownMax);
      if (!this.#sources.has(name))
        for (const source of [name, ...(this.#builtFrom.get(name) ?? [])]) this.#sources.add(source);
      const known = found ?? '';
      length += known.length;
      return length - known.length > valuesLengthMax ? '' : known;
    });
  }

  #restOfLine(): string {
    const end = this.#text.indexOf('\n', this.#at);
    return this.#text.slice(this.#at, end < 0 ? undefined : end);
  }

  #skipLine(): void {
    const end = this.#text.indexOf('\n', this.#at);
    this.#at = end < 0 ? this.#text.length : end + 1;
  }

  /** Returns the line of an offset. Offsets must not decrease between calls, so that lines are counted once. */
  #lineOf(position: number): { readonly start: number; readonly number: number } {
    let { start, number } = this.#line;
    for (let end = this.#text.indexOf('\n', start); end >= 0 && end < position; end = this.#text.indexOf('\n', start)) {
      start = end + 1;
      number++;
    }
    this.#line = { start, number };
    return this.#line;
  }

  #report(
    position: number,
    code: string,
    message: string,
    hint: string,
    severity: Problem['severity'] = 'error',
  ): void {
    const { start, number: line } = this.#lineOf(position);
    const column = characters(this.#text.slice(start, position)) + 1;
    this.#problems.push({
      file: this.#file,
      line,
      column,
      ...severityOf(severity, 'unset-variable'),
      code,
      message,
      hint,
    });
  }
}

function assignment(key: string, template: string, line: number, isDeferred: IsDeferred): Assignment {
  const isOpen = mentionedIn(template).some((name) => isDeferred(name, key));
  return { key, value: textOf(template), ...(isOpen && { template }), line };
}

/** Removes a comment. A `#` begins one only after a blank: #ff0000 is a colour. */
function withoutComment(raw: string): string {
  const comment = /\s#/.exec(raw);
  return comment === null ? raw : raw.slice(0, comment.index);
}

/** Returns why an environment cannot hold the value, or would not hold what was meant. Null if it can. */
function defectOf(value: string): (Pick<Problem, 'code' | 'message'> & { readonly hint: string }) | null {
  const undecoded = findUndecoded(value);
  if (undecoded !== null) return { code: 'encoding', message: undecoded.message, hint: undecoded.hint };
  return value.includes('\0')
    ? { code: 'nul', message: 'a variable cannot contain a NUL byte', hint: 'remove it' }
    : null;
}

/** Turns `\n` and `\r` into line ends and any other escaped character into itself. Leaves `\$` for the expansion. */
function unescapeGoreman(text: string): string {
  return text.replace(/\\([^$])/gs, (_, character: string) =>
    character === 'n' ? '\n' : character === 'r' ? '\r' : character,
  );
}

/**
 * Parses `KEY=value` without whitespace before the key or around the `=`, and drops other lines with a warning. Only a
 * whole value can be quoted.
 */
function parseForeman(file: string, text: string, isDeferred: IsDeferred): EnvFile {
  const assignments: Assignment[] = [];
  const problems: Problem[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const [, key, raw] = /^(\w+)=(.*)$/.exec(line) ?? [];
    if (key !== undefined && raw !== undefined) {
      const template = foremanTemplate(raw, (name) => isDeferred(name, key));
      const defect = defectOf(template);
      if (defect !== null) {
        const { code, hint } = defect;
        problems.push({
          file,
          line: index + 1,
          column: 1,
          severity: 'error',
          code,
          message: `${key}: ${defect.message}`,
          hint,
        });
      }
      assignments.push(assignment(key, template, index + 1, isDeferred));
      continue;
    }
    const message = 'line ignored: expected KEY=value at the start of the line';
    problems.push({
      file,
      line: index + 1,
      column: 1,
      severity: 'warning',
      qualifierCode: 'env-line',
      code: 'not-an-assignment',
      message,
    });
  }
  return { file, assignments, problems };
}

function foremanTemplate(raw: string, isFilled: (name: string) => boolean): string {
  const single = /^'(.*)'$/.exec(raw)?.[1];
  if (single !== undefined) return protect(single);
  const double = /^"(.*)"$/.exec(raw)?.[1];
  return double === undefined ? templateOf(raw, isFilled) : unescapeForeman(double);
}

/** Returns the template of what is between double quotes. */
function unescapeForeman(text: string): string {
  return text.replaceAll('\\n', '\n').replace(/\\(\\\$|.)/g, (_, escaped: string) => protect(escaped));
}
