/**
 * Visits all pages of a tree of buckets, including nested buckets. It checks what a single page cannot show: that keys are in the range
 * that the parent gives the page. It reads many pages at once, without the cache.
 */
import { decodeBucketValue, printName } from './bucket-value.ts';
import { compareBytes } from './bytes.ts';
import { CorruptDatabaseError } from './errors.ts';
import type { Page } from './page.ts';
import type { Pager } from './pager.ts';

export interface Walker {
  /** Called for every page, before its children. Returning false skips everything below the page. */
  visit(page: Page): boolean;
  /** Called for each problem. It may throw to end the walk; otherwise the walk continues elsewhere. */
  fault(error: CorruptDatabaseError): void;
}

/** The range of the keys of a page: from `low` on, and below `high`. */
interface Bounds {
  readonly low: Uint8Array | null;
  readonly high: Uint8Array | null;
}

const unbounded: Bounds = { low: null, high: null };
const readBytesMax = 1024 * 1024;

/** Rejects only with errors of the operating system, and with what `fault` throws. */
export async function walkTree(pager: Pager, root: number, walker: Walker): Promise<void> {
  await new Walk(pager, walker).run([root], [unbounded], null);
}

class Walk {
  readonly #pager: Pager;
  readonly #walker: Walker;

  constructor(pager: Pager, walker: Walker) {
    this.#pager = pager;
    this.#walker = walker;
  }

  /** `bounds` are those of the pages at the same positions in `ids`. `bucket` is the bucket to which they belong, if known. */
  async run(ids: readonly number[], bounds: readonly Bounds[], bucket: string | null): Promise<void> {
    for (let index = 0; index < ids.length;) {
      const pages = await this.#read(ids, index, bucket);
      for (const [i, page] of pages.entries()) {
        if (page !== null && this.#walker.visit(page))
          await this.#descend(page, bounds[index + i] ?? unbounded, bucket);
      }
      index += pages.length;
    }
  }

  /** Reads at least the page at `index`. Returns null for one that cannot be read. */
  async #read(ids: readonly number[], index: number, bucket: string | null): Promise<(Page | null)[]> {
    try {
      return await this.#pager.readRun(ids, index, readBytesMax);
    } catch (error) {
      if (!(error instanceof CorruptDatabaseError)) throw error;
      // The damaged page may be a later one of the run.
      return [await this.#readAlone(ids, index, bucket)];
    }
  }

  async #readAlone(ids: readonly number[], index: number, bucket: string | null): Promise<Page | null> {
    try {
      const [page] = await this.#pager.readRun(ids.slice(index, index + 1), 0, 1);
      return page ?? null;
    } catch (error) {
      if (!(error instanceof CorruptDatabaseError)) throw error;
      this.#walker.fault(bucket === null ? error : error.inBucket(bucket));
      return null;
    }
  }

  async #descend(page: Page, bounds: Bounds, bucket: string | null): Promise<void> {
    this.#checkBounds(page, bounds);
    if (page.isLeaf) {
      for (let i = 0; i < page.count; i++) if (page.isBucket(i)) await this.#descendInto(page, i);
      return;
    }
    const ids: number[] = [];
    const childBounds: Bounds[] = [];
    for (let i = 0; i < page.count; i++) {
      ids.push(page.childPage(i));
      childBounds.push({ low: page.key(i), high: i + 1 < page.count ? page.key(i + 1) : bounds.high });
    }
    await this.run(ids, childBounds, bucket);
  }

  async #descendInto(leaf: Page, index: number): Promise<void> {
    const bucket = decodeBucketValue(leaf.value(index), this.#pager.highWater);
    if (!bucket.ok) this.#fault(leaf, `${printName(leaf.key(index))}: ${bucket.error}`);
    else if (typeof bucket.value.root === 'number')
      await this.run([bucket.value.root], [unbounded], printName(leaf.key(index)));
    else if (hasBucket(bucket.value.root))
      this.#fault(leaf, `${printName(leaf.key(index))} is inline but holds a bucket`);
  }

  #checkBounds(page: Page, { low, high }: Bounds): void {
    if (page.count === 0) return;
    if (low !== null && compareBytes(page.key(0), low) < 0) this.#fault(page, 'its first key is below its parent’s');
    if (high !== null && compareBytes(page.key(page.count - 1), high) >= 0) {
      this.#fault(page, 'its last key is not below the next page’s first');
    }
  }

  #fault(page: Page, found: string): void {
    this.#walker.fault(new CorruptDatabaseError(this.#pager.path, page.id, found));
  }
}

function hasBucket(page: Page): boolean {
  for (let i = 0; i < page.count; i++) if (page.isBucket(i)) return true;
  return false;
}
