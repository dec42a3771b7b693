/** The state that the readers of all connections share. It reduces values to what a `Write` may contain. Pure. */
import { createHash } from 'node:crypto';
import { plainText } from '../../base/text/plain-text.ts';
import type { Digest, Unchecked, Write } from '../model/write.ts';
import { jsonFields, unorderedText } from './json-fields.ts';
import { keyPattern } from './labels.ts';
import { remember } from './remember.ts';

const actionIdRange = 1_000_000;
const actionIdsMax = 16;
/** ISO 8601, the same without separators, or a Unix time from 2020 to 2049 in seconds or a fraction of them. */
const time =
  /^["']?(?:\d{4}-\d\d-\d\d[ T]\d\d:\d\d[\d:. +Z-]*|20\d{12}|(?:1[6-9]|2[0-4])\d{8}(?:\d{3}){0,3}(?:\.\d+)?)["']?$/;
/** Unlike an id or a time, such a value is the same for each job: a state, or an operation. */
const plainWord = /^'?[a-z_]{2,32}'?$/i;
const nameCharsMax = 200;
/** Covers all time zones, and the length of a search. */
const clockToleranceMs = 86_400_000;

/** All texts are in Latin-1, with one character for each byte. */
export class WriteContext {
  /** Whether writes get `columnValues`, which costs a hash for each column. */
  comparesColumns = false;
  readonly #salt: string;
  readonly #firstActionId: number;
  readonly #startedAtMs: number;
  readonly #hideCredentials: (text: string) => string;
  readonly #idempotencyKeys = new Map<Digest, true>();
  #lastTransaction = 0;
  #lastUnique = 0;

  /** `startedAtMs` is a Unix time. */
  constructor(salt: string, firstActionId: number, startedAtMs: number, hideCredentials: (text: string) => string) {
    this.#salt = salt;
    this.#firstActionId = firstActionId;
    this.#startedAtMs = startedAtMs;
    this.#hideCredentials = hideCredentials;
  }

  digest(values: readonly string[]): Digest {
    const text = values.map((value) => `${value.length}:${value}`).join('');
    return createHash('sha256').update(this.#salt).update(text, 'latin1').digest('base64url');
  }

  /** Describes an unreadable statement or script. `text` identifies it without its values. */
  statement(text: string, values: readonly string[]): Pick<Unchecked, 'statement' | 'valueBytes'> {
    return {
      statement: this.digest([text, ...values.filter((value) => plainWord.test(value))]),
      valueBytes: values.reduce((sum, { length }) => sum + length, 0),
    };
  }

  /** Returns a digest that equals no other. */
  uniqueDigest(): Digest {
    return `#${++this.#lastUnique}`;
  }

  /**
   * Each column comes with the parts of its value. A key of etcd or Redis has one column, without a name.
   * The fields of a JSON document are further columns.
   */
  columnValues(
    columns: () => readonly (readonly [name: string, parts: readonly string[]])[],
  ): Pick<Write, 'columnValues'> {
    if (!this.comparesColumns) return {};
    const all = columns().flatMap(([name, parts]) => {
      const fields = parts.flatMap(jsonFields);
      // Two correct writes in one millisecond must not make the whole document look like a lost update.
      const times = fields.flatMap(([, value]) => (time.test(value) ? value : []));
      const withoutTimes = (part: string): string => times.reduce((rest, value) => rest.replace(value, ''), part);
      return [
        [name, fields.length === 0 ? parts : parts.map(withoutTimes).map(unorderedText)] as const,
        ...fields.map(([path, value]) => [[name || [], path].flat().join('.'), [value]] as const),
      ];
    });
    return {
      columnValues: all.map(([name, parts]) => {
        const column = [this.name(name), this.digest(parts)] as const;
        return parts.some((part) => time.test(part)) ? [...column, true] : column;
      }),
    };
  }

  /** Whether a number is today's time: a Unix time in seconds or a fraction of them, or `YYYYMMDDhhmmss`. */
  isCurrentTime(text: string): boolean {
    const digits = /^'?(\d{14}|\d{10}(?:\d{3}){0,3})(?:\.\d+)?'?$/.exec(text)?.[1];
    if (digits === undefined) return false;
    const ms =
      digits.length === 14
        ? Date.parse(digits.replace(/(....)(..)(..)(..)(..)(..)/, '$1-$2-$3T$4:$5:$6Z'))
        : Number(digits.slice(0, 10)) * 1000;
    return Math.abs(ms - this.#startedAtMs) < clockToleranceMs;
  }

  /** Returns the `known` ids and those that occur in these values. Of a document that collects ids, it returns the latest. */
  actionIdsIn(values: readonly string[], known: readonly number[] = []): Pick<Write, 'actionIds'> {
    const ids = new Set(known);
    for (const [digits] of values.join(' ').matchAll(/\d+/g)) {
      const offset = Number(digits) - this.#firstActionId;
      if (offset >= 0 && offset < actionIdRange) ids.add(Number(digits));
    }
    return ids.size === 0 ? {} : { actionIds: [...ids].sort((a, b) => a - b).slice(-actionIdsMax) };
  }

  /** Returns a printable copy of a name. A substring would keep its whole statement in memory. */
  name(text: string): string {
    return plainText(this.#hideCredentials(Buffer.from(text, 'latin1').toString()).slice(0, nameCharsMax));
  }

  /** Describes a key of etcd or Redis. */
  key(key: string): Pick<Write, 'target' | 'key'> {
    return { target: keyPattern(this.name(key)), key: this.digest([key]) };
  }

  nextTransaction(): number {
    return ++this.#lastTransaction;
  }

  /** Returns false if a request with this `Idempotency-Key` has succeeded before. */
  claimIdempotencyKey(key: Digest): boolean {
    const isNew = !this.#idempotencyKeys.has(key);
    remember(this.#idempotencyKeys, key, true);
    return isNew;
  }
}
