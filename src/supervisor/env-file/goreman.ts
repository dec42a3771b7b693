/**
 * Parses an env file by the rules of goreman or overmind: `KEY=value` and `KEY: value`, with an optional `export` prefix
 * and optional whitespace. Quoted values may span several lines, and $KEY expands to the value of an earlier key. Pure.
 */
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import {
  closingQuote,
  EnvFileDraft,
  lineEnd,
  nameShownMax,
  notAnAssignment,
  unterminated,
  valuesLengthMax,
} from './draft.ts';
import { literalIn } from './literals.ts';
import { type Assignment, assignment, defectOf, type EnvFile, type IsDeferred } from './model.ts';
import { mentionOf, protect } from './template.ts';

/** A value as it is written, without its quotes or its comment. */
interface Written {
  readonly text: string;
  readonly quote: '"' | "'" | null;
}

export class GoremanParser {
  readonly #text: string;
  #at = 0;
  readonly #draft: EnvFileDraft;
  readonly #templates = new Map<string, string>();
  /** Has each key that the file has set so far. */
  readonly #literals = new Map<string, Assignment['literal']>();
  readonly #isDeferred: IsDeferred;
  readonly #around: EnvironmentVariables | null;
  /** The first reference in the current value that has no value itself. */
  #vanished: string | null = null;
  /** The variables that the current value refers to. */
  #sources = new Set<string>();

  /** `around` has the variables that count besides the variables of the file. Null if none do. */
  constructor(file: string, text: string, around: EnvironmentVariables | null, isDeferred: IsDeferred) {
    this.#isDeferred = isDeferred;
    this.#around = around;
    this.#text = text;
    this.#draft = new EnvFileDraft(file, text);
  }

  parse(): EnvFile {
    while (this.#at < this.#text.length && !this.#draft.isFull) {
      this.#statement();
      this.#at = lineEnd(this.#text, this.#at) + 1;
    }
    return this.#draft.result;
  }

  #statement(): void {
    const start = this.#at;
    const line = this.#restOfLine();
    if (/^\s*(?:#|$)/.test(line)) return;
    const head = /^[^\S\n]*(?:export[^\S\n]+)?([\w.]+)[^\S\n]*[=:]/.exec(line);
    const key = head?.[1];
    if (head === null || key === undefined) {
      this.#draft.report(start + line.length - line.trimStart().length, notAnAssignment);
      return;
    }
    this.#at = start + head[0].length;
    const written = this.#value(key);
    if (written === null) return;

    this.#sources = new Set();
    const { text, quote } = written;
    const template = quote === "'" ? protect(text) : this.#expand(key, quote === null ? text : unescaped(text));
    this.#warnOfVanished(start, key);
    const defect = defectOf(key, template);
    if (defect !== null) this.#draft.report(start, defect);

    this.#templates.set(key, template);
    const literal = quote === "'" ? undefined : this.#literalOf(text);
    this.#literals.set(key, literal);
    const added = assignment(key, template, this.#draft.placeOf(start).line, this.#isDeferred);
    this.#draft.add(start, { ...added, ...(literal && { literal }) }, this.#sources);
  }

  /** Call this after the expansion of the text. A `$name` counts only if the file has set the variable: `pa$word` is not a reference. */
  #literalOf(text: string): Assignment['literal'] {
    const isSet = ([, name = '']: RegExpMatchArray) => this.#literals.has(name);
    return (
      literalIn(text, (name) => /^[A-Z0-9_]+$/.test(name)).literal ??
      ([...text.matchAll(/(?<![\\$])\$([a-z]\w*)/g)].some(isSet) ? '$name' : undefined) ??
      [...this.#sources].map((name) => this.#literals.get(name)).find((literal) => literal !== undefined)
    );
  }

  #warnOfVanished(position: number, key: string): void {
    if (this.#vanished === null) return;
    const message = `${this.#vanished} has no value and is dropped from ${key}`;
    const scope = this.#around === null ? 'only earlier lines of this file count, not the environment; ' : '';
    const defect = { code: 'vanished', message, hint: `${scope}single quotes keep a $` };
    this.#draft.report(position, defect, { severity: 'warning', qualifierCode: 'unset-variable' });
    this.#vanished = null;
  }

  /** Reads a value, and moves to the value's last line. Reports an invalid value, and returns null. */
  #value(key: string): Written | null {
    const raw = this.#restOfLine();
    const text = raw.trimStart();
    const quote = text[0];
    if (quote !== '"' && quote !== "'") return { text: withoutComment(raw).trim(), quote: null };

    const start = this.#at + raw.length - text.length;
    const end = closingQuote(this.#text, start);
    if (end < 0) {
      this.#draft.report(start, unterminated(key, quote));
      return null;
    }
    this.#at = end + 1;
    if (/^\s*(?:#|$)/.test(this.#restOfLine())) return { text: this.#text.slice(start + 1, end), quote };
    const message = `text after the closing quote of ${key}`;
    this.#draft.report(end + 1, { code: 'after-quote', message, hint: 'quote the whole value' });
    return null;
  }

  /**
   * Replaces `$KEY` and `${KEY}`. As in goreman, names consist of capitals, digits and _. The result may be truncated
   * if it exceeds the total size limit of values.
   */
  #expand(key: string, value: string): string {
    let { length } = this.#draft;
    return value.replace(/\\\$|\$(?:\{([A-Z0-9_]+)\}|([A-Z0-9_]+))?/g, (all: string, braced, bare) => {
      const name: string | undefined = braced ?? bare;
      if (name === undefined) return protect('$');
      const outer = this.#around?.[name];
      const found = this.#templates.get(name) ?? (outer && protect(outer));
      if (found === undefined && this.#isDeferred(name, key)) return mentionOf(name);
      if (found === undefined) this.#vanished ??= all.slice(0, nameShownMax);
      this.#sources.add(name);
      const known = found ?? '';
      length += known.length;
      return length - known.length > valuesLengthMax ? '' : known;
    });
  }

  #restOfLine(): string {
    return this.#text.slice(this.#at, lineEnd(this.#text, this.#at));
  }
}

/** Removes a comment. A `#` begins a comment only after a blank: #ff0000 is a colour. */
function withoutComment(raw: string): string {
  const comment = /\s#/.exec(raw);
  return comment === null ? raw : raw.slice(0, comment.index);
}

/** Turns `\n` and `\r` into line ends and any other escaped character into itself. Leaves `\$` for the expansion. */
function unescaped(text: string): string {
  return text.replace(/\\([^$])/gs, (_, character: string) =>
    character === 'n' ? '\n' : character === 'r' ? '\r' : character,
  );
}
