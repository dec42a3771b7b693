/**
 * Reads a range of many keys in parts. Between two parts the store may change in any way, but all parts are read at one revision. Later
 * writes have later revisions, and compactions that would delete what is still to be read wait until the scan is closed.
 */
import type { EncodedKeyValue } from '../../etcd/proto/mvccpb.ts';
import type { KeyIndex } from './key-index.ts';
import { type RecordLog, ScanMemory } from './record-log.ts';
import { RevisionList } from './revision-list.ts';
import type { RangeOptions } from './store-types.ts';

export interface ScanScope {
  readonly index: KeyIndex;
  readonly log: RecordLog;
  /** The revision that is read. */
  readonly at: number;
  /** The current revision, whichever one is read. */
  readonly current: number;
  /** The number of keys that one part looks at. */
  readonly keysAtOnce: number;
  /** Allows compactions to continue. */
  unpin(): void;
}

export class Scan {
  /** The number of keys in the range, including those beyond the limit, as far as `findSome` has got. */
  count = 0;
  readonly #scope: ScanScope;
  readonly #options: RangeOptions;
  readonly #found = new RevisionList();
  readonly #memory = new ScanMemory();
  #from: Uint8Array;

  constructor(scope: ScanScope, options: RangeOptions) {
    this.#scope = scope;
    this.#options = options;
    this.#from = options.key;
  }

  get revision(): number {
    return this.#scope.current;
  }

  get keysAtOnce(): number {
    return this.#scope.keysAtOnce;
  }

  /** The number of key-values found, at most the limit. */
  get length(): number {
    return this.#found.length;
  }

  /** Looks at some keys. Returns true once that was all. */
  findSome(): boolean {
    const { index, at, keysAtOnce } = this.#scope;
    const { rangeEnd, limit, countOnly } = this.#options;
    const wanted = countOnly ? 0 : limit <= 0 ? Number.POSITIVE_INFINITY : limit;
    this.count += index.range(this.#from, rangeEnd, at, wanted, this.#found, keysAtOnce);
    if (index.rest === null) return true;
    this.#from = index.rest;
    return false;
  }

  /** Returns the key-value at a position in key order. Valid until the next call, or the end of the event loop's turn. */
  read(place: number): EncodedKeyValue {
    return this.#scope.log.read(this.#found.mains[place] as number, this.#found.subs[place] as number, this.#memory);
  }

  /** Must be called once by whoever opened the scan. */
  close(): void {
    this.#scope.unpin();
  }
}
