/** Ranges of keys, and the order of keys in which they are ranges. */

import { bisect } from '../../../base/algorithms/bisect.ts';
import type { Texts } from '../texts.ts';

export type KeyRange =
  | { readonly type: 'key'; readonly key: string }
  | { readonly type: 'prefix'; readonly prefix: string }
  /** From `from` on, up to but not including `to`. Null means all keys that follow. */
  | { readonly type: 'range'; readonly from: string; readonly to: string | null };

/** Compares keys as etcd does: by their bytes in UTF-8. */
export function compareKeys(a: string, b: string): number {
  const shorter = Math.min(a.length, b.length);
  for (let at = 0; at < shorter; at++) {
    const order = rank(a.charCodeAt(at)) - rank(b.charCodeAt(at));
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/** In UTF-16, characters beyond U+FFFF come before U+E000 to U+FFFF. In UTF-8 they come last. */
function rank(unit: number): number {
  if (unit < 0xd800) return unit;
  return unit >= 0xe000 ? unit - 0x800 : unit + 0x2000;
}

/** The places of keys in a sorted list of all keys. `end` is exclusive. */
export interface KeySpan {
  readonly first: number;
  readonly end: number;
}

export class KeyOrder {
  /** All keys, sorted. */
  readonly #sorted: readonly string[];
  readonly #places: Uint32Array;
  readonly #keys: Uint32Array;

  constructor(keys: Texts) {
    const numbers = Array.from({ length: keys.last }, (_, at) => at + 1);
    numbers.sort((a, b) => compareKeys(keys.textOf(a), keys.textOf(b)));
    this.#keys = Uint32Array.from(numbers);
    this.#sorted = numbers.map((key) => keys.textOf(key));
    this.#places = new Uint32Array(keys.last + 1);
    for (const [place, key] of numbers.entries()) this.#places[key] = place;
  }

  /** Returns the place of a key. */
  placeOf(key: number): number {
    return this.#places[key] as number;
  }

  /** Returns the key at a place. */
  keyAt(place: number): number {
    return this.#keys[place] as number;
  }

  spanOf(range: KeyRange): KeySpan {
    switch (range.type) {
      case 'key': {
        const first = this.#placeWhere((key) => compareKeys(key, range.key) >= 0);
        return { first, end: this.#sorted[first] === range.key ? first + 1 : first };
      }
      case 'prefix':
        return {
          first: this.#placeWhere((key) => compareKeys(key, range.prefix) >= 0),
          end: this.#placeWhere((key) => !key.startsWith(range.prefix) && compareKeys(key, range.prefix) > 0),
        };
      case 'range': {
        const { from, to } = range;
        const first = this.#placeWhere((key) => compareKeys(key, from) >= 0);
        const end = to === null ? this.#sorted.length : this.#placeWhere((key) => compareKeys(key, to) >= 0);
        return { first, end: Math.max(first, end) };
      }
    }
  }

  /** Returns the first place whose key is beyond a boundary. */
  #placeWhere(isBeyond: (key: string) => boolean): number {
    return bisect(0, this.#sorted.length, (place) => !isBeyond(this.#sorted[place] ?? ''));
  }
}
