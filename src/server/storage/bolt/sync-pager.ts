/**
 * Synchronously reads pages of a database that is written in the background. It is for readers that cannot wait. It sees the commit that the
 * writer last told it of. The writer must not reuse pages that `meta` reaches, and must say which pages each commit wrote.
 */
import type { DiskFile } from '../../../base/ports.ts';
import { CorruptDatabaseError } from './errors.ts';
import type { Meta } from './meta.ts';
import type { Span } from './node.ts';
import type { Page } from './page.ts';
import { PageCache } from './page-cache.ts';
import type { PageSums } from './page-sums.ts';
import type { PageRun, PageWindow } from './page-window.ts';
import { assertRead, checkedBytes, type PageSource, runEnd, soundPage } from './pager.ts';

/** The most bytes that are read ahead at once: some thousand records, which takes a fraction of a millisecond. */
export const aheadBytesMax = 256 * 1024;
/** Look-ups count as sequential if they skip fewer pages than this, such as the branches between leaves. */
const skippedPagesMax = 4;

export class SyncPager implements PageSource {
  /** Called for all damage that is found, before the error is thrown. */
  onCorrupt: (error: CorruptDatabaseError) => void = () => undefined;
  readonly path: string;
  readonly pageSize: number;
  readonly sums: PageSums | null;
  readonly #file: DiskFile;
  readonly #cache: PageCache;
  #current: Meta;
  /** Identifies this file at the current commit. */
  #state = Symbol();
  /** What was read ahead without a window. Its memory is never overwritten. A scan in steps finds it again with the cursor of its next step. */
  #ahead: PageRun | null = null;

  constructor(path: string, file: DiskFile, meta: Meta, cacheBytesMax: number, sums: PageSums | null) {
    this.path = path;
    this.#file = file;
    this.pageSize = meta.pageSize;
    this.#current = meta;
    this.#cache = new PageCache(cacheBytesMax);
    this.sums = sums;
  }

  get meta(): Meta {
    return this.#current;
  }

  get highWater(): number {
    return this.#current.highWater;
  }

  /** Lets reads see a later commit. `written` are the pages of all commits since. */
  moveTo(meta: Meta, written: readonly Span[]): void {
    const { highWater } = this.#current;
    for (const { page, pages } of written) {
      // Pages above the old high-water mark were never read.
      for (let id = page; id < Math.min(page + pages, highWater); id++) this.#cache.delete(id);
    }
    this.#state = Symbol();
    this.#current = meta;
  }

  /**
   * Returns a page. Throws a CorruptDatabaseError, which names `bucket` as the reason for reading the page, or the operating system's
   * error.
   */
  load(id: number, bucket: string): Page {
    const cached = this.#cache.get(id);
    if (cached !== null) return cached;
    const page = this.#guard(bucket, () => this.#pageFrom(this.#readPage(id), 0, id));
    this.#cache.add(page);
    return page;
  }

  cached(id: number): Page | null {
    return this.#cache.get(id);
  }

  /**
   * Returns a page as `load` does, but reads a leaf that is not cached into the window. The longer the leaves follow each other in the file,
   * the more of them are read at once.
   */
  loadThrough(window: PageWindow, id: number, bucket: string): Page {
    const cached = this.#cache.get(id);
    if (cached !== null) return cached;
    const page = this.ahead(id, bucket, window) ?? this.#readOn(window, id, bucket);
    return page.isLeaf ? page : this.load(id, bucket);
  }

  /** Reads as many of the pages `ids` as one read of at most `bytesMax` reaches, for `ahead`. They are not cached. */
  readAhead(ids: readonly number[], bytesMax: number, bucket: string, window?: PageWindow): void {
    const [first = 0] = ids;
    const last = ids[runEnd(ids, 0, Math.max(1, Math.floor(bytesMax / this.pageSize))) - 1] ?? first;
    this.#readRun(first, last + 1 - first, bucket, window);
  }

  /** Returns a page if it was read ahead. Throws as `load` does. */
  ahead(id: number, bucket: string, window?: PageWindow): Page | null {
    const run = window === undefined ? this.#ahead : window.run;
    if (run?.state !== this.#state) return null;
    const start = (id - run.first) * this.pageSize;
    return start < 0 || start >= run.bytes.length ? null : this.#pageIn(run, id, bucket);
  }

  #readOn(window: PageWindow, id: number, bucket: string): Page {
    const { first = 0, bytes, checked } = window.run ?? {};
    const before = (bytes?.length ?? 0) / this.pageSize;
    const skipped = id - first - before;
    // Neighbouring leaves tend to have the same size.
    const wanted = skipped >= 0 && skipped < skippedPagesMax ? 2 * before : (checked?.span ?? 1);
    const pages = Math.min(wanted, Math.floor(aheadBytesMax / this.pageSize), this.highWater - id);
    return this.#pageIn(this.#readRun(id, Math.max(1, pages), bucket, window), id, bucket);
  }

  #readRun(first: number, pages: number, bucket: string, window: PageWindow | undefined): PageRun {
    const length = pages * this.pageSize;
    const bytes = window?.take(length) ?? Buffer.allocUnsafeSlow(length);
    this.#guard(bucket, () => this.#fill(bytes, first));
    const run = { state: this.#state, first, bytes, checked: null };
    if (window === undefined) this.#ahead = run;
    else window.run = run;
    return run;
  }

  #pageIn(run: PageRun, id: number, bucket: string): Page {
    if (run.checked?.id !== id) {
      const start = (id - run.first) * this.pageSize;
      run.checked = this.#guard(bucket, () => this.#pageFrom(run.bytes, start, id));
    }
    return run.checked;
  }

  #guard<T>(bucket: string, read: () => T): T {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof CorruptDatabaseError)) throw error;
      const named = error.inBucket(bucket);
      this.onCorrupt(named);
      throw named;
    }
  }

  /** Returns the page that begins at `start` in `read`. If it extends beyond that, the rest is read. */
  #pageFrom(read: Uint8Array, start: number, id: number): Page {
    const first = part(read, start, this.pageSize);
    const length = checkedBytes(this, first, id);
    if (length === first.length) return soundPage(this, first, id);
    const available = read.length - start;
    if (length <= available) return soundPage(this, part(read, start, length), id);
    const bytes = Buffer.allocUnsafeSlow(length);
    bytes.set(part(read, start, available));
    this.#fill(bytes.subarray(available), id + available / this.pageSize);
    return soundPage(this, bytes, id);
  }

  #readPage(id: number): Uint8Array {
    const bytes = Buffer.allocUnsafeSlow(this.pageSize);
    this.#fill(bytes, id);
    return bytes;
  }

  #fill(bytes: Uint8Array, page: number): void {
    assertRead(this, page, this.#file.readNow(bytes, page * this.pageSize), bytes.length);
  }
}

function part(bytes: Uint8Array, start: number, length: number): Uint8Array {
  return length === bytes.length ? bytes : bytes.subarray(start, start + length);
}
