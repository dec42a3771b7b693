/**
 * The index of the store: the revisions of every key since the last compaction. It is used to look up ranges of keys at any revision. The
 * records themselves are in the record log.
 *
 * Hot path: see page-tree.ts and key-entries.ts, which it combines.
 */
import { invariant } from '../../base/assert.ts';
import { KeyEntries } from './key-entries.ts';
import { compareKeys, isOpenEnd } from './key-range.ts';
import { PageTree } from './page-tree.ts';
import type { RevisionList } from './revision-list.ts';
import { summaryUnknown } from './slotted-pages.ts';

/** The position of a walk over all keys: the key to continue from, or null before the first. */
export interface IndexCursor {
  key: Uint8Array | null;
}

export class KeyIndex {
  /** The revision that the last successful `find` found. */
  get foundMain(): number {
    return this.#entries.foundMain;
  }

  get foundSub(): number {
    return this.#entries.foundSub;
  }

  /** Valid after `put`: see KeyEntries. */
  get created(): number {
    return this.#entries.created;
  }

  get version(): number {
    return this.#entries.version;
  }

  get hadLease(): boolean {
    return this.#entries.hadLease;
  }

  /** Where a range that is processed in parts continues, or null if the last part was its end. */
  rest: Uint8Array | null = null;
  #liveKeys = 0;
  /** The bounds that `#seek` found. */
  #leaf = -1;
  #slot = 0;
  #endLeaf = -1;
  #endSlot = 0;
  readonly #tree = new PageTree();
  readonly #entries = new KeyEntries();

  /** The number of keys that exist now. */
  get liveKeys(): number {
    return this.#liveKeys;
  }

  /** The number of keys that exist at any readable revision, or whose tombstone is not compacted yet. */
  get size(): number {
    return this.#tree.size;
  }

  get memoryBytes(): number {
    return this.#tree.bytes + this.#entries.bytes;
  }

  put(key: Uint8Array, main: number, sub: number, leased: boolean): void {
    const row = this.#rowFor(key);
    const isNew = !this.#entries.isAlive(row);
    this.#entries.put(row, main, sub, leased);
    if (isNew) this.#liveKeys++;
    this.#summarizeChange(main, isNew ? 1 : 0);
  }

  /**
   * Deletes all existing keys of a range. `onDelete` receives each key, as a view that is valid during the call, and whether it had a
   * lease. It must return the sub revision. Ends after about `keysMax` keys: see `rest`.
   */
  deleteRange(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    main: number,
    onDelete: (key: Uint8Array, leased: boolean) => number,
    keysMax = Number.POSITIVE_INFINITY,
  ): number {
    let deleted = 0;
    let left = keysMax;
    for (let more = this.#seek(key, rangeEnd); more; more = this.#nextLeaf(left)) {
      const end = this.#slotEnd();
      left -= end - this.#slot;
      let deletedHere = 0;
      for (let slot = this.#slot; slot < end; slot++) {
        const row = this.#tree.valueAt(this.#leaf, slot);
        if (!this.#entries.isAlive(row)) continue;
        const leased = this.#entries.isLeased(row);
        this.#entries.addTombstone(row, main, onDelete(this.#tree.keyAt(this.#leaf, slot), leased));
        deletedHere++;
      }
      deleted += deletedHere;
      this.#liveKeys -= deletedHere;
      if (deletedHere > 0) this.#adjustSummary(this.#leaf, main, -deletedHere);
    }
    return deleted;
  }

  /**
   * Returns the number that `restorePut` and `restoreTombstone` need for a key's records while the store is loaded. It is the same for all
   * records of a key. Until everything is restored, the index must not be used otherwise.
   */
  restoreRow(key: Uint8Array): number {
    return this.#rowFor(key);
  }

  /**
   * Loads a stored put. Records must come in ascending order of their revisions. The leaves have no summaries yet that this would have to
   * update.
   */
  restorePut(row: number, main: number, sub: number, created: number, version: number, leased: boolean): void {
    if (!this.#entries.isAlive(row)) this.#liveKeys++;
    this.#entries.restorePut(row, main, sub, created, version, leased);
  }

  /** Loads a stored tombstone. */
  restoreTombstone(row: number, main: number, sub: number): void {
    if (this.#entries.isAlive(row)) this.#liveKeys--;
    this.#entries.restoreTombstone(row, main, sub);
  }

  /** Finds the revision of a key that reads at `atMain` see. Returns false if the key did not exist. */
  find(key: Uint8Array, atMain: number): boolean {
    const tree = this.#tree;
    return tree.locate(key) && this.#entries.resolve(tree.valueAt(tree.leaf, tree.slot), atMain);
  }

  /**
   * Counts the keys that a range has at revision `atMain`, and adds the revisions of the first ones to `found` until that contains `limit`.
   * Leaves whose keys have not changed since `atMain` are counted without looking at the keys. Ends after about `keysMax` keys: see `rest`.
   */
  range(
    key: Uint8Array,
    rangeEnd: Uint8Array,
    atMain: number,
    limit: number,
    found: RevisionList,
    keysMax = Number.POSITIVE_INFINITY,
  ): number {
    let count = 0;
    let left = keysMax;
    for (let more = this.#seek(key, rangeEnd); more; more = this.#nextLeaf(left)) {
      const isWhole = this.#slot === 0 && this.#leaf !== this.#endLeaf;
      if (found.length >= limit && isWhole && this.#newest(this.#leaf) <= atMain) {
        count += this.#tree.live(this.#leaf);
        left--;
        continue;
      }
      const end = this.#slotEnd();
      left -= end - this.#slot;
      for (let slot = this.#slot; slot < end; slot++) {
        if (!this.#entries.resolve(this.#tree.valueAt(this.#leaf, slot), atMain)) continue;
        if (found.length < limit) found.push(this.#entries.foundMain, this.#entries.foundSub);
        count++;
      }
    }
    return count;
  }

  /**
   * Returns the first revision in [fromMain, toMain] that has changed a key of a range, or `toMain + 1` if none has. Returns null if the
   * range has more than about `keysMax` keys. Changes that a compaction has dropped do not count.
   */
  nextChange(key: Uint8Array, rangeEnd: Uint8Array, fromMain: number, toMain: number, keysMax: number): number | null {
    const entries = this.#entries;
    let next = toMain + 1;
    let left = keysMax;
    for (let more = this.#seek(key, rangeEnd); more; more = this.#nextLeaf(left)) {
      const end = this.#slotEnd();
      left -= end - this.#slot;
      for (let slot = this.#slot; slot < end; slot++) {
        const row = this.#tree.valueAt(this.#leaf, slot);
        // A key's revisions can only be searched for the last one up to another. This halves [low, next) until it has none of them.
        for (let low = fromMain, upTo = next - 1; low < next; upTo = Math.floor((low + next - 1) / 2)) {
          if (entries.locate(row, upTo) && entries.foundMain >= fromMain) next = entries.foundMain;
          else low = upTo + 1;
        }
      }
    }
    return this.rest === null ? next : null;
  }

  /**
   * Compacts the keys of some leaves, starting at the cursor: at least `keys` keys, if there are that many. Calls `keep` for every revision
   * up to `atMain` that is kept. Returns whether the walk is over. Keys may be put and deleted between two calls.
   */
  compactStep(cursor: IndexCursor, atMain: number, keys: number, keep: (main: number, sub: number) => void): boolean {
    return this.#walk(cursor, keys, (leaf) => {
      const dead: Uint8Array[] = [];
      for (let slot = 0; slot < this.#tree.count(leaf); slot++) {
        const row = this.#tree.valueAt(leaf, slot);
        if (!this.#entries.isSingle(row) && this.#entries.compact(row, atMain)) {
          this.#entries.free(row);
          dead.push(this.#tree.keyAt(leaf, slot).slice());
        } else if (this.#entries.locate(row, atMain)) keep(this.#entries.foundMain, this.#entries.foundSub);
      }
      return dead;
    });
  }

  /** Calls `visit` with the revision of every key that exists at `atMain`, for some leaves from the cursor on; see `compactStep`. */
  visitStep(cursor: IndexCursor, atMain: number, keys: number, visit: (main: number, sub: number) => void): boolean {
    return this.#walk(cursor, keys, (leaf) => {
      for (let slot = 0; slot < this.#tree.count(leaf); slot++) {
        if (this.#entries.resolve(this.#tree.valueAt(leaf, slot), atMain)) {
          visit(this.#entries.foundMain, this.#entries.foundSub);
        }
      }
      return [];
    });
  }

  /** Visits leaves from the cursor on. Removes the keys that `visitLeaf` returns. */
  #walk(cursor: IndexCursor, keys: number, visitLeaf: (leaf: number) => Uint8Array[]): boolean {
    const tree = this.#tree;
    let leaf = tree.firstLeaf();
    if (cursor.key !== null) {
      tree.locate(cursor.key);
      leaf = tree.leaf;
    }
    const dead: Uint8Array[] = [];
    let seen = 0;
    let next: number = leaf;
    while (next !== -1 && seen < keys) {
      leaf = next;
      seen += tree.count(leaf);
      for (const key of visitLeaf(leaf)) dead.push(key);
      next = tree.next(leaf);
    }
    cursor.key = next === -1 ? null : tree.keyAt(next, 0).slice();
    for (const key of dead) {
      invariant(tree.locate(key), 'a key that compaction removes is in the tree');
      tree.removeLocated();
    }
    return next === -1;
  }

  /** Returns the row of a key, which may be a new one. Afterwards the tree is positioned at the key. */
  #rowFor(key: Uint8Array): number {
    const tree = this.#tree;
    if (tree.locate(key)) return tree.valueAt(tree.leaf, tree.slot);
    const row = this.#entries.allocate();
    tree.insertLocated(key, row);
    return row;
  }

  #summarizeChange(main: number, liveChange: number): void {
    this.#adjustSummary(this.#tree.leaf, main, liveChange);
  }

  #adjustSummary(leaf: number, main: number, liveChange: number): void {
    if (this.#tree.newest(leaf) === summaryUnknown) return;
    this.#tree.setSummary(leaf, this.#tree.live(leaf) + liveChange, main);
  }

  /** Returns the newest revision among the keys of a leaf. Rebuilds the leaf's summary if necessary. */
  #newest(leaf: number): number {
    const known = this.#tree.newest(leaf);
    if (known !== summaryUnknown) return known;
    let live = 0;
    let newest = 0;
    for (let slot = 0; slot < this.#tree.count(leaf); slot++) {
      const row = this.#tree.valueAt(leaf, slot);
      if (this.#entries.isAlive(row)) live++;
      newest = Math.max(newest, this.#entries.newestMain(row));
    }
    this.#tree.setSummary(leaf, live, newest);
    return newest;
  }

  /**
   * Finds the slots of a range: from `#slot` of `#leaf` up to, but not including, `#endSlot` of `#endLeaf`. An `#endLeaf` of -1 means the
   * last key.
   */
  #seek(key: Uint8Array, rangeEnd: Uint8Array): boolean {
    const tree = this.#tree;
    this.rest = null;
    if (rangeEnd.length === 0) {
      if (!tree.locate(key)) return false;
      this.#leaf = tree.leaf;
      this.#slot = tree.slot;
      this.#endLeaf = tree.leaf;
      this.#endSlot = tree.slot + 1;
      return true;
    }
    this.#endLeaf = -1;
    if (!isOpenEnd(rangeEnd)) {
      if (compareKeys(rangeEnd, key) <= 0) return false;
      tree.locate(rangeEnd);
      this.#endLeaf = tree.leaf;
      this.#endSlot = tree.slot;
    }
    tree.locate(key);
    this.#leaf = tree.leaf;
    this.#slot = tree.slot;
    return true;
  }

  /** Moves to the next leaf, unless the range or the current part of it is over. */
  #nextLeaf(keysLeft: number): boolean {
    if (this.#leaf === this.#endLeaf) return false;
    this.#leaf = this.#tree.next(this.#leaf);
    this.#slot = 0;
    if (this.#leaf === -1) return false;
    if (keysLeft > 0) return true;
    this.rest = this.#tree.keyAt(this.#leaf, 0).slice();
    return false;
  }

  #slotEnd(): number {
    return this.#leaf === this.#endLeaf ? this.#endSlot : this.#tree.count(this.#leaf);
  }
}
