/** A write transaction. All its changes get the revision after the current one, and become visible to others when it ends. */
import { invariant } from '../../base/assert.ts';
import type { Work } from '../../base/async/work.ts';
import type { Result } from '../../base/result.ts';
import { sizeKeyValueFields, writeKeyValueFields } from '../../etcd/proto/mvccpb.ts';
import type { KeyIndex } from './key-index.ts';
import type { RecordLog } from './record-log.ts';
import type { Scan } from './scan.ts';
import type { LeaseBook, RangeOptions, RangeResult, RevisionError, StoreTotals, WriteObserver } from './store-types.ts';
import type { ViewedStore } from './store-view.ts';

/** The store as a write transaction sees it. */
interface WriteTarget extends ViewedStore {
  readonly index: KeyIndex;
  readonly log: RecordLog;
  readonly leases: LeaseBook;
  readonly observer: WriteObserver | null;
  readonly totals: StoreTotals;
  readonly keysAtOnce: number;
}

const noBytes = new Uint8Array(0);

export interface DeleteResult {
  readonly deleted: number;
  /** The revision of the transaction if it has changed anything, else the one at which it began. */
  readonly revision: number;
}

/** There is one object per store, which is reused for each transaction. */
export class WriteTxn {
  readonly #store: WriteTarget;
  readonly #advance: (revision: number) => void;
  #isOpen = false;
  #beginRevision = 0;
  #changeCount = 0;
  #ranges = 0;
  #puts = 0;
  #putBytes = 0;
  #deletes = 0;

  constructor(store: WriteTarget, advance: (revision: number) => void) {
    this.#store = store;
    this.#advance = advance;
  }

  /** Called by the store. */
  begin(revision: number): void {
    invariant(!this.#isOpen, 'one write transaction at a time');
    this.#isOpen = true;
    this.#beginRevision = revision;
    this.#changeCount = 0;
    this.#ranges = 0;
    this.#puts = 0;
    this.#putBytes = 0;
    this.#deletes = 0;
  }

  /** The revision that its reads see. It is the next one as soon as anything was changed. */
  get revision(): number {
    return this.#changeCount > 0 ? this.#beginRevision + 1 : this.#beginRevision;
  }

  get compactRevision(): number {
    return this.#store.compactRevision;
  }

  /** Reads a range, including the transaction's own writes. */
  range(options: RangeOptions): Result<RangeResult, RevisionError> {
    this.#ranges++;
    return this.#store.rangeAt(options, this);
  }

  /** See KvStore. */
  few(options: RangeOptions): Result<RangeResult, RevisionError> | null {
    const read = this.#store.fewAt(options, this);
    if (read !== null) this.#ranges++;
    return read;
  }

  /** See KvStore. */
  scan(options: RangeOptions): Result<Scan, RevisionError> {
    this.#ranges++;
    return this.#store.scanAt(options, this);
  }

  /** Sets a key, and returns the revision. The bytes are copied. */
  put(key: Uint8Array, value: Uint8Array, lease: bigint): number {
    invariant(this.#isOpen, 'a put is part of a transaction');
    const { index, log, leases } = this.#store;
    const main = this.#beginRevision + 1;
    const sub = this.#changeCount++;
    index.put(key, main, sub, lease !== 0n);
    const { created, version } = index;
    const writer = log.append(main, sub, false, sizeKeyValueFields(key, created, main, version, value, lease));
    writeKeyValueFields(writer, key, created, main, version, value, lease);
    this.#puts++;
    this.#putBytes += key.length + value.length;
    if (lease !== 0n || index.hadLease) leases.keyLeaseChanged(key, lease);
    return main;
  }

  /** Deletes all existing keys of a range. */
  deleteRange(key: Uint8Array, rangeEnd: Uint8Array): DeleteResult {
    this.#deletes++;
    return { deleted: this.#deletePart(key, rangeEnd, Number.POSITIVE_INFINITY), revision: this.revision };
  }

  /** Does the same with pauses. Others see nothing of it meanwhile. */
  *deleteMany(key: Uint8Array, rangeEnd: Uint8Array): Work<DeleteResult> {
    const { index, keysAtOnce } = this.#store;
    this.#deletes++;
    let deleted = this.#deletePart(key, rangeEnd, keysAtOnce);
    while (index.rest !== null) {
      const from = index.rest;
      yield;
      deleted += this.#deletePart(from, rangeEnd, keysAtOnce);
    }
    return { deleted, revision: this.revision };
  }

  #deletePart(key: Uint8Array, rangeEnd: Uint8Array, keysMax: number): number {
    invariant(this.#isOpen, 'a deletion is part of a transaction');
    const { index, log, leases } = this.#store;
    const main = this.#beginRevision + 1;
    const onDelete = (found: Uint8Array, leased: boolean): number => {
      const sub = this.#changeCount++;
      const writer = log.append(main, sub, true, sizeKeyValueFields(found, 0, 0, 0, noBytes, 0n));
      writeKeyValueFields(writer, found, 0, 0, 0, noBytes, 0n);
      if (leased) leases.keyLeaseChanged(found, 0n);
      return sub;
    };
    return index.deleteRange(key, rangeEnd, main, onDelete, keysMax);
  }

  /** Makes the changes visible. Returns the store's revision. */
  end(): number {
    invariant(this.#isOpen, 'a transaction ends once');
    this.#isOpen = false;
    const { totals, observer } = this.#store;
    if (this.#ranges + this.#puts + this.#deletes > 1) totals.txns++;
    totals.ranges += this.#ranges;
    totals.puts += this.#puts;
    totals.putBytes += this.#putBytes;
    totals.deletes += this.#deletes;
    const revision = this.revision;
    if (this.#changeCount > 0) {
      this.#advance(revision);
      observer?.written(revision);
    }
    return revision;
  }
}
