/**
 * Turns changed nodes into pages in memory: it allocates the pages, splits nodes, and tells parents where their children are. Hot path: it
 * processes every item of every changed page.
 */
import type { Work } from '../../../base/async/work.ts';
import type { FreePages } from './free-pages.ts';
import { type KeyedChild, Node, type Span } from './node.ts';
import { splitPoints } from './split.ts';

/** One page, or several consecutive ones, to be written. */
export interface WrittenPage {
  readonly id: number;
  readonly bytes: Uint8Array;
}

export interface WriteTarget {
  readonly pageSize: number;
  readonly txid: number;
  readonly hasReaders: boolean;
  readonly free: FreePages;
  /** Called for each page that is allocated. */
  onAllocate(page: number): void;
  /** Called when a page has its final bytes. */
  onEncoded(page: WrittenPage): void;
}

/**
 * The number of pages per chunk. Pages are cut from chunks, because thousands of small buffers cost more than their bytes. The chunks of a
 * small commit are small.
 */
const chunkPagesMin = 8;
const chunkPagesMax = 64;
/**
 * The most leaves of one commit that are kept in the cache. This suffices for the last leaf of every bucket, which the next commit will
 * change.
 */
const warmLeavesMax = 64;
/** The writer yields after this many pages, which take a few milliseconds. */
const stepPagesMax = 256;

export class PageWriter {
  /** All pages so far, in the order of their allocation. */
  readonly written: WrittenPage[] = [];
  /** The pages that will be needed soon: branches, and the last page of each changed leaf. */
  readonly warm: WrittenPage[] = [];
  /** The pages that are replaced by the written ones. */
  readonly replaced: Span[] = [];
  highWater: number;
  #warmLeaves = 0;
  #stepPages = 0;
  readonly #target: WriteTarget;
  #chunk: Buffer = Buffer.alloc(0);
  #chunkPages = chunkPagesMin;

  constructor(target: WriteTarget, highWater: number) {
    this.#target = target;
    this.highWater = highWater;
  }

  /** Writes a tree. Returns the page of its root. */
  *writeTree(root: Node, fillPercent: number): Work<number> {
    let node = root;
    for (;;) {
      const pieces: KeyedChild[] = [];
      yield* this.#writeNode(node, fillPercent, pieces);
      const only = pieces.length === 1 ? pieces[0]?.child : null;
      if (typeof only === 'number') return only;
      node = Node.branchOver(pieces);
    }
  }

  /** Writes a node and everything below it, and adds the pages that it becomes to `pieces`. */
  *#writeNode(node: Node, fillPercent: number, pieces: KeyedChild[]): Work<void> {
    if (!node.isLeaf) {
      const children: KeyedChild[] = [];
      for (let i = 0; i < node.count; i++) {
        const child = node.child(i);
        if (typeof child === 'number') children.push({ key: node.key(i), child });
        else yield* this.#writeNode(child, fillPercent, children);
      }
      node.replaceChildren(children);
    }
    if (node.origin !== null) this.replaced.push(node.origin);
    let from = 0;
    for (const to of splitPoints(node, this.#target.pageSize, fillPercent)) {
      const isWarm = !node.isLeaf || (to === node.count && this.#warmLeaves++ < warmLeavesMax);
      pieces.push({ key: node.key(from), child: this.#writePage(node, from, to, isWarm) });
      from = to;
      if (this.#stepPages < stepPagesMax) continue;
      this.#stepPages = 0;
      yield;
    }
  }

  #writePage(node: Node, from: number, to: number, isWarm: boolean): number {
    const { pageSize } = this.#target;
    const span = Math.ceil(node.bytes(from, to) / pageSize);
    const id = this.#allocate(span);
    const bytes = this.#take(span * pageSize);
    node.encode(from, to, bytes, id, span);
    const page = { id, bytes };
    this.#target.onEncoded(page);
    this.#stepPages += span;
    this.written.push(page);
    if (isWarm && span === 1) this.warm.push(page);
    return id;
  }

  #allocate(pages: number): number {
    const { free, txid, hasReaders, onAllocate } = this.#target;
    const found = free.allocate(pages, txid, hasReaders);
    const id = found ?? this.highWater;
    if (found === null) {
      this.highWater += pages;
      free.noteAllocation({ page: id, pages }, txid, hasReaders);
    }
    for (let page = id; page < id + pages; page++) onAllocate(page);
    return id;
  }

  #take(bytes: number): Buffer {
    const chunkBytes = this.#chunkPages * this.#target.pageSize;
    if (bytes > chunkBytes) return Buffer.allocUnsafeSlow(bytes);
    if (this.#chunk.length < bytes) {
      this.#chunk = Buffer.allocUnsafeSlow(chunkBytes);
      this.#chunkPages = Math.min(chunkPagesMax, this.#chunkPages * 2);
    }
    const taken = this.#chunk.subarray(0, bytes);
    this.#chunk = this.#chunk.subarray(bytes);
    return taken;
  }
}
