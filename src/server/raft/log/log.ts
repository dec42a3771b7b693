/**
 * The replicated log: the stable part in storage, the unstable tail behind it, and how far the log is committed and applied.
 *
 * Invariants: applied <= applying <= committed <= lastIndex.
 */
import { invariant } from '../../../base/assert.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import type { Entry, Snapshot } from '../../../etcd/proto/raftpb.ts';
import type { EntryId, RaftLogger } from '../types.ts';
import { entriesSize } from './entry-list.ts';
import { UnstableLog } from './log-unstable.ts';
import type { RaftStorage, StorageError } from './storage.ts';

export class RaftLog {
  readonly unstable: UnstableLog;
  readonly #storage: RaftStorage;
  readonly #logger: RaftLogger;
  /** The most encoded bytes of committed entries that are handed out but not yet applied. It is also the page size of scans. */
  readonly #applyingBytesMax: number;
  #applyingBytes = 0;
  /** Whether that limit was reached. Nothing more is then handed out until entries are applied. */
  #applyingPaused = false;
  /** Everything through this index is stored on a quorum, as far as this node knows. */
  committed: number;
  /** Committed entries through this index were handed out to be applied. */
  #applying: number;
  /** Entries through this index were applied. */
  #appliedIndex: number;

  constructor(storage: RaftStorage, applyingBytesMax: number, logger: RaftLogger) {
    const beforeFirst = storage.firstIndex() - 1;
    this.#storage = storage;
    this.#applyingBytesMax = applyingBytesMax;
    this.#logger = logger;
    this.unstable = new UnstableLog(storage.lastIndex() + 1, logger);
    this.committed = beforeFirst;
    this.#applying = beforeFirst;
    this.#appliedIndex = beforeFirst;
  }

  get applied(): number {
    return this.#appliedIndex;
  }

  firstIndex(): number {
    return this.unstable.firstIndex() ?? this.#storage.firstIndex();
  }

  lastIndex(): number {
    return this.unstable.lastIndex() ?? this.#storage.lastIndex();
  }

  lastId(): EntryId {
    const index = this.lastIndex();
    const term = this.term(index);
    if (!term.ok) invariant(false, `the term of the last entry, ${index}, is known`);
    return { term: term.value, index };
  }

  /** Returns the term of an entry, or `compacted` or `unavailable`. The term of the entry before the first index is known, too. */
  term(index: number): Result<number, StorageError> {
    const unstable = this.unstable.term(index);
    if (unstable !== null) return ok(unstable);
    if (index + 1 < this.firstIndex()) return err('compacted');
    if (index > this.lastIndex()) return err('unavailable');
    return this.#storage.term(index);
  }

  /** Returns the term of an entry, or 0 if the entry is not in the log. */
  termOrZero(index: number): number {
    const term = this.term(index);
    return term.ok ? term.value : 0;
  }

  matches(id: EntryId): boolean {
    const term = this.term(id.index);
    return term.ok && term.value === id.term;
  }

  /**
   * Returns whether a log that ends with `theirs` is at least as up to date as ours (Raft §5.4.1): its last term is higher, or equal with
   * an index that is not lower.
   */
  isUpToDate(theirs: EntryId): boolean {
    const ours = this.lastId();
    return theirs.term > ours.term || (theirs.term === ours.term && theirs.index >= ours.index);
  }

  /**
   * Takes entries from a leader. If the logs match at `previous`, this appends the entries that are new here and adopts `commit`, at most
   * up to the last entry sent. Returns the index of the last entry sent, or null if the logs do not match.
   */
  acceptFromLeader(previous: EntryId, entries: readonly Entry[], commit: number): number | null {
    if (!this.matches(previous)) return null;
    const lastNew = previous.index + entries.length;
    const fresh = this.#firstUnknown(entries);
    if (fresh < entries.length) {
      const index = previous.index + 1 + fresh;
      if (index <= this.committed)
        invariant(false, `entry ${index} conflict with committed entry [committed(${this.committed})]`);
      this.append(entries, fresh);
    }
    this.commitTo(Math.min(commit, lastNew));
    return lastNew;
  }

  /** Appends `entries[from..]`, replacing all entries from their first index on. Returns the last index. */
  append(entries: readonly Entry[], from = 0): number {
    const first = entries[from];
    if (first === undefined) return this.lastIndex();
    const after = first.index - 1;
    if (after < this.committed) invariant(false, `after(${after}) is out of range [committed(${this.committed})]`);
    this.unstable.append(entries, from);
    return this.lastIndex();
  }

  /**
   * Returns the largest entry id here with index <= `index` and term <= `term`, or term 0 if that lies outside the log. No later entry can
   * match a log whose entry at `index` has `term`, because terms never decrease along a log.
   */
  lastNotAfter(index: number, term: number): EntryId {
    for (let at = index; at > 0; at--) {
      const ours = this.term(at);
      if (!ours.ok) return { term: 0, index: at };
      if (ours.value <= term) return { term: ours.value, index: at };
    }
    return { term: 0, index: 0 };
  }

  /** Returns the entries from `index` to the end: at least one if there is any, then up to `bytesMax` encoded bytes. */
  entriesFrom(index: number, bytesMax: number): Result<Entry[], StorageError> {
    const last = this.lastIndex();
    return index > last ? ok([]) : this.#slice(index, last + 1, bytesMax);
  }

  /** Marks entries as committed. Throws if they are not in the log: a node that has lost acknowledged entries must not go on. */
  commitTo(index: number): void {
    if (index <= this.committed) return;
    const last = this.lastIndex();
    if (index > last)
      invariant(
        false,
        `tocommit(${index}) is out of range [lastIndex(${last})]. Was the raft log corrupted, truncated, or lost?`,
      );
    this.committed = index;
  }

  /** Commits through `index` if that is progress and the entry there is of `term` (Raft §5.4.2). Returns whether it did. */
  commitInTerm(index: number, term: number): boolean {
    if (index <= this.committed || !this.matches({ term, index })) return false;
    this.commitTo(index);
    return true;
  }

  /** Returns whether committed entries can be handed out. `allowUnstable` includes entries that are not on this node's disk yet. */
  hasNextCommitted(allowUnstable: boolean): boolean {
    return (
      !this.#applyingPaused && this.unstable.snapshot === null && this.#applying < this.#appliableTo(allowUnstable)
    );
  }

  /** Returns the next committed entries to apply, as many as the limit on bytes allows. */
  nextCommitted(allowUnstable: boolean): Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return [];
    const room = this.#applyingBytesMax - this.#applyingBytes;
    invariant(room > 0, 'handing out is paused when the limit is reached');
    const entries = this.#slice(this.#applying + 1, this.#appliableTo(allowUnstable) + 1, room);
    invariant(entries.ok, 'committed entries are kept until they are applied');
    return entries.value;
  }

  /** Records that `entries` were handed out to be applied. */
  acceptApplying(entries: readonly Entry[], allowUnstable: boolean): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    if (last.index > this.committed)
      invariant(false, `applying(${last.index}) is at most committed(${this.committed})`);
    this.#applying = last.index;
    this.#applyingBytes += entriesSize(entries);
    // If a batch was cut short the limit counts as reached, even if the bytes handed out are still below it.
    this.#applyingPaused =
      this.#applyingBytes >= this.#applyingBytesMax || last.index < this.#appliableTo(allowUnstable);
  }

  /** Records that everything through `index` is applied. `bytes` is the size of the entries that were handed out and are now done. */
  appliedTo(index: number, bytes: number): void {
    if (index > this.committed || index < this.#appliedIndex)
      invariant(
        false,
        `applied(${index}) is out of range [prevApplied(${this.#appliedIndex}), committed(${this.committed})]`,
      );
    this.#appliedIndex = index;
    this.#applying = Math.max(this.#applying, index);
    this.#applyingBytes = Math.max(this.#applyingBytes - bytes, 0);
    this.#applyingPaused = this.#applyingBytes >= this.#applyingBytesMax;
  }

  /** Replaces the log by a snapshot, whose entries are all committed. */
  restore(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    this.#logger.info(`log [${this.#describe()}] starts to restore snapshot [index: ${index}, term: ${term}]`);
    this.committed = index;
    this.unstable.restore(snapshot);
  }

  snapshot(): Result<Snapshot, StorageError> {
    return this.unstable.snapshot === null ? this.#storage.snapshot() : ok(this.unstable.snapshot);
  }

  /** Returns whether `found` holds for any entry that is committed but not applied. Reads a page at a time. */
  someUnapplied(found: (entry: Entry) => boolean): boolean {
    let from = this.#appliedIndex + 1;
    while (from <= this.committed) {
      const page = this.#slice(from, this.committed + 1, this.#applyingBytesMax);
      invariant(page.ok && page.value.length > 0, 'committed entries are kept until they are applied');
      if (page.value.some(found)) return true;
      from += page.value.length;
    }
    return false;
  }

  /** Returns the position of the first entry that is not in the log, or `entries.length`. */
  #firstUnknown(entries: readonly Entry[]): number {
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i] as Entry; // i < length
      if (this.matches(entry)) continue;
      if (entry.index <= this.lastIndex()) {
        this.#logger.info(
          `found conflict at index ${entry.index} [existing term: ${this.termOrZero(entry.index)}, conflicting term: ${entry.term}]`,
        );
      }
      return i;
    }
    return entries.length;
  }

  #appliableTo(allowUnstable: boolean): number {
    return allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }

  /** Returns entries in [from, to) from both parts: at least one, then up to `bytesMax` encoded bytes. */
  #slice(from: number, to: number, bytesMax: number): Result<Entry[], StorageError> {
    if (from < this.firstIndex()) return err('compacted');
    if (from > to || to > this.lastIndex() + 1) invariant(false, `[${from}, ${to}) is within the log`);
    if (from === to) return ok([]);
    const offset = this.unstable.offset;
    if (from >= offset) return ok(this.unstable.slice(from, to, bytesMax));
    const stableEnd = Math.min(to, offset);
    const stable = this.#storage.entries(from, stableEnd, bytesMax);
    if (!stable.ok) {
      if (stable.error !== 'compacted') invariant(false, `entries[${from}:${stableEnd}) is ${stable.error} in storage`);
      return stable;
    }
    if (to <= offset || stable.value.length < stableEnd - from) return stable;
    return ok(this.#extend(stable.value, to, bytesMax));
  }

  /** Appends unstable entries below `to` to stable ones that reach the offset, as many as still fit. */
  #extend(stable: Entry[], to: number, bytesMax: number): Entry[] {
    const offset = this.unstable.offset;
    if (bytesMax === Number.POSITIVE_INFINITY) return stable.concat(this.unstable.slice(offset, to, bytesMax));
    const room = bytesMax - entriesSize(stable);
    if (room <= 0) return stable;
    const more = this.unstable.slice(offset, to, room);
    // A slice holds at least one entry, which may be too large for the remaining room.
    return more.length === 1 && entriesSize(more) > room ? stable : stable.concat(more);
  }

  #describe(): string {
    const { offset, offsetInProgress, length } = this.unstable;
    return (
      `committed=${this.committed}, applied=${this.#appliedIndex}, applying=${this.#applying}, ` +
      `unstable.offset=${offset}, unstable.offsetInProgress=${offsetInProgress}, len(unstable.Entries)=${length}`
    );
  }
}
