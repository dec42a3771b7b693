/**
 * Keeps track of the free pages below the high-water mark. Readers of older states may still see a page that a commit frees, and the file
 * still refers to it if that commit turns out not to have reached the disk. So the page is only pending until the next write transaction
 * begins and no reader is left that began between the commits that allocated and freed it.
 *
 * Free pages are bits, which need no merging. A search begins where the last one for the same number of pages ended.
 */
import { invariant } from '../../../base/assert.ts';
import type { Span } from './node.ts';

interface Pending {
  readonly page: number;
  /** The transaction that allocated the page, or 0 if that was before any reader that is now open. */
  readonly allocatedIn: number;
  readonly freedIn: number;
}

export class FreePages {
  #bits: Uint32Array;
  #count = 0;
  /** Pending pages for which no reader is known that sees them. */
  #fresh: Pending[] = [];
  /** Pending pages, by a reader that sees them. They need not be checked while that reader is open. */
  readonly #held = new Map<number, Pending[]>();
  #waiting = 0;
  /** The transactions that allocated pages while there were readers, by page. */
  readonly #allocatedIn = new Map<number, number>();
  /** For each number of consecutive pages, where a search may begin. Valid until a page becomes free. */
  readonly #searchFrom = new Map<number, number>();

  /** All pages up to `highWater` that are not in `used` are free. */
  constructor(used: PageSet, highWater: number) {
    this.#bits = new Uint32Array(Math.ceil(highWater / 32));
    for (let page = 2; page < highWater; page++) if (!used.has(page)) this.#setFree(page);
  }

  /** The number of pages that can be allocated now, without pending ones. */
  get freeCount(): number {
    return this.#count;
  }

  get pendingCount(): number {
    return this.#waiting;
  }

  isFree(page: number): boolean {
    return (((this.#bits[page >>> 5] ?? 0) >>> (page & 31)) & 1) === 1;
  }

  /** Returns the pages that wait for readers or for the next transaction. */
  pendingPages(): number[] {
    return [this.#fresh, ...this.#held.values()].flatMap((pages) => pages.map(({ page }) => page));
  }

  /**
   * Returns the pages below `highWater` that the state of commit `txid` uses. That commit must not be older than the last one. `writing`
   * lists the pages that a commit in progress has allocated.
   */
  usedAt(txid: number, highWater: number, writing: readonly number[]): PageSet {
    const used = new PageSet(highWater);
    for (let word = 0; word < used.bits.length; word++) used.bits[word] = ~(this.#bits[word] ?? 0);
    for (const pages of [this.#fresh, ...this.#held.values()]) {
      for (const { page, freedIn } of pages) if (freedIn <= txid) used.delete(page);
    }
    for (const page of writing) used.delete(page);
    return used;
  }

  /** Allocates the first `pages` consecutive free pages for transaction `txid`. Returns null if there are none. */
  allocate(pages: number, txid: number, hasReaders: boolean): number | null {
    if (this.#count < pages) return null;
    const page = this.#search(pages);
    if (page === null) return null;
    for (let i = 0; i < pages; i++)
      this.#bits[(page + i) >>> 5] = (this.#bits[(page + i) >>> 5] ?? 0) & ~(1 << ((page + i) & 31));
    this.#count -= pages;
    this.noteAllocation({ page, pages }, txid, hasReaders);
    return page;
  }

  /** Records pages that transaction `txid` allocated above the high-water mark. */
  noteAllocation(span: Span, txid: number, hasReaders: boolean): void {
    if (!hasReaders) return;
    for (let i = 0; i < span.pages; i++) this.#allocatedIn.set(span.page + i, txid);
  }

  /** Records that transaction `txid` no longer uses these pages. */
  free(spans: readonly Span[], txid: number): void {
    for (const span of spans) {
      for (let page = span.page; page < span.page + span.pages; page++) {
        if (page < 2 || this.isFree(page)) invariant(false, `page ${page} is freed once`);
        this.#fresh.push({ page, allocatedIn: this.#allocatedIn.get(page) ?? 0, freedIn: txid });
        this.#waiting++;
        this.#allocatedIn.delete(page);
      }
    }
  }

  /** Frees the pending pages that no reader can reach. Each reader is given as the transaction whose state it sees. */
  release(readers: readonly number[]): void {
    this.#forgetAllocations(Math.min(...readers));
    // Usually the oldest reader holds pages for the longest time.
    const oldestFirst = readers.toSorted((a, b) => a - b);
    const loose = this.#fresh;
    this.#fresh = [];
    this.#releaseOrHold(loose, oldestFirst);
    for (const [reader, pages] of this.#held) {
      if (readers.includes(reader)) continue;
      this.#held.delete(reader);
      this.#releaseOrHold(pages, oldestFirst);
    }
  }

  #releaseOrHold(pages: readonly Pending[], readers: readonly number[]): void {
    for (const pending of pages) {
      const holder = readers.find((reader) => pending.allocatedIn <= reader && reader < pending.freedIn);
      if (holder === undefined) {
        this.#setFree(pending.page);
        this.#waiting--;
      } else if (!this.#held.get(holder)?.push(pending)) this.#held.set(holder, [pending]);
    }
    if (pages.length > 0) this.#searchFrom.clear();
  }

  /**
   * Forgets allocations that are older than every reader, because it makes no difference when those pages were allocated. Entries are in
   * the order of their transactions.
   */
  #forgetAllocations(oldestReader: number): void {
    for (const [page, txid] of this.#allocatedIn) {
      if (txid > oldestReader) return;
      this.#allocatedIn.delete(page);
    }
  }

  #setFree(page: number): void {
    const word = page >>> 5;
    if (word >= this.#bits.length) {
      const grown = new Uint32Array(Math.max(word + 1, this.#bits.length * 2));
      grown.set(this.#bits);
      this.#bits = grown;
    }
    this.#bits[word] = (this.#bits[word] ?? 0) | (1 << (page & 31));
    this.#count++;
  }

  #search(pages: number): number | null {
    const end = this.#bits.length * 32;
    let start = this.#searchFrom.get(pages) ?? 2;
    let length = 0;
    for (let page = start; page < end; page++) {
      if ((page & 31) === 0 && this.#bits[page >>> 5] === 0) {
        length = 0;
        page += 31;
        continue;
      }
      if (!this.isFree(page)) {
        length = 0;
        continue;
      }
      if (length === 0) start = page;
      length++;
      if (length === pages) {
        this.#searchFrom.set(pages, page + 1);
        return start;
      }
    }
    this.#searchFrom.set(pages, end);
    return null;
  }
}

/** A set of page ids, with one bit for each. */
export class PageSet {
  readonly bits: Uint32Array;

  constructor(highWater: number) {
    this.bits = new Uint32Array(Math.ceil(highWater / 32));
  }

  has(page: number): boolean {
    return (((this.bits[page >>> 5] ?? 0) >>> (page & 31)) & 1) === 1;
  }

  add(page: number): void {
    this.bits[page >>> 5] = (this.bits[page >>> 5] ?? 0) | (1 << (page & 31));
  }

  delete(page: number): void {
    if (page >>> 5 < this.bits.length) this.bits[page >>> 5] = (this.bits[page >>> 5] ?? 0) & ~(1 << (page & 31));
  }
}
