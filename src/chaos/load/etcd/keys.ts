/** The names of the keys that a load uses. All begin with its prefix, so they are apart from those of the application under test. */

export interface RequestRange {
  readonly key: string;
  /** The first key after the range. */
  readonly rangeEnd: string;
}

/** Enough digits for the keys to be in the order of their numbers. */
const digits = 7;
const pageKeys = 10;

export class LoadKeys {
  readonly all: RequestRange;
  /** How many keys the operations share. */
  readonly count: number;
  readonly #prefix: string;

  /** `above` is empty, or ends with a slash. */
  constructor(count: number, above = '') {
    this.count = count;
    this.#prefix = `${above}load/`;
    this.all = rangeOf(this.#prefix);
  }

  name(number: number): string {
    return `${this.#prefix}keys/${String(number).padStart(digits, '0')}`;
  }

  /** Returns the name of a key that has a lease. */
  leased(name: string): string {
    return `${this.#prefix}leased/${name}`;
  }

  lock(number: number): string {
    return `${this.#prefix}locks/${number}`;
  }

  /** Returns the range of keys that a key is read with. These ranges do not overlap. */
  page(number: number): RequestRange {
    const first = number - (number % pageKeys);
    return { key: this.name(first), rangeEnd: this.name(Math.min(first + pageKeys, this.count)) };
  }

  /** Returns ranges that together have all keys, for the last reads. */
  everyPage(): RequestRange[] {
    const pages = Array.from({ length: Math.ceil(this.count / pageKeys) }, (_, page) => this.page(page * pageKeys));
    return [...pages, rangeOf(this.leased('')), rangeOf(`${this.#prefix}fenced/`)];
  }
}

/** Returns the key that only the holder of a lock writes. */
export function fencedKey(lock: string): string {
  return lock.replace(/locks(?=\/\d+$)/, 'fenced');
}

/** Returns the range of all keys with a prefix, which must end with a slash. */
function rangeOf(prefix: string): RequestRange {
  return { key: prefix, rangeEnd: `${prefix.slice(0, -1)}0` };
}
