/** Collects the assignments and problems of a file whose values can refer to each other, and enforces the limits. Pure. */
import type { Problem, Severity } from '../../base/files/problem.ts';
import { characters } from '../procfile/lex.ts';
import type { Assignment, Defect, EnvFile } from './model.ts';

/** Maximum total length of a file's values. Files are shorter, so only references between values reach the limit. */
export const valuesLengthMax = 4 * 1024 * 1024;
/** Keeps a long chain of references from taking quadratic time. */
const sourcesMax = 100;
/** Warnings truncate names to this length, because the text after a `$` may be part of a secret. */
export const nameShownMax = 40;

/** Positions are offsets in the text. Positions must not decrease between calls, so that lines are counted once. */
export class EnvFileDraft {
  readonly #file: string;
  readonly #text: string;
  /** The position that was looked up last. */
  #place = { position: 0, line: 1, column: 1 };
  #length = 0;
  readonly #assignments: Assignment[] = [];
  readonly #problems: Problem[] = [];
  readonly #builtFrom = new Map<string, readonly string[]>();

  /** A value may be built from the `earlier` assignments too. */
  constructor(file: string, text: string, earlier: readonly Assignment[] = []) {
    this.#file = file;
    this.#text = text;
    for (const { key, builtFrom = [] } of earlier) this.#builtFrom.set(key, builtFrom);
  }

  /** True once the values are too long. The rest of the file is then not read. */
  get isFull(): boolean {
    return this.#length > valuesLengthMax;
  }

  get result(): EnvFile {
    return { file: this.#file, assignments: this.#assignments, problems: this.#problems };
  }

  /** Adds an assignment whose value has referred to the variables `sources`. Above the limit, reports an error instead. */
  add(position: number, added: Assignment, sources: ReadonlySet<string>): void {
    this.#length += added.value.length;
    if (this.isFull) {
      this.report(position, tooLong(added.key));
      return;
    }
    const all = new Set(
      [...sources].slice(0, sourcesMax).flatMap((name) => [name, ...(this.#builtFrom.get(name) ?? [])]),
    );
    const builtFrom = [...all].slice(0, sourcesMax);
    this.#builtFrom.set(added.key, builtFrom);
    this.#assignments.push({ ...added, ...(builtFrom.length > 0 && { builtFrom }) });
  }

  report(position: number, defect: Defect, severity?: Severity): void {
    this.#problems.push(this.problemAt(position, defect, severity));
  }

  problemAt(position: number, defect: Defect, severity: Severity = { severity: 'error' }): Problem {
    const { line, column } = this.placeOf(position);
    return { file: this.#file, line, column, ...severity, ...defect };
  }

  placeOf(position: number): { readonly line: number; readonly column: number } {
    const { line, column } = this.#place;
    const passed = this.#text.slice(this.#place.position, position).split('\n');
    const width = characters(passed.at(-1) ?? '');
    this.#place = {
      position: Math.max(position, this.#place.position),
      line: line + passed.length - 1,
      column: (passed.length > 1 ? 1 : column) + width,
    };
    return this.#place;
  }
}

export function tooLong(key: string): Defect {
  return {
    code: 'too-long',
    message: `the values up to ${key}, with all that they refer to, are longer than ${valuesLengthMax / 1024 / 1024} MiB`,
    hint: 'that exceeds the size of an environment: use fewer references between values',
  };
}

export function unterminated(key: string, quote: string): Defect {
  return { code: 'unterminated', message: `unterminated string in the value of ${key}`, hint: `add a ${quote}` };
}

export const notAnAssignment: Defect = {
  code: 'not-an-assignment',
  message: 'not an assignment',
  hint: 'write KEY=value, or # before a comment',
};

/** Returns the position of the quote that closes the string at `start`, or -1. A backslash escapes any character. */
export function closingQuote(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at++) {
    if (text[at] === '\\') at++;
    else if (text[at] === text[start]) return at;
  }
  return -1;
}

/** Returns the position of the line feed that ends the line, or the length of the text. */
export function lineEnd(text: string, position: number): number {
  const end = text.indexOf('\n', position);
  return end < 0 ? text.length : end;
}
