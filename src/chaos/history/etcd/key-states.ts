/** The state of each key at one revision of a replay, and the operation that shows it. Hot path: see tables.ts. */
import type { KeyOrder, KeySpan } from './key-range.ts';
import { LiveKeys } from './live-keys.ts';
import { noOperation } from './revision-order.ts';

/** The key may have any value, or may not exist. */
export const unknownValue = 2 ** 32 - 1;

/** The key may have some lease. It may disappear at any time, but that says nothing about a certain lease. */
export const someLease = 2 ** 32 - 1;

/** A state of a key, and where it comes from. */
export interface KeyState {
  /** 0 if the key does not exist. */
  readonly value: number;
  /** 0 if it is not known. */
  readonly modRevision: number;
  /** 0 if it is not known. */
  readonly createRevision: number;
  /** 0 if the key has none. */
  readonly lease: number;
  /** The operation that has written it, or `noOperation`. */
  readonly writer: number;
}

/** The state of a key that does not exist. */
export const gone: KeyState = { value: 0, modRevision: 0, createRevision: 0, lease: 0, writer: noOperation };
/** The state of a key of which nothing is known. */
export const unknownState: KeyState = { ...gone, value: unknownValue, lease: someLease };

export class KeyStates {
  readonly #values: Uint32Array;
  readonly #modRevisions: Float64Array;
  readonly #createRevisions: Float64Array;
  readonly #leases: Uint32Array;
  readonly #writers: Int32Array;
  readonly #seenRevisions: Float64Array;
  readonly #seenBy: Int32Array;
  readonly #keyOrder: KeyOrder | null;
  /** The keys that exist, and those of which nothing is known. */
  readonly #possible: LiveKeys;

  /** With a key order, the keys of ranges are counted. */
  constructor(keys: number, initial: KeyState, keyOrder: KeyOrder | null) {
    this.#values = new Uint32Array(keys + 1).fill(initial.value);
    this.#modRevisions = new Float64Array(keys + 1);
    this.#createRevisions = new Float64Array(keys + 1);
    this.#leases = new Uint32Array(keys + 1).fill(initial.lease);
    this.#writers = new Int32Array(keys + 1).fill(noOperation);
    this.#seenRevisions = new Float64Array(keys + 1);
    this.#seenBy = new Int32Array(keys + 1).fill(noOperation);
    this.#keyOrder = keyOrder;
    this.#possible = new LiveKeys(keyOrder === null ? 0 : keys);
    for (let place = 0; keyOrder !== null && initial.value !== 0 && place < keys; place++) this.#possible.add(place, 1);
  }

  set(key: number, state: KeyState): void {
    if (this.#keyOrder !== null) {
      const difference = Number(state.value !== 0) - Number(this.valueOf(key) !== 0);
      if (difference !== 0) this.#possible.add(this.#keyOrder.placeOf(key), difference);
    }
    this.#values[key] = state.value;
    this.#modRevisions[key] = state.modRevision;
    this.#createRevisions[key] = state.createRevision;
    this.#leases[key] = state.lease;
    this.#writers[key] = state.writer;
  }

  /** Records that an operation has found the key as it is here, at this revision. */
  see(key: number, revision: number, operation: number): void {
    this.#seenRevisions[key] = revision;
    this.#seenBy[key] = operation;
  }

  valueOf(key: number): number {
    return this.#values[key] as number;
  }

  modRevisionOf(key: number): number {
    return this.#modRevisions[key] as number;
  }

  createRevisionOf(key: number): number {
    return this.#createRevisions[key] as number;
  }

  leaseOf(key: number): number {
    return this.#leases[key] as number;
  }

  writerOf(key: number): number {
    return this.#writers[key] as number;
  }

  /** Returns the last revision at which the key is known to have been as it is here. */
  seenRevisionOf(key: number): number {
    return this.#seenRevisions[key] as number;
  }

  /** Returns the operation that saw the key at the revision that `seenRevisionOf` returns. */
  seenByOf(key: number): number {
    return this.#seenBy[key] as number;
  }

  /** Returns the keys of a range that exist, and those of which nothing is known. */
  possibleIn(span: KeySpan): number[] {
    return this.#possible.placesIn(span).map((place) => this.#keyOrder?.keyAt(place) ?? 0);
  }

  /** Returns how many keys `possibleIn` would return. */
  countIn(span: KeySpan): number {
    return this.#possible.countIn(span);
  }
}

/** Whether a key with this value exists for certain. */
export function isLive(value: number): boolean {
  return value !== 0 && value !== unknownValue;
}
