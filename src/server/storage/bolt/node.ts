/**
 * A page in the form in which a write transaction changes it: its items in arrays. A node may grow far beyond a page, and is split when it
 * is written. Keys and values are views of the original page, or the caller's own bytes. Hot path: `merge` and `encode` process every put.
 */
import { invariant } from '../../../base/assert.ts';
import { compareBytes, writeU16, writeU32, writeU64 } from './bytes.ts';
import { type Edits, mistaken } from './edits.ts';
import { BoltUsageError } from './errors.ts';
import type { Items } from './items.ts';
import { elementBytes, type Page, pageFlags, pageHeaderBytes } from './page.ts';

/** Consecutive pages. */
export interface Span {
  readonly page: number;
  readonly pages: number;
}

/** A subtree: the id of a page on disk, or a node that a write transaction has changed. */
export type Child = number | Node;

/** A subtree with its first key. */
export interface KeyedChild {
  readonly key: Uint8Array;
  readonly child: Child;
}

const noBytes = new Uint8Array(0);

export class Node implements Items<Child> {
  readonly isLeaf: boolean;
  /** The pages that this node replaces, or null if it is new. */
  readonly origin: Span | null;
  /** Whether items were removed, so that the node may be too small to keep. */
  shrunk = false;
  #keys: Uint8Array[] = [];
  /** The values of a leaf. */
  #values: Uint8Array[] = [];
  #flags: number[] = [];
  /** The children of a branch. */
  #children: Child[] = [];

  private constructor(isLeaf: boolean, origin: Span | null) {
    this.isLeaf = isLeaf;
    this.origin = origin;
  }

  static emptyLeaf(origin: Span | null = null): Node {
    return new Node(true, origin);
  }

  /** `names` must ascend, and `values` are the encoded buckets. */
  static leafOfBuckets(names: readonly Uint8Array[], values: readonly Uint8Array[]): Node {
    const node = new Node(true, null);
    for (const [at, name] of names.entries()) node.#push(name, values[at] ?? noBytes, 1);
    return node;
  }

  static branchOver(children: readonly KeyedChild[]): Node {
    const node = new Node(false, null);
    node.replaceChildren(children);
    return node;
  }

  /**
   * Creates a node from a page. A page in the file has its own space. An inline page (id 0) is part of its parent's leaf, and has no space
   * that could be freed.
   */
  static fromPage(page: Page): Node {
    const node = new Node(page.isLeaf, page.id === 0 ? null : { page: page.id, pages: page.span });
    for (let i = 0; i < page.count; i++) {
      node.#keys.push(page.key(i));
      if (page.isLeaf) {
        node.#values.push(page.value(i));
        node.#flags.push(page.isBucket(i) ? 1 : 0);
      } else node.#children.push(page.child(i));
    }
    return node;
  }

  get count(): number {
    return this.#keys.length;
  }

  key(index: number): Uint8Array {
    return this.#keys[index] ?? noBytes;
  }

  value(index: number): Uint8Array {
    return this.#values[index] ?? noBytes;
  }

  isBucket(index: number): boolean {
    return this.#flags[index] === 1;
  }

  child(index: number): Child {
    const child = this.#children[index];
    invariant(child !== undefined, 'a branch has a child for each key');
    return child;
  }

  compareKey(index: number, key: Uint8Array): number {
    return compareBytes(this.key(index), key);
  }

  setChild(index: number, child: Child): void {
    this.#children[index] = child;
  }

  removeChild(index: number): void {
    this.#keys.splice(index, 1);
    this.#children.splice(index, 1);
    this.shrunk = true;
  }

  /** Appends the items of its right neighbour. */
  append(right: Node): void {
    invariant(this.isLeaf === right.isLeaf, 'neighbours are of one kind');
    this.#keys = this.#keys.concat(right.#keys);
    this.#values = this.#values.concat(right.#values);
    this.#flags = this.#flags.concat(right.#flags);
    this.#children = this.#children.concat(right.#children);
  }

  replaceChildren(children: readonly KeyedChild[]): void {
    this.#keys = children.map(({ key }) => key);
    this.#children = children.map(({ child }) => child);
  }

  /**
   * Applies the sorted edits from `from` to `to` to a leaf. Returns whether that changed anything. Throws if an edit treats a bucket as a
   * value, or a value as a bucket.
   */
  merge(edits: Edits, from: number, to: number): boolean {
    const first = edits.keys[from];
    const last = this.#keys.length - 1;
    if (first === undefined) return false;
    return last < 0 || this.compareKey(last, first) < 0
      ? this.#appendEdits(edits, from, to)
      : this.#weave(edits, from, to);
  }

  #appendEdits(edits: Edits, from: number, to: number): boolean {
    const { count } = this;
    for (let i = from; i < to; i++) {
      const value = edits.values[i] ?? null;
      if (value !== null) this.#push(edits.keys[i] ?? noBytes, value, edits.flags[i] ?? 0);
    }
    return this.count > count;
  }

  #weave(edits: Edits, from: number, to: number): boolean {
    const keys = this.#keys;
    const values = this.#values;
    const flags = this.#flags;
    this.#keys = [];
    this.#values = [];
    this.#flags = [];
    let at = 0;
    let changed = false;
    for (let i = from; i < to; i++) {
      const key = edits.keys[i] ?? noBytes;
      const flag = edits.flags[i] ?? 0;
      let order = -1;
      for (; at < keys.length; at++) {
        order = compareBytes(keys[at] ?? noBytes, key);
        if (order >= 0) break;
        this.#push(keys[at] ?? noBytes, values[at] ?? noBytes, flags[at] ?? 0);
      }
      const exists = at < keys.length && order === 0;
      if (exists && flags[at] !== flag) throw new BoltUsageError(mistaken(key));
      if (exists) at++;
      const value = edits.values[i] ?? null;
      if (value !== null) this.#push(key, value, flag);
      else if (exists) this.shrunk = true;
      changed ||= exists || value !== null;
    }
    for (; at < keys.length; at++) this.#push(keys[at] ?? noBytes, values[at] ?? noBytes, flags[at] ?? 0);
    return changed;
  }

  #push(key: Uint8Array, value: Uint8Array, flag: number): void {
    this.#keys.push(key);
    this.#values.push(value);
    this.#flags.push(flag);
  }

  /** Returns the size of an item in a page, in bytes. */
  itemBytes(index: number): number {
    return elementBytes + this.key(index).length + (this.isLeaf ? this.value(index).length : 0);
  }

  /** Returns the size of a page with the items from `from` to `to`, in bytes, without padding. */
  bytes(from = 0, to = this.count): number {
    let sum = pageHeaderBytes;
    for (let i = from; i < to; i++) sum += this.itemBytes(i);
    return sum;
  }

  /**
   * Writes the items from `from` to `to` as the page `id`. It fills all of `into` and is `span` pages long. All children must be pages by
   * now.
   */
  encode(from: number, to: number, into: Uint8Array, id: number, span: number): void {
    writeU64(into, 0, id);
    writeU16(into, 8, this.isLeaf ? pageFlags.leaf : pageFlags.branch);
    writeU16(into, 10, to - from);
    writeU32(into, 12, span - 1);
    let element = pageHeaderBytes;
    let data = element + elementBytes * (to - from);
    for (let i = from; i < to; i++) {
      const key = this.key(i);
      if (this.isLeaf) {
        const value = this.value(i);
        writeU32(into, element, this.#flags[i] ?? 0);
        writeU32(into, element + 4, data - element);
        writeU32(into, element + 8, key.length);
        writeU32(into, element + 12, value.length);
        into.set(key, data);
        into.set(value, data + key.length);
        data += key.length + value.length;
      } else {
        const child = this.child(i);
        invariant(typeof child === 'number', 'children are written before their parent');
        writeU32(into, element, data - element);
        writeU32(into, element + 4, key.length);
        writeU64(into, element + 8, child);
        into.set(key, data);
        data += key.length;
      }
      element += elementBytes;
    }
    into.fill(0, data);
  }
}
