/** The committed state, read synchronously: what the member sees of the file between two commits. */
import type { CorruptDatabaseError } from '../bolt/errors.ts';
import type { Meta } from '../bolt/meta.ts';
import type { Span } from '../bolt/node.ts';
import type { PageSums } from '../bolt/page-sums.ts';
import type { PageWindow } from '../bolt/page-window.ts';
import { bucketNow, getNow, type NamedBucket, SyncCursor } from '../bolt/sync-bucket.ts';
import { SyncPager } from '../bolt/sync-pager.ts';
import type { BackendCursor, BucketName } from './backend.ts';
import type { SharedFile } from './shared-file.ts';

/** The state of the file after a commit. */
export interface FileState {
  readonly meta: Meta;
  /** The size of the file up to the last page in use, and the size of the pages in use, in bytes. */
  readonly size: number;
  readonly inUse: number;
}

const noBytes = new Uint8Array(0);
const nothing: BackendCursor = {
  next: () => false,
  key: noBytes,
  value: noBytes,
  bytes: noBytes,
  keyStart: 0,
  valueStart: 0,
  valueEnd: 0,
};

export class CommittedView {
  readonly shared: SharedFile;
  readonly sums: PageSums | null;
  readonly #pager: SyncPager;
  #current: FileState;
  readonly #buckets = new Map<BucketName, NamedBucket | null>();

  constructor(path: string, shared: SharedFile, state: FileState, cacheBytesMax: number, sums: PageSums | null) {
    this.shared = shared;
    this.sums = sums;
    this.#current = state;
    this.#pager = new SyncPager(path, shared.file, state.meta, cacheBytesMax, sums);
  }

  /** Called for each damaged page that a read finds, before the read throws. */
  set onCorrupt(handler: (error: CorruptDatabaseError) => void) {
    this.#pager.onCorrupt = handler;
  }

  get state(): FileState {
    return this.#current;
  }

  moveTo(state: FileState, written: readonly Span[]): void {
    this.#current = state;
    this.#buckets.clear();
    this.#pager.moveTo(state.meta, written);
  }

  /** Throws if the page cannot be read or is damaged. The member must then not go on. */
  get(bucket: BucketName, key: Uint8Array, window?: PageWindow): Uint8Array | null {
    const stored = this.#bucket(bucket);
    return stored === null ? null : getNow(this.#pager, stored, key, window);
  }

  seek(bucket: BucketName, from: Uint8Array, window?: PageWindow): BackendCursor {
    const stored = this.#bucket(bucket);
    return stored === null ? nothing : new SyncCursor(this.#pager, stored, from, window);
  }

  /** Returns null in a file that the engine has not completed yet. */
  #bucket(name: BucketName): NamedBucket | null {
    const known = this.#buckets.get(name);
    if (known !== undefined) return known;
    const found = bucketNow(this.#pager, Buffer.from(name));
    this.#buckets.set(name, found);
    return found;
  }
}
