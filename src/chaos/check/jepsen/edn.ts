/**
 * Reads a sequence of maps in EDN or JSON, with or without a list around them. It takes one line at a time and passes on each map at once,
 * so a long history is never in memory as a whole. Keywords and symbols become text, sets and lists become arrays, and tags are dropped.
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

/** Matches a text with the colon that JSON has after a key, a bracket, `#_`, a comment, a word, or the start of a text without an end. */
const tokens =
  /"[^"\\]*(?:\\.[^"\\]*)*"(?::|\s+:(?![^\s"[{]))?|#[{_]|[[\]{}()]|;.*|(?:\\.|[^\s,"[\]{}();])[^\s,"[\]{}();]*|"/g;
const closers = new Map(Object.entries({ '{': '}', '#{': '#}', '[': ']', '(': ')' }));
const constants = new Map(Object.entries({ nil: null, null: null, true: true, false: false }));
const depthMax = 100;

export class EdnReader {
  readonly #take: (map: EdnMap, line: number) => void;
  readonly #outer: Collection[] = [];
  #open: Collection = { closer: '', line: 0, items: [], discards: 0 };

  constructor(take: (map: EdnMap, line: number) => void) {
    this.#take = take;
  }

  /** The line of a bracket that is still open, or null. */
  get openLine(): number | null {
    return this.#outer.length === 0 ? null : this.#open.line;
  }

  /** Throws if the line is neither EDN nor JSON. */
  push(text: string, line: number): void {
    for (const [token] of text.matchAll(tokens)) {
      const closer = token.length > 2 ? undefined : closers.get(token);
      if (closer !== undefined) {
        if (this.#outer.push(this.#open) > depthMax) throw new Error(`more than ${depthMax} brackets are open`);
        this.#open = { closer, line, items: [], discards: 0 };
      } else if (token === '}' || token === ']' || token === ')') this.#close(token);
      else if (token === '#_') this.#open.discards++;
      else if (token[0] !== ';' && (token[0] !== '#' || token[1] === '#')) this.#add(scalarOf(token));
    }
  }

  #close(bracket: string): void {
    const { closer, items, line } = this.#open;
    const outer = this.#outer.pop();
    if (outer === undefined || !closer.endsWith(bracket)) throw new Error(`${bracket} closes nothing that is open`);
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
  if (token === '"') throw new Error('a text does not end on its line');
  if (token[0] === '"') {
    const text = token.slice(1, token.lastIndexOf('"'));
    return text.includes('\\') ? JSON.parse(`"${text}"`) : text;
  }
  if (!/^[+-]?\d/.test(token)) return constants.has(token) ? constants.get(token) : token;
  const digits = token.replace(/[NM]$/, '');
  // A number that is too large for a double stays text, and so keeps all its digits.
  return Math.abs(Number(digits)) <= Number.MAX_SAFE_INTEGER ? Number(digits) : digits;
}
