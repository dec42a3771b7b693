/** The changes of keys that a history proves, with the revisions at which they happened. Hot path: see tables.ts. */
import { countBelow } from '../sort-numbers.ts';
import { doubled } from './tables.ts';

const rowsMin = 1024;

export interface ChangeRow {
  readonly revision: number;
  readonly key: number;
  /** 0 if the key was deleted. */
  readonly value: number;
  /** 0 if the key did not exist before, `unknownValue` (key-states.ts) if that is not known. */
  readonly previous: number;
  /** Whether the key had a lease before. */
  readonly hadLease: boolean;
  /** The last revision at which the key is known to have had the previous value. */
  readonly seenRevision: number;
  /** Whether this happened for certain. A delete of a range may have met keys of which nobody knows whether they existed. */
  readonly isCertain: boolean;
  /** Whether it happened at `revision`. Otherwise it happened at some revision after `seenRevision`, up to that one. */
  readonly isExact: boolean;
}

const leaseFlag = 1;
const certainFlag = 2;
const exactFlag = 4;

/** In the order of their revisions. */
export class Changes {
  count = 0;
  #revisions = new Float64Array(rowsMin);
  #keys = new Uint32Array(rowsMin);
  #values = new Uint32Array(rowsMin);
  #previous = new Uint32Array(rowsMin);
  #seenRevisions = new Float64Array(rowsMin);
  #flags = new Uint8Array(rowsMin);

  add({ revision, key, value, previous, hadLease, seenRevision, isCertain, isExact }: ChangeRow): void {
    if (this.count === this.#keys.length) {
      this.#revisions = doubled(this.#revisions);
      this.#keys = doubled(this.#keys);
      this.#values = doubled(this.#values);
      this.#previous = doubled(this.#previous);
      this.#seenRevisions = doubled(this.#seenRevisions);
      this.#flags = doubled(this.#flags);
    }
    this.#revisions[this.count] = revision;
    this.#keys[this.count] = key;
    this.#values[this.count] = value;
    this.#previous[this.count] = previous;
    this.#seenRevisions[this.count] = seenRevision;
    this.#flags[this.count] = (hadLease ? leaseFlag : 0) | (isCertain ? certainFlag : 0) | (isExact ? exactFlag : 0);
    this.count++;
  }

  revisionOf(change: number): number {
    return this.#revisions[change] as number;
  }

  keyOf(change: number): number {
    return this.#keys[change] as number;
  }

  valueOf(change: number): number {
    return this.#values[change] as number;
  }

  previousOf(change: number): number {
    return this.#previous[change] as number;
  }

  hadLease(change: number): boolean {
    return ((this.#flags[change] as number) & leaseFlag) !== 0;
  }

  seenRevisionOf(change: number): number {
    return this.#seenRevisions[change] as number;
  }

  isCertain(change: number): boolean {
    return ((this.#flags[change] as number) & certainFlag) !== 0;
  }

  isExact(change: number): boolean {
    return ((this.#flags[change] as number) & exactFlag) !== 0;
  }

  /** Returns the first change at this revision or later. */
  firstFrom(revision: number): number {
    return countBelow(this.#revisions.subarray(0, this.count), revision);
  }
}
