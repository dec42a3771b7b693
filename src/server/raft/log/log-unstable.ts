/**
 * The tail of the log that is not known to be on disk: entries, or a snapshot that replaces everything before them.
 *
 *     stable storage │ entries being written │ entries not yet handed out
 *                    └ offset                └ offsetInProgress
 */
import { invariant } from '../../../base/assert.ts';
import type { Entry, Snapshot } from '../../../etcd/proto/raftpb.ts';
import type { EntryId, RaftLogger } from '../types.ts';
import { EntryList } from './entry-list.ts';

/** Invariant: offset <= offsetInProgress <= end. */
export class UnstableLog {
  readonly #entries: EntryList;
  readonly #logger: RaftLogger;
  #pending: Snapshot | null = null;
  #pendingInProgress = false;
  #inProgress: number;

  /** Creates an empty tail behind a stable log that ends before `offset`. */
  constructor(offset: number, logger: RaftLogger) {
    this.#entries = new EntryList(offset);
    this.#inProgress = offset;
    this.#logger = logger;
  }

  /** The index of the first entry here. Everything before it is stable or in the snapshot. */
  get offset(): number {
    return this.#entries.start;
  }

  /** The first index that has not been handed out for writing. */
  get offsetInProgress(): number {
    return this.#inProgress;
  }

  get length(): number {
    return this.#entries.length;
  }

  /** The snapshot that will replace the log, whether or not it was handed out. */
  get snapshot(): Snapshot | null {
    return this.#pending;
  }

  /** Returns the first index of the log if the snapshot determines it, else null. */
  firstIndex(): number | null {
    return this.#pending === null ? null : this.#pending.metadata.index + 1;
  }

  /** Returns the last index of the log if this part determines it, else null. */
  lastIndex(): number | null {
    if (this.#entries.length > 0) return this.#entries.end - 1;
    return this.#pending === null ? null : this.#pending.metadata.index;
  }

  /** Returns the term at `index` if this part knows it, else null. */
  term(index: number): number | null {
    if (index >= this.#entries.start) return index < this.#entries.end ? this.#entries.at(index).term : null;
    const snapshot = this.#pending;
    return snapshot !== null && snapshot.metadata.index === index ? snapshot.metadata.term : null;
  }

  /** Returns entries in [from, to): at least one, then up to `bytesMax` encoded bytes. */
  slice(from: number, to: number, bytesMax: number): Entry[] {
    return this.#entries.sliceLimited(from, to, bytesMax);
  }

  /** Whether there are entries to hand out for writing. */
  get hasNext(): boolean {
    return this.#inProgress < this.#entries.end;
  }

  /** Returns the entries to hand out for writing. */
  nextEntries(): Entry[] {
    return this.#entries.slice(this.#inProgress, this.#entries.end);
  }

  /** Returns the snapshot to hand out for writing, or null. */
  nextSnapshot(): Snapshot | null {
    return this.#pendingInProgress ? null : this.#pending;
  }

  /** Records that everything here was handed out for writing. */
  acceptInProgress(): void {
    this.#inProgress = this.#entries.end;
    if (this.#pending !== null) this.#pendingInProgress = true;
  }

  /**
   * Records that entries through `id` are on disk. This is ignored if there is another entry at that index by now: a new leader replaced it
   * during the write, and the replacement is not on disk.
   */
  stableTo(id: EntryId): void {
    const term = this.term(id.index);
    if (term === null) {
      this.#logger.info(`entry at index ${id.index} missing from unstable log; ignoring`);
    } else if (id.index < this.#entries.start) {
      this.#logger.info(`entry at index ${id.index} matched unstable snapshot; ignoring`);
    } else if (term !== id.term) {
      this.#logger.info(
        `entry at (index,term)=(${id.index},${id.term}) mismatched with entry at (${id.index},${term}) in unstable log; ignoring`,
      );
    } else {
      this.#entries.dropBelow(id.index + 1);
      this.#inProgress = Math.max(this.#inProgress, this.#entries.start);
    }
  }

  /** Records that the snapshot at `index` is on disk. */
  stableSnapshotTo(index: number): void {
    if (this.#pending === null || this.#pending.metadata.index !== index) return;
    this.#pending = null;
    this.#pendingInProgress = false;
  }

  /** Replaces everything by a snapshot. */
  restore(snapshot: Snapshot): void {
    this.#entries.reset(snapshot.metadata.index + 1);
    this.#inProgress = this.#entries.start;
    this.#pending = snapshot;
    this.#pendingInProgress = false;
  }

  /** Adds `entries[from..]` and drops entries that conflict with them. There must be no gap before the first. */
  append(entries: readonly Entry[], from = 0): void {
    const first = entries[from];
    invariant(first !== undefined, 'there is something to append');
    const index = first.index;
    if (index !== this.#entries.end) {
      if (index <= this.#entries.start) this.#replaceFrom(index);
      else this.#truncateFrom(index);
    }
    this.#entries.append(entries, from);
  }

  #replaceFrom(index: number): void {
    this.#logger.info(`replace the unstable entries from index ${index}`);
    this.#entries.reset(index);
    this.#inProgress = index;
  }

  #truncateFrom(index: number): void {
    this.#logger.info(`truncate the unstable entries before index ${index}`);
    this.#entries.truncateFrom(index);
    this.#inProgress = Math.min(this.#inProgress, index);
  }
}
