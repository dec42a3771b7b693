/** Reads a tree: one key, or all keys in a range. The tree may contain both pages on disk and changed nodes in memory. */
import { compareBytes } from './bytes.ts';
import { childIndexFor, type Items, indexOf, lowerBound } from './items.ts';
import type { Child } from './node.ts';
import type { Page } from './page.ts';
import type { Pager } from './pager.ts';

export interface Tree {
  readonly pager: Pager;
  root(): Items<Child> | Promise<Items<Child>>;
  load(child: Child): Items<Child> | Promise<Items<Child>>;
}

/** An item as it is stored. The bytes are views, which must not be changed. Copy what must be kept for long. */
export interface Item {
  readonly value: Uint8Array;
  readonly isBucket: boolean;
}

export async function findItem(tree: Tree, key: Uint8Array): Promise<Item | null> {
  let items = await tree.root();
  while (!items.isLeaf) {
    const child = tree.load(items.child(childIndexFor(items, key)));
    items = child instanceof Promise ? await child : child;
  }
  const index = indexOf(items, key);
  return index < 0 ? null : { value: items.value(index), isBucket: items.isBucket(index) };
}

/** Resolves to the greatest key, or to null if there is none. Leaves may be empty. */
export async function lastKey(tree: Tree, below = tree.root()): Promise<Uint8Array | null> {
  const items = await below;
  for (let index = items.count - 1; index >= 0; index--) {
    const key = items.isLeaf ? items.key(index) : await lastKey(tree, tree.load(items.child(index)));
    if (key !== null) return key;
  }
  return null;
}

/** The keys from `from` on and below `to`. Null means no bound. */
export interface KeyRange {
  readonly from: Uint8Array | null;
  readonly to: Uint8Array | null;
}

/** Receives the items in order. Returning false ends the scan. The bytes are views as in `Item`. */
export type Visit = (key: Uint8Array, value: Uint8Array, isBucket: boolean) => boolean;

/** Visits a range in ascending order. A long scan reads ahead, without the cache. */
export async function scanTree(tree: Tree, range: KeyRange, visit: Visit): Promise<void> {
  await new Scan(tree, range, visit).run(await tree.root());
}

/** The most bytes that a scan reads at once. It holds this much for each level of the tree. */
const windowBytesMax = 1024 * 1024;
const shortScanPages = 16;

class Scan {
  readonly #tree: Tree;
  readonly #range: KeyRange;
  readonly #visit: Visit;
  /** The number of pages to read at once. It doubles during the scan, so that a short scan reads no more than it needs. */
  #window = 1;

  constructor(tree: Tree, range: KeyRange, visit: Visit) {
    this.#tree = tree;
    this.#range = range;
    this.#visit = visit;
  }

  /** Returns false once the visitor has ended the scan. */
  async run(branch: Items<Child>): Promise<boolean> {
    if (branch.isLeaf) return this.#scanLeaf(branch);
    const { from, to } = this.#range;
    const start = from === null ? 0 : childIndexFor(branch, from);
    const end = to === null ? branch.count : Math.max(start + 1, lowerBound(branch, to));
    for (let index = start; index < end;) {
      const children = await this.#children(branch, index, end);
      for (const child of children) {
        if (!(child.isLeaf ? this.#scanLeaf(child) : await this.run(child))) return false;
      }
      index += children.length;
    }
    return true;
  }

  #scanLeaf(leaf: Items<Child>): boolean {
    const { from, to } = this.#range;
    for (let index = from === null ? 0 : lowerBound(leaf, from); index < leaf.count; index++) {
      const key = leaf.key(index);
      if (to !== null && compareBytes(key, to) >= 0) return false;
      if (!this.#visit(key, leaf.value(index), leaf.isBucket(index))) return false;
    }
    return true;
  }

  /** Returns at least the child at `index`, and those that can be read at the same time. */
  async #children(branch: Items<Child>, index: number, end: number): Promise<Items<Child>[]> {
    const { pager } = this.#tree;
    const ids: number[] = [];
    for (let i = index; i < end && ids.length < this.#window; i++) {
      const child = branch.child(i);
      if (typeof child !== 'number') break;
      // Checking for single cached pages would slow down a long scan.
      if (this.#window <= shortScanPages && pager.cached(child) !== null) break;
      ids.push(child);
    }
    if (ids.length <= 1) {
      this.#window = ids.length === 0 ? this.#window : this.#nextWindow();
      return [await this.#tree.load(branch.child(index))];
    }
    const pages: Page[] = await pager.readRun(ids, 0, this.#window * pager.pageSize);
    this.#window = this.#nextWindow();
    return pages;
  }

  #nextWindow(): number {
    return Math.min(this.#window * 2, Math.max(1, Math.floor(windowBytesMax / this.#tree.pager.pageSize)));
  }
}
