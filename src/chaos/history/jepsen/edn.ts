/**
 * Parses a sequence of EDN or JSON maps, with or without an enclosing list. It streams line by line, so a long history
 * is never fully in memory. Keywords and symbols become strings, sets and lists become arrays, and tags are dropped.
 */
import { shown } from '../fields.ts';

export type EdnMap = Readonly<Record<string, unknown>>;

interface Collection {
  readonly closer: string;
  readonly line: number;
  readonly items: unknown[];
  /** How many of the next values `#_` has commented out. */
  discards: number;
}

/** Matches a string with the colon of a JSON key, a bracket, `#_`, a comment, a word, or an unmatched quote. */
const tokens =
  /"[^"\\]*(?:\\.[^"\\]*)*"(?::|\s+:(?![^\s"[{]))?|#[{_]|[[\]{}()]|;.*|(?:\\.|[^\s,"[\]{}();])[^\s,"[\]{}();]*|"/gs;
const closers = new Map(Object.entries({ '{': '}', '#{': '#}', '[': ']', '(': ')' }));
const constants = new Map(Object.entries({ nil: null, null: null, true: true, false: false }));
const depthMax = 100;
const stringEnd = /^[^"\\]*(?:\\.[^"\\]*)*"/;
const stringLengthMax = 16 * 1024 * 1024;
const escapes: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };

export class EdnReader {
  readonly #take: (map: EdnMap, line: number) => void;
  readonly #outer: Collection[] = [];
  #open: Collection = { closer: '', line: 0, items: [], discards: 0 };
  /** A string that continues on the next line, from its opening quote. */
  #string: { text: string; readonly line: number } | null = null;

  constructor(take: (map: EdnMap, line: number) => void) {
    this.#take = take;
  }

  /** The string or collection that is still open, or null. */
  get unterminated(): { readonly what: 'string' | 'collection'; readonly line: number } | null {
    if (this.#string !== null) return { what: 'string', line: this.#string.line };
    return this.#outer.length === 0 ? null : { what: 'collection', line: this.#open.line };
  }

  /** Throws if the line is neither EDN nor JSON. */
  push(lineText: string, line: number): void {
    let text = lineText;
    if (this.#string !== null) {
      this.#string.text += `\n${lineText}`;
      if (this.#string.text.length > stringLengthMax)
        throw new Error(`unterminated string from line ${this.#string.line}`);
      if (!stringEnd.test(lineText)) return;
      text = this.#string.text;
      this.#string = null;
    }
    for (const { 0: token, index } of text.matchAll(tokens)) {
      if (token === '"') {
        this.#string = { text: text.slice(index), line };
        return;
      }
      const closer = token.length > 2 ? undefined : closers.get(token);
      if (closer !== undefined) {
        if (this.#outer.push(this.#open) > depthMax)
          throw new Error(`more than ${depthMax} brackets are open: look for a missing closing bracket`);
        this.#open = { closer, line, items: [], discards: 0 };
      } else if (token === '}' || token === ']' || token === ')') this.#close(token);
      else if (token === '#_') this.#open.discards++;
      else if (token[0] !== ';' && (token[0] !== '#' || token[1] === '#')) this.#add(scalarOf(token));
    }
  }

  #close(bracket: string): void {
    const { closer, items, line } = this.#open;
    const outer = this.#outer.pop();
    if (outer === undefined || !closer.endsWith(bracket)) throw new Error(`${bracket} has no matching opening bracket`);
    this.#open = outer;
    if (closer === '}' && this.#isBetweenMaps && outer.discards === 0) this.#take(mapOf(items), line);
    else if (this.#outer.length > 0 || outer.discards > 0) this.#add(closer === '}' ? mapOf(items) : items);
  }

  #add(value: unknown): void {
    if (this.#open.discards > 0) this.#open.discards--;
    else if (this.#isBetweenMaps) throw new Error(`expected an operation as a map, not ${shown(value)}`);
    else this.#open.items.push(value);
  }

  get #isBetweenMaps(): boolean {
    const [top] = this.#outer;
    return top === undefined || (this.#outer.length === 1 && this.#open.closer !== '}' && top.discards === 0);
  }
}

function mapOf(items: readonly unknown[]): EdnMap {
  if (items.length % 2 === 1) throw new Error('a map has a key without a value');
  const map: Record<string, unknown> = {};
  for (let at = 0; at < items.length; at += 2) {
    const key = items[at];
    // The fields of an operation all have names.
    if (typeof key === 'string' && key !== '__proto__') map[key] = items[at + 1];
  }
  return map;
}

function scalarOf(token: string): unknown {
  if (token[0] === ':') return token.slice(1);
  if (token[0] === '"') {
    const text = token.slice(1, token.lastIndexOf('"'));
    return text.replace(/\\(u[\da-fA-F]{4}|.)/g, (_, code: string) =>
      code.length > 1 ? String.fromCharCode(Number.parseInt(code.slice(1), 16)) : (escapes[code] ?? code),
    );
  }
  if (!/^[+-]?\d/.test(token)) return constants.has(token) ? constants.get(token) : token;
  const digits = token.replace(/[NM]$/, '');
  // A number that is too large for a double stays text, and so keeps all its digits.
  return Math.abs(Number(digits)) <= Number.MAX_SAFE_INTEGER ? Number(digits) : digits;
}
