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
import { assertRead, checkedBytes, type PageSource, runEnd, soundPage } from './pager.ts';

export class SyncPager implements PageSource {
  /** Called for all damage that is found, before the error is thrown. */
  onCorrupt: (error: CorruptDatabaseError) => void = () => undefined;
  readonly path: string;
  readonly pageSize: number;
  readonly sums: PageSums | null;
  readonly #file: DiskFile;
  readonly #cache: PageCache;
  #current: Meta;
  /** Consecutive pages that were read ahead, and not checked yet. A scan in steps finds them again with the cursor of its next step. */
  #ahead: { readonly first: number; readonly bytes: Uint8Array } | null = null;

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
    this.#ahead = null;
    this.#current = meta;
  }

  /**
   * Returns a page. Throws a CorruptDatabaseError, which names `bucket` as the reason for reading the page, or the operating system's
   * error.
   */
  load(id: number, bucket: string): Page {
    const cached = this.#cache.get(id);
    if (cached !== null) return cached;
    const page = this.#guard(bucket, () => this.#pageFrom(this.#readPages(id, this.pageSize), id));
    this.#cache.add(page);
    return page;
  }

  cached(id: number): Page | null {
    return this.#cache.get(id);
  }

  /** Reads as many of the pages `ids` as one read of at most `bytesMax` reaches, for `ahead`. They are not cached. */
  readAhead(ids: readonly number[], bytesMax: number, bucket: string): void {
    const [first = 0] = ids;
    const last = ids[runEnd(ids, 0, Math.max(1, Math.floor(bytesMax / this.pageSize))) - 1] ?? first;
    this.#ahead = {
      first,
      bytes: this.#guard(bucket, () => this.#readPages(first, (last + 1 - first) * this.pageSize)),
    };
  }

  /** Returns a page if it was read ahead. Throws as `load` does. */
  ahead(id: number, bucket: string): Page | null {
    if (this.#ahead === null) return null;
    const { first, bytes } = this.#ahead;
    const start = (id - first) * this.pageSize;
    if (start < 0 || start >= bytes.length) return null;
    return this.#guard(bucket, () => this.#pageFrom(bytes.subarray(start), id));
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

  /** Returns the page with which `read` begins. If it extends beyond that, the rest is read. */
  #pageFrom(read: Uint8Array, id: number): Page {
    const first = read.subarray(0, this.pageSize);
    const length = checkedBytes(this, first, id);
    if (length <= read.length) return soundPage(this, length === first.length ? first : read.subarray(0, length), id);
    const bytes = Buffer.allocUnsafeSlow(length);
    bytes.set(read);
    this.#fill(bytes.subarray(read.length), id + read.length / this.pageSize);
    return soundPage(this, bytes, id);
  }

  #readPages(id: number, length: number): Uint8Array {
    const bytes = Buffer.allocUnsafeSlow(length);
    this.#fill(bytes, id);
    return bytes;
  }

  #fill(bytes: Uint8Array, page: number): void {
    assertRead(this, page, this.#file.readNow(bytes, page * this.pageSize), bytes.length);
  }
}
