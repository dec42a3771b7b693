/**
 * What the index knows about each key. The newest revision is in a row of a table, and the older ones are in `OlderRevisions`.
 *
 * Hot path: rows are in large typed arrays. So a key needs no JavaScript object, growing copies nothing but the first of them, which is small
 * in a small store, and the garbage collector has nothing to scan. Most keys of most stores have one revision, and need no more than their row. Benchmark: bench/mvcc.ts.
 *
 * As in etcd (server/storage/mvcc/key_index.go), the revisions of a key form generations: a tombstone ends one, and the next put starts
 * another. They are kept as a single ascending list with marked tombstones, because only the ends of generations matter. Creation and
 * version are needed only for the newest generation, to number the next put.
 */
import { invariant } from '../../base/assert.ts';
import { flagValues, leasedFlag, OlderRevisions, tombstoneFlag } from './older-revisions.ts';

const rowsPerSegmentLog2 = 12;
const rowsPerSegment = 1 << rowsPerSegmentLog2;
/** The rows of the first segment until it needs more. */
const rowsMin = 1 << 8;
const rowNumbers = 4;

/** The columns of a row. */
const main = 0;
const flags = 1;
const created = 2;
const version = 3;

class RowSegment {
  readonly numbers: Float64Array;
  /** The chains of older revisions. */
  readonly older: Uint32Array;

  constructor(rows: number) {
    this.numbers = new Float64Array(rows * rowNumbers);
    this.older = new Uint32Array(rows);
  }

  get bytes(): number {
    return this.numbers.byteLength + this.older.byteLength;
  }

  /** The same rows with room for more. */
  grown(): RowSegment {
    const grown = new RowSegment(rowsPerSegment);
    grown.numbers.set(this.numbers);
    grown.older.set(this.older);
    return grown;
  }
}

export class KeyEntries {
  /** The revision that the last successful `resolve` found. */
  foundMain = 0;
  foundSub = 0;
  /**
   * `created` and `version` belong to the key of the last `put`. `hadLease` says whether the put before the last put or restored tombstone
   * had a lease, if that put was still alive.
   */
  created = 0;
  version = 0;
  hadLease = false;
  #rows: RowSegment[] = [new RowSegment(rowsMin)];
  /** Row 0 is never used. */
  #rowCount = 1;
  #freeRows: number[] = [];
  readonly #older = new OlderRevisions();

  /** The memory of all revisions, in bytes. */
  get bytes(): number {
    return this.#rows.reduce((sum, { bytes }) => sum + bytes, this.#older.bytes);
  }

  /** Returns a row for a new key. It must be filled by `put` or `restore…` immediately. */
  allocate(): number {
    const row = this.#freeRows.pop() ?? this.#rowCount++;
    let segment = this.#rows[row >>> rowsPerSegmentLog2];
    if (segment === undefined || (row & (rowsPerSegment - 1)) >= segment.older.length) {
      segment = segment?.grown() ?? new RowSegment(rowsPerSegment);
      this.#rows[row >>> rowsPerSegmentLog2] = segment;
    }
    const at = (row & (rowsPerSegment - 1)) * rowNumbers;
    segment.numbers[at + main] = 0;
    segment.numbers[at + flags] = tombstoneFlag;
    segment.older[row & (rowsPerSegment - 1)] = 0;
    return row;
  }

  free(row: number): void {
    this.#freeRows.push(row);
  }

  /** Returns whether the key exists now. */
  isAlive(row: number): boolean {
    return (this.#number(row, flags) & tombstoneFlag) === 0;
  }

  /** Returns whether the key's newest revision is a put with a lease. */
  isLeased(row: number): boolean {
    return (this.#number(row, flags) & leasedFlag) !== 0;
  }

  newestMain(row: number): number {
    return this.#number(row, main);
  }

  /** Records a put. Afterwards `created`, `version` and `hadLease` contain what the record needs. */
  put(row: number, putMain: number, putSub: number, leased: boolean): void {
    const numbers = this.#rowSegment(row).numbers;
    const at = (row & (rowsPerSegment - 1)) * rowNumbers;
    const oldMain = numbers[at + main] as number;
    const oldFlags = numbers[at + flags] as number;
    if (oldMain !== 0) this.#retire(row, oldMain, oldFlags, putMain, putSub);
    if ((oldFlags & tombstoneFlag) !== 0) {
      this.created = putMain;
      this.version = 1;
      this.hadLease = false;
      numbers[at + created] = putMain;
    } else {
      this.created = numbers[at + created] as number;
      this.version = (numbers[at + version] as number) + 1;
      this.hadLease = (oldFlags & leasedFlag) !== 0;
    }
    numbers[at + version] = this.version;
    numbers[at + main] = putMain;
    numbers[at + flags] = putSub * flagValues + (leased ? leasedFlag : 0);
  }

  /** Records the deletion of a key, which must exist. */
  addTombstone(row: number, deleteMain: number, deleteSub: number): void {
    const numbers = this.#rowSegment(row).numbers;
    const at = (row & (rowsPerSegment - 1)) * rowNumbers;
    const oldFlags = numbers[at + flags] as number;
    invariant((oldFlags & tombstoneFlag) === 0, 'only a key that is alive is deleted');
    this.#retire(row, numbers[at + main] as number, oldFlags, deleteMain, deleteSub);
    numbers[at + main] = deleteMain;
    numbers[at + flags] = deleteSub * flagValues + tombstoneFlag;
  }

  /** Loads a stored put: either the first record of its key that the store still has, or the next one after those already restored. */
  restorePut(
    row: number,
    putMain: number,
    putSub: number,
    createdMain: number,
    putVersion: number,
    leased: boolean,
  ): void {
    this.put(row, putMain, putSub, leased);
    const numbers = this.#rowSegment(row).numbers;
    const at = (row & (rowsPerSegment - 1)) * rowNumbers;
    numbers[at + created] = createdMain;
    numbers[at + version] = putVersion;
  }

  /** Loads a stored tombstone in the same way. It may be the first remaining record of its key. */
  restoreTombstone(row: number, deleteMain: number, deleteSub: number): void {
    const numbers = this.#rowSegment(row).numbers;
    const at = (row & (rowsPerSegment - 1)) * rowNumbers;
    const oldMain = numbers[at + main] as number;
    const oldFlags = numbers[at + flags] as number;
    if (oldMain !== 0) this.#retire(row, oldMain, oldFlags, deleteMain, deleteSub);
    this.hadLease = (oldFlags & leasedFlag) !== 0;
    numbers[at + main] = deleteMain;
    numbers[at + flags] = deleteSub * flagValues + tombstoneFlag;
  }

  /** Finds the revision that reads at `atMain` see. Sets `foundMain` and `foundSub`, or returns false if the key did not exist. */
  resolve(row: number, atMain: number): boolean {
    const numbers = this.#rowSegment(row).numbers;
    const at = (row & (rowsPerSegment - 1)) * rowNumbers;
    const newest = numbers[at + main] as number;
    if (newest > atMain) return this.#findOlder(row, atMain) && (this.#older.foundFlags & tombstoneFlag) === 0;
    const newestFlags = numbers[at + flags] as number;
    if ((newestFlags & tombstoneFlag) !== 0) return false;
    this.foundMain = newest;
    this.foundSub = Math.floor(newestFlags / flagValues);
    return true;
  }

  /**
   * Finds the newest revision up to `atMain`, even if it is a tombstone. Sets `foundMain` and `foundSub`, or returns false if there is
   * none.
   */
  locate(row: number, atMain: number): boolean {
    const newest = this.#number(row, main);
    if (newest <= atMain) {
      this.foundMain = newest;
      this.foundSub = Math.floor(this.#number(row, flags) / flagValues);
      return true;
    }
    return this.#findOlder(row, atMain);
  }

  /**
   * Drops everything that no read at `atMain` or later can see: every revision before the last one up to `atMain`, and that one, too, if it
   * is a tombstone older than `atMain`. As since etcd 3.5.16, a tombstone of `atMain` itself stays until the next compaction. Returns true
   * if nothing is left; the caller must then remove the key.
   */
  compact(row: number, atMain: number): boolean {
    const older = this.#rowSegment(row).older;
    const local = row & (rowsPerSegment - 1);
    const chain = older[local] as number;
    const newestMain = this.#number(row, main);
    if (newestMain > atMain) {
      older[local] = this.#older.compact(chain, atMain);
      return false;
    }
    this.#older.drop(chain);
    older[local] = 0;
    return !this.isAlive(row) && newestMain !== atMain;
  }

  /** Returns true if `compact` would have nothing to do. This cheap test suffices for most keys of most stores. */
  isSingle(row: number): boolean {
    return this.isAlive(row) && this.#rowSegment(row).older[row & (rowsPerSegment - 1)] === 0;
  }

  /** Moves what was the newest revision of a key to the older ones. */
  #retire(row: number, oldMain: number, oldFlags: number, newMain: number, newSub: number): void {
    // The text is only built when it is needed, because it would take longer than the rest of a put.
    if (newMain <= oldMain && (newMain < oldMain || newSub <= Math.floor(oldFlags / flagValues)))
      invariant(false, `revision ${newMain}.${newSub} comes after ${oldMain}`);
    const older = this.#rowSegment(row).older;
    const local = row & (rowsPerSegment - 1);
    older[local] = this.#older.add(older[local] as number, oldMain, oldFlags);
  }

  #findOlder(row: number, atMain: number): boolean {
    const older = this.#older;
    if (!older.find(this.#rowSegment(row).older[row & (rowsPerSegment - 1)] as number, atMain)) return false;
    this.foundMain = older.foundMain;
    this.foundSub = Math.floor(older.foundFlags / flagValues);
    return true;
  }

  #rowSegment(row: number): RowSegment {
    return this.#rows[row >>> rowsPerSegmentLog2] as RowSegment;
  }

  #number(row: number, column: number): number {
    return this.#rowSegment(row).numbers[(row & (rowsPerSegment - 1)) * rowNumbers + column] as number;
  }
}
