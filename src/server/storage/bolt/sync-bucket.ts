/** Reads a bucket synchronously: one key, or all keys from a given one on. */
import { decodeBucketValue, printName, type StoredBucket } from './bucket-value.ts';
import { CorruptDatabaseError } from './errors.ts';
import { childIndexFor, indexOf, lowerBound } from './items.ts';
import type { Page } from './page.ts';
import type { PageWindow } from './page-window.ts';
import { aheadBytesMax, type SyncPager } from './sync-pager.ts';

const noBytes = new Uint8Array(0);

export interface NamedBucket extends StoredBucket {
  /** The name in readable form. */
  readonly name: string;
}

/** Returns the value of a key, or null if there is none or it is a bucket. The value is a view of a page, and must not be changed. */
export function getNow(pager: SyncPager, bucket: NamedBucket, key: Uint8Array, window?: PageWindow): Uint8Array | null {
  const leaf = leafFor(pager, bucket, key, window);
  const index = indexOf(leaf, key);
  return index < 0 || leaf.isBucket(index) ? null : leaf.value(index);
}

/** Returns the top-level bucket of that name, or null if there is none. */
export function bucketNow(pager: SyncPager, name: Uint8Array): NamedBucket | null {
  const leaf = leafFor(pager, { root: pager.meta.root, sequence: 0n, name: 'the list of buckets' }, name);
  const index = indexOf(leaf, name);
  if (index < 0 || !leaf.isBucket(index)) return null;
  const decoded = decodeBucketValue(leaf.value(index), pager.highWater);
  if (!decoded.ok) throw new CorruptDatabaseError(pager.path, null, `${printName(name)}: ${decoded.error}`);
  return { root: decoded.value.root, sequence: decoded.value.sequence, name: printName(name) };
}

function leafFor(pager: SyncPager, bucket: NamedBucket, key: Uint8Array, window?: PageWindow): Page {
  let page = rootOf(pager, bucket);
  while (!page.isLeaf) page = childOf(pager, page, childIndexFor(page, key), bucket.name, window);
  return page;
}

function childOf(pager: SyncPager, branch: Page, index: number, bucket: string, window: PageWindow | undefined): Page {
  const id = branch.childPage(index);
  return window === undefined ? pager.load(id, bucket) : pager.loadThrough(window, id, bucket);
}

function rootOf(pager: SyncPager, { root, name }: NamedBucket): Page {
  return typeof root === 'number' ? pager.load(root, name) : root;
}

/** Scans of more pages do not use the cache. Checking for single cached pages would slow them down. */
const shortScanPages = 16;

interface Level {
  readonly page: Page;
  index: number;
}

/**
 * Iterates over a bucket in ascending order, from the first key that is not before `from`. The further it gets, the more it reads ahead,
 * without the cache. Valid until the pager moves, or another read uses its window.
 */
export class SyncCursor {
  /** The page that holds the current pair; see BackendCursor. */
  bytes: Uint8Array = noBytes;
  keyStart = 0;
  valueStart = 0;
  valueEnd = 0;
  readonly #pager: SyncPager;
  readonly #bucketName: string;
  /** Branches from the root down, each with the index of the current child. */
  readonly #branches: Level[] = [];
  #leaf: Page;
  #index: number;
  readonly #window: PageWindow | undefined;
  #pagesAtOnce = 1;

  constructor(pager: SyncPager, bucket: NamedBucket, from: Uint8Array, window?: PageWindow) {
    this.#pager = pager;
    this.#window = window;
    this.#bucketName = bucket.name;
    const leaf = this.#descend(rootOf(pager, bucket), (page) => childIndexFor(page, from));
    this.#leaf = leaf;
    this.#index = lowerBound(leaf, from) - 1;
  }

  /** Moves to the next pair, and returns false after the last. Throws a CorruptDatabaseError or the operating system's error. */
  next(): boolean {
    const moved = this.#advance();
    const leaf = this.#leaf;
    const index = this.#index;
    this.bytes = moved ? leaf.bytes : noBytes;
    this.keyStart = moved ? leaf.keyStart(index) : 0;
    this.valueStart = moved ? this.keyStart + leaf.keySize(index) : 0;
    this.valueEnd = moved ? this.valueStart + leaf.valueSize(index) : 0;
    return moved;
  }

  #advance(): boolean {
    this.#index++;
    while (this.#index >= this.#leaf.count) {
      const leaf = this.#nextLeaf();
      if (leaf === null) {
        this.#index = this.#leaf.count;
        return false;
      }
      this.#leaf = leaf;
      this.#index = 0;
    }
    return true;
  }

  /** Key and value are views of pages, which must not be changed. They are empty if the cursor is not at a pair. */
  get key(): Uint8Array {
    return this.bytes.subarray(this.keyStart, this.valueStart);
  }

  get value(): Uint8Array {
    return this.bytes.subarray(this.valueStart, this.valueEnd);
  }

  #descend(from: Page, indexIn: (branch: Page) => number): Page {
    let page = from;
    while (!page.isLeaf) {
      const index = indexIn(page);
      this.#branches.push({ page, index });
      page = childOf(this.#pager, page, index, this.#bucketName, this.#window);
    }
    return page;
  }

  #nextLeaf(): Page | null {
    const parent = this.#branches.at(-1);
    if (parent === undefined) return null;
    parent.index++;
    if (parent.index < parent.page.count) return this.#leafAhead(parent);
    // Goes up to the first branch that has another child, and down again to its first leaf.
    let level: Level | undefined = parent;
    while (level !== undefined && level.index >= level.page.count) {
      this.#branches.pop();
      level = this.#branches.at(-1);
      if (level !== undefined) level.index++;
    }
    if (level === undefined) return null;
    return this.#descend(this.#pager.load(level.page.childPage(level.index), this.#bucketName), () => 0);
  }

  /** Returns the leaf below the current child of the last branch. The leaves after it are read at the same time. */
  #leafAhead({ page, index }: Level): Page {
    const id = page.childPage(index);
    const pager = this.#pager;
    const cached = this.#pagesAtOnce <= shortScanPages ? pager.cached(id) : null;
    const known = cached ?? pager.ahead(id, this.#bucketName, this.#window);
    if (known !== null) return known;
    const pagesMax = Math.max(1, Math.floor(aheadBytesMax / pager.pageSize));
    this.#pagesAtOnce = Math.min(this.#pagesAtOnce * 2, pagesMax);
    const ids: number[] = [];
    for (let i = index; i < page.count && ids.length < this.#pagesAtOnce; i++) ids.push(page.childPage(i));
    pager.readAhead(ids, aheadBytesMax, this.#bucketName, this.#window);
    return pager.ahead(id, this.#bucketName, this.#window) ?? pager.load(id, this.#bucketName);
  }
}
