/** A view of the database after one commit. It stays the same while the transaction is open, whatever is written meanwhile. */
import { invariant } from '../../../base/assert.ts';
import { decodeBucketValue, printName, type StoredBucket } from './bucket-value.ts';
import { BoltUsageError, CorruptDatabaseError } from './errors.ts';
import type { Items } from './items.ts';
import type { Meta } from './meta.ts';
import type { Child } from './node.ts';
import type { Pager } from './pager.ts';
import { findItem, type KeyRange, scanTree, type Tree, type Visit } from './tree.ts';

export class ReadTx {
  readonly meta: Meta;
  /** The bucket that contains the top-level buckets. */
  readonly root: ReadBucket;
  readonly #onClose: () => void;
  #open = true;

  constructor(pager: Pager, meta: Meta, onClose: () => void) {
    this.meta = meta;
    this.#onClose = onClose;
    const assertOpen = () => {
      if (!this.#open) throw new BoltUsageError('the transaction is closed');
    };
    this.root = new ReadBucket(pager, { root: meta.root, sequence: meta.rootSequence }, assertOpen);
  }

  /** Resolves to null if there is no such bucket. */
  bucket(name: Uint8Array): Promise<ReadBucket | null> {
    return this.root.bucket(name);
  }

  /**
   * Allows the pages that only this transaction sees to be reused. Buckets of the transaction must not be used after this.
   * Idempotent.
   */
  close(): void {
    if (!this.#open) return;
    this.#open = false;
    this.#onClose();
  }
}

/** A bucket that can be read. All bytes that it returns are views: they must not be changed, and they keep their page in memory. */
export class ReadBucket implements Tree {
  readonly pager: Pager;
  readonly sequence: bigint;
  readonly #stored: StoredBucket;
  readonly #assertOpen: () => void;

  constructor(pager: Pager, stored: StoredBucket, assertOpen: () => void) {
    this.pager = pager;
    this.#stored = stored;
    this.sequence = stored.sequence;
    this.#assertOpen = assertOpen;
  }

  /** Resolves to the value, or to null if there is none or it is a bucket. */
  async get(key: Uint8Array): Promise<Uint8Array | null> {
    const item = await findItem(this, key);
    return item === null || item.isBucket ? null : item.value;
  }

  /** Resolves to null if this bucket contains no bucket of that name. */
  async bucket(name: Uint8Array): Promise<ReadBucket | null> {
    const item = await findItem(this, name);
    if (item === null || !item.isBucket) return null;
    const decoded = decodeBucketValue(item.value, this.pager.highWater);
    if (!decoded.ok) throw new CorruptDatabaseError(this.pager.path, null, `${printName(name)}: ${decoded.error}`);
    return new ReadBucket(this.pager, decoded.value, this.#assertOpen);
  }

  /** Visits a range of items in order, many per turn of the event loop. */
  scan(range: KeyRange, visit: Visit): Promise<void> {
    return scanTree(this, range, visit);
  }

  root(): Items<Child> | Promise<Items<Child>> {
    this.#assertOpen();
    const { root } = this.#stored;
    return typeof root === 'number' ? this.pager.load(root) : root;
  }

  load(child: Child): Items<Child> | Promise<Items<Child>> {
    this.#assertOpen();
    invariant(typeof child === 'number', 'a read transaction sees pages only');
    return this.pager.load(child);
  }
}
