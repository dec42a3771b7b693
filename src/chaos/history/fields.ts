/**
 * Reads the fields of a JSON object. After reporting an error with its field name, the reader continues with a
 * placeholder value, so that one pass finds every error in a file.
 */

import type { JsonObject } from '../../base/json/json-check.ts';
import { isObject } from '../../base/json/json-check.ts';
import { listed } from '../../base/text/english.ts';
import { abridged } from '../../base/text/shortened.ts';

/** Receives the error in a field, such as `kvs[2].value`, and how to correct it. */
export type Report = (field: string, message: string) => void;

export class Fields {
  readonly #object: JsonObject;
  /** Stands before the names of the fields: empty, or `kvs[2].`, for example. */
  readonly #path: string;
  readonly #report: Report;
  readonly #known: string[] = [];

  constructor(object: JsonObject, path: string, report: Report) {
    this.#object = object;
    this.#path = path;
    this.#report = report;
  }

  /** Whether the field has a value. Null does not count, because many programs write it for missing values. */
  has(name: string): boolean {
    return (this.raw(name) ?? null) !== null;
  }

  /** Accepts fields that mean nothing here, because many programs write every field in every line. */
  ignore(...names: readonly string[]): void {
    this.#known.push(...names);
  }

  text(name: string): string {
    const value = this.raw(name);
    if (typeof value === 'string') return value;
    this.#expected(name, 'text', value);
    return '';
  }

  /** Returns an empty text if the field is missing. */
  optionalText(name: string): string {
    return this.has(name) ? this.text(name) : '';
  }

  /** Returns null for null, which stands for a key that does not exist. */
  textOrNull(name: string): string | null {
    return this.raw(name) === null ? null : this.text(name);
  }

  /** A name may also be a number. */
  name(name: string): string {
    const value = this.raw(name);
    if (typeof value === 'string') return value;
    if (typeof value === 'number' && Number.isSafeInteger(value)) return String(value);
    this.#expected(name, 'a string, or an integer below 2^53', value);
    return '';
  }

  /** A time in milliseconds, possibly with a fraction. NaN if there is something else. */
  time(name: string): number {
    const value = this.raw(name);
    if (typeof value === 'number' && value >= 0 && value < Number.POSITIVE_INFINITY) return value + 0; // no -0
    this.#expected(name, 'milliseconds, 0 or more', value);
    return Number.NaN;
  }

  /** A whole number that is at least `min`. */
  whole(name: string, min = 0): number {
    const value = this.raw(name);
    if (typeof value === 'number' && value >= min && Number.isSafeInteger(value)) return value;
    this.#expected(name, `a whole number, ${min} or more`, value);
    return 0;
  }

  /** Returns 0 if the field is missing. */
  optionalWhole(name: string): number {
    return this.has(name) ? this.whole(name) : 0;
  }

  /** Returns false if the field is missing. */
  flag(name: string): boolean {
    const value = this.raw(name);
    if (typeof value === 'boolean' || value === undefined || value === null) return value === true;
    this.#expected(name, 'true or false', value);
    return false;
  }

  /** One of these values. For an invalid value, returns the first. */
  word<const Word extends string>(name: string, words: readonly [Word, ...Word[]]): Word {
    const value = this.raw(name);
    const word = words.find((candidate) => candidate === value);
    if (word !== undefined) return word;
    this.#expected(name, listed(words, 'or'), value);
    return words[0];
  }

  /** A list of objects. Empty if the field is missing. */
  list(name: string): readonly Fields[] {
    const value = this.raw(name) ?? [];
    if (!Array.isArray(value)) {
      this.#expected(name, 'a list', value);
      return [];
    }
    return value.flatMap((object: unknown, at) => {
      if (isObject(object)) return [new Fields(object, `${this.#path}${name}[${at}].`, this.#report)];
      this.#expected(`${name}[${at}]`, 'an object', object);
      return [];
    });
  }

  /** A list of texts. Empty if the field is missing. */
  texts(name: string): readonly string[] {
    const value = this.raw(name) ?? [];
    if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value;
    this.#expected(name, 'a list of strings', value);
    return [];
  }

  /** Returns the field as it is, for a reader that checks it itself. */
  raw(name: string): unknown {
    this.#known.push(name);
    return this.#object[name];
  }

  /** Reports a field whose value does not fit the others. */
  wrong(name: string, message: string): void {
    this.#report(this.#path + name, message);
  }

  /** Reports fields that were never read. They may be misspelt. */
  close(): void {
    for (const name in this.#object) {
      if (this.#known.includes(name)) continue;
      const others = [...new Set(this.#known)].filter((field) => this.#object[field] === undefined);
      this.wrong(name, `unknown field${others.length === 0 ? '' : ` (other valid fields: ${others.join(', ')})`}`);
    }
  }

  #expected(name: string, what: string, value: unknown): void {
    this.wrong(name, value === undefined ? `is missing (expected ${what})` : `expected ${what}, not ${shown(value)}`);
  }
}

const shownMax = 40;

/** Returns a value as JSON, shortened if it is long. */
export function shown(value: unknown): string {
  return abridged(JSON.stringify(value), shownMax);
}
