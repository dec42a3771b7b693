/**
 * Parses the lines of an env file as goreman and overmind do: `KEY=value` and `KEY: value`, with an optional `export` prefix
 * and optional whitespace. Quoted values may span several lines. Pure.
 */
import type { Problem } from '../../base/files/problem.ts';
import { closingQuote, EnvFileDraft, lineEnd, notAnAssignment, tooLong, unterminated } from './draft.ts';
import { type Assignment, assignment, type Defect, defectOf, type EnvFile, type Surroundings } from './model.ts';
import { protect } from './template.ts';

/** Replaces the references and escape sequences in the values of one file. */
export interface ValueRules {
  /** True once references have made the values too long. */
  readonly isExhausted: boolean;
  /** `text` has no quotes, or was in double quotes. `earlierLines` has the last assignment of each key in the file so far. */
  expand(key: string, text: string, isQuoted: boolean, earlierLines: ReadonlyMap<string, Assignment>): Expanded;
}

export interface Expanded {
  readonly template: string;
  /** The variables that the value refers to. */
  readonly sources: ReadonlySet<string>;
  readonly errorIfUsed?: Defect;
  /** The `errorIfUsed` of one of the sources. */
  readonly inherited?: Problem | undefined;
  readonly warning?: Defect | undefined;
}

/** A value as it is written, without its quotes or its comment. */
interface Written {
  readonly text: string;
  readonly quote: '"' | "'" | null;
}

export class GoremanParser {
  readonly #text: string;
  #at = 0;
  readonly #draft: EnvFileDraft;
  readonly #assigned = new Map<string, Assignment>();
  readonly #around: Surroundings;
  readonly #values: ValueRules;

  constructor(file: string, text: string, around: Surroundings, values: ValueRules) {
    this.#around = around;
    this.#values = values;
    this.#text = text;
    this.#draft = new EnvFileDraft(
      file,
      text,
      around.earlier.flatMap(({ assignments }) => assignments),
    );
  }

  parse(): EnvFile {
    while (this.#at < this.#text.length && !this.#draft.isFull && !this.#values.isExhausted) {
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
    if (written !== null) this.#add(start, key, written);
  }

  #add(start: number, key: string, { text, quote }: Written): void {
    const defect = defectOf(key, text);
    if (defect !== null) this.#draft.report(start, defect);
    const expanded: Expanded =
      quote === "'" || defect !== null
        ? { template: protect(text), sources: new Set() }
        : this.#values.expand(key, text, quote !== null, this.#assigned);
    const { template, sources, warning, inherited } = expanded;
    if (this.#values.isExhausted) {
      this.#draft.report(start, tooLong(key));
      return;
    }
    if (warning !== undefined)
      this.#draft.report(start, warning, { severity: 'warning', qualifierCode: 'unset-variable' });
    if (quote === null && /^`.*`$/.test(text))
      this.#draft.report(start, backticks(key), { severity: 'warning', qualifierCode: 'env-line' });

    const errorIfUsed = expanded.errorIfUsed ? this.#draft.problemAt(start, expanded.errorIfUsed) : inherited;
    const { line } = this.#draft.placeOf(start);
    const added = { ...assignment(key, template, line, this.#around.isDeferred), ...(errorIfUsed && { errorIfUsed }) };
    this.#assigned.set(key, added);
    this.#draft.add(start, added, sources);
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

  #restOfLine(): string {
    return this.#text.slice(this.#at, lineEnd(this.#text, this.#at));
  }
}

function backticks(key: string): Defect {
  return {
    code: 'backticks',
    message: `the value of ${key} keeps its backticks, which dotenv and node --env-file would remove`,
    hint: 'use single quotes instead, or around them',
  };
}

/** Removes a comment. A `#` begins a comment only after a blank: #ff0000 is a colour. */
function withoutComment(raw: string): string {
  const comment = /\s#/.exec(raw);
  return comment === null ? raw : raw.slice(0, comment.index);
}
