/**
 * Memory for the pages that one long read passes through. They bypass the page cache, which they would only flush.
 *
 * A window has one owner, such as a scan or a hash, which creates it and passes it to its own reads. Such a read overwrites the pages of the
 * one before, so its result is valid only until the owner's next read. Nothing else writes to the memory, and no cache gets a view of it.
 */
import type { Page } from './page.ts';

/** Consecutive pages that were read, and not checked yet. */
export interface PageRun {
  /** The state of the file in which they were read. They are out of date in any other. */
  readonly state: symbol;
  readonly first: number;
  readonly bytes: Uint8Array;
  /** The page among them that was checked last. */
  checked: Page | null;
}

export class PageWindow {
  /** What the memory holds. Only SyncPager uses this. */
  run: PageRun | null = null;
  #memory: Uint8Array = new Uint8Array(0);

  /** Discards the run, and returns memory for the next one. */
  take(length: number): Uint8Array {
    this.run = null;
    if (length > this.#memory.length) this.#memory = Buffer.allocUnsafeSlow(length);
    return length === this.#memory.length ? this.#memory : this.#memory.subarray(0, length);
  }
}
