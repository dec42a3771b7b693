/**
 * The log in memory: one list of entries, and marks that say how far each step has come.
 *
 *   start ≤ applied ≤ committed ≤ lastIndex        applied ≤ durable ≤ lastIndex
 *
 * The one exception is a snapshot from the leader. It moves `start` at once, and `applied` and `durable` when it is installed.
 */
import { invariant } from '../../base/assert.ts';
import { type Entry, entryType } from '../../etcd/proto/raftpb.ts';

/** Identifies an entry. Two logs that have the same position are equal up to it (Raft §5.3). */
export interface Position {
  readonly index: number;
  readonly term: number;
}

/** The bytes that an entry takes in a message beside its data, roughly. */
const entryOverheadBytes = 16;

/** Takes the place of a compacted entry, so that its data can be freed. */
const compacted: Entry = { type: entryType.normal, term: 0, index: 0, data: null };

export class Log {
  /** The last entry that a snapshot stands for. The entries after it are here. */
  start: Position;
  lastIndex: number;
  /** The last entry that the state machine has applied. */
  applied: number;
  /** The last entry that is known to be on the disks of a quorum. */
  committed: number;
  /** The last entry that is on this node's own disk. */
  durable: number;
  /** The last entry that was handed to the disk. */
  saving: number;
  /** How often entries were replaced. A save from before the last time says nothing about the entries that are here now. */
  truncations = 0;
  #entries: Entry[];
  /** The index of the entry at the head of `#entries`. */
  #offset: number;

  /** All of `entries` are on disk, and follow `start` without a gap. */
  constructor(start: Position, entries: readonly Entry[], applied: number) {
    this.start = start;
    this.#entries = [...entries];
    this.#offset = start.index + 1;
    this.lastIndex = start.index + entries.length;
    this.durable = this.lastIndex;
    this.saving = this.lastIndex;
    this.applied = Math.max(applied, start.index);
    this.committed = start.index;
    this.commit(this.applied);
  }

  get last(): Position {
    return { index: this.lastIndex, term: this.termAt(this.lastIndex) ?? 0 };
  }

  /** Whether a snapshot has replaced the log, but not yet the state machine. */
  get isInstalling(): boolean {
    return this.applied < this.start.index;
  }

  /** Returns the term of an entry, or null if the log ends before it or starts after it. */
  termAt(index: number): number | null {
    if (index <= this.start.index) return index === this.start.index ? this.start.term : null;
    return this.#entries[index - this.#offset]?.term ?? null;
  }

  /** Returns the entries `from` to `to`, which must be after `start`. They end early rather than exceed `bytesMax`, but never before the first. */
  slice(from: number, to = this.lastIndex, bytesMax = Number.POSITIVE_INFINITY): Entry[] {
    invariant(from > this.start.index, 'compacted entries are not read');
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = from; index <= to; index++) {
      const entry = this.#entries[index - this.#offset];
      if (entry === undefined) break;
      bytes += entryOverheadBytes + (entry.data?.length ?? 0);
      if (bytes > bytesMax && index > from) break;
      entries.push(entry);
    }
    return entries;
  }

  /** Returns whether a log that ends at `other` is at least as up to date as this one (Raft §5.4.1). */
  isCoveredBy(other: Position): boolean {
    const { index, term } = this.last;
    return other.term > term || (other.term === term && other.index >= index);
  }

  /**
   * Returns the last index at which this log may equal one that has the entry `other`. Terms only rise along a log, so all entries of later
   * terms are ruled out at once (Raft §5.3). Of compacted entries nothing is known, so they may be equal.
   */
  lastPossibleMatch(other: Position): number {
    let high = Math.min(other.index, this.lastIndex);
    let low = Math.min(high, Math.max(0, this.start.index - 1));
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.termAt(middle) ?? 0) <= other.term) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Adds the entry that follows the last one. */
  append(entry: Entry): void {
    this.#entries.push(entry);
    this.lastIndex++;
  }

  /** Adds a leader's entries, which follow one that is here. An entry that conflicts with one of them goes, with all after it (Raft §5.3). */
  merge(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry.index <= this.lastIndex) {
        if (this.termAt(entry.index) === entry.term) continue;
        this.#truncateAfter(entry.index - 1);
      }
      this.append(entry);
    }
  }

  #truncateAfter(index: number): void {
    invariant(index >= this.committed, 'committed entries are never replaced');
    this.#entries.length = index + 1 - this.#offset;
    this.lastIndex = index;
    this.saving = Math.min(this.saving, index);
    this.durable = Math.min(this.durable, index);
    this.truncations++;
  }

  /** Marks the entries up to `index` as committed. Throws if they are not here: this node has then lost entries that it had acknowledged. */
  commit(index: number): void {
    if (index > this.lastIndex) {
      const range = `tocommit(${index}) is out of range [lastIndex(${this.lastIndex})]`;
      invariant(false, `${range}. Was the raft log corrupted, truncated, or lost?`);
    }
    if (index > this.committed) this.committed = index;
  }

  /** Forgets the entries up to `index`, which the state machine has applied. */
  compact(index: number): void {
    const term = this.termAt(index);
    if (term === null) return;
    const count = index + 1 - this.#offset;
    this.#entries.fill(compacted, this.start.index + 1 - this.#offset, count);
    this.start = { index, term };
    this.applied = Math.max(this.applied, index);
    // The rest is moved only when it is the smaller part, so that a long log costs no more for each entry than a short one.
    if (2 * count < this.#entries.length) return;
    this.#entries = this.#entries.slice(count);
    this.#offset = index + 1;
  }

  /** Replaces the whole log by a snapshot that ends at `start`. */
  restart(start: Position): void {
    this.#truncateAfter(this.committed);
    this.#entries = [];
    this.#offset = start.index + 1;
    this.start = start;
    this.lastIndex = start.index;
    this.saving = start.index;
    this.committed = start.index;
  }
}
