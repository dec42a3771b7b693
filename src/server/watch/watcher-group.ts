/**
 * Cohorts of watchers that have got the events of the same revisions. A group collects the next events for all of them, and then sends them (etcd
 * server/storage/mvcc/watcher_group.go).
 *
 * Hot path: there is one `take` for each change of a key. Benchmark: bench/watch.ts.
 */

import { latin1Of } from '../../base/text/byte-text.ts';
import { keyOf } from '../../etcd/proto/mvccpb.ts';
import type { RecordCursor } from '../mvcc/recent-records.ts';
import type { KvStore } from '../mvcc/store.ts';
import type { ReadMoment } from '../mvcc/store-types.ts';
import { storedEvent } from './encoded-events.ts';
import { IntervalTree } from './interval-tree.ts';
import { WatchedRange } from './watched-range.ts';
import { type Cohort, variant, type Wanted } from './watcher.ts';

/** How much a watcher that catches up gets in one response. */
export interface BatchLimits {
  /** etcd's watchBatchMaxRevs. */
  readonly revisions: number;
  /** The last revision may exceed this. */
  readonly bytes: number;
  /** With more revisions than this ahead, it skips those without events instead of reading them. Default: 1000. */
  readonly skipsBeyond?: number;
}

export const defaultBatchLimits: BatchLimits = { revisions: 1000, bytes: 4 * 1024 * 1024 };

/** The end of a range without an end, in requests. */
const openEnd = '\0';

/** Asking the index about this many keys takes no longer than reading the records of one step. */
const askedKeysMax = 64;

export class WatcherGroup {
  /** The number of cohorts. */
  size = 0;
  /** The first revision whose events were not sent. In the synced group, it is up to date only while there are such events. */
  nextRevision = 0;
  readonly #keys = new Map<string, WatchedRange>();
  readonly #ranges = new Map<string, WatchedRange>();
  readonly #tree = new IntervalTree<WatchedRange>();
  /** The ranges with collected events. */
  #touched: WatchedRange[] = [];
  #collectedRevision = 0;
  #collectedRevisions = 0;
  #collectedBytes = 0;
  #taken = 0;
  readonly #found: WatchedRange[] = [];

  add(cohort: Cohort): void {
    const range = this.#rangeOf(cohort.wanted);
    range.cohorts.add(cohort);
    if ((cohort.wanted.variant & variant.prevKv) !== 0) range.prevKvCohorts++;
    cohort.group = this;
    this.size++;
  }

  /** Removes a cohort of this group. */
  delete(cohort: Cohort): void {
    const { wanted } = cohort;
    const range = this.#rangeOf(wanted);
    range.cohorts.delete(cohort);
    if ((wanted.variant & variant.prevKv) !== 0) range.prevKvCohorts--;
    cohort.group = null;
    this.size--;
    if (range.cohorts.size > 0) return;
    if (wanted.rangeEnd === '') {
      this.#keys.delete(wanted.key);
      return;
    }
    this.#ranges.delete(rangeName(wanted));
    this.#tree.delete(range);
  }

  /** Takes over all cohorts of another group, which must have got the same events. */
  absorb(other: WatcherGroup): void {
    for (const cohort of other.cohorts()) {
      other.delete(cohort);
      this.add(cohort);
    }
  }

  *cohorts(): Generator<Cohort> {
    for (const ranges of [this.#keys, this.#ranges]) for (const range of ranges.values()) yield* range.cohorts;
  }

  /** The number of collected events, each counted once for every range that it belongs to. */
  get pendingEvents(): number {
    return this.#touched.reduce((sum, { events }) => sum + events.length, 0);
  }

  get hasEvents(): boolean {
    return this.#touched.length > 0;
  }

  /** Returns whether the collected events are enough for a response, and all that there are of their revisions. `revision` is read next. */
  hasEnoughBefore(revision: number, limits: BatchLimits): boolean {
    if (this.#collectedRevisions < limits.revisions && this.#collectedBytes < limits.bytes) return false;
    return revision > this.#collectedRevision;
  }

  /**
   * Returns the first revision from `from` on that may have events for this group, or the one after the store's. That is `from` itself if
   * the group watches too many keys to ask the index about each.
   */
  nextEventRevision(from: number, { index, revision }: KvStore): number {
    const count = this.#keys.size + this.#ranges.size;
    if (count > askedKeysMax) return from;
    let next = revision + 1;
    for (const { start, end } of [...this.#keys.values(), ...this.#ranges.values()]) {
      const [key, rangeEnd] = [Buffer.from(start, 'latin1'), Buffer.from(end ?? openEnd, 'latin1')];
      next = index.nextChange(key, rangeEnd, from, next - 1, askedKeysMax / count) ?? from;
      if (next === from) break;
    }
    return next;
  }

  /** The number of changes so far that had watchers in this group. */
  get taken(): number {
    return this.#taken;
  }

  /** Collects the change at the cursor, if it has watchers. What was there before is read as of `moment`. */
  take(cursor: RecordCursor, store: KvStore, moment: ReadMoment): void {
    const record = cursor.bytes.subarray(cursor.start, cursor.end);
    const key = keyOf(record);
    const found = this.#find(latin1Of(key));
    if (found.length === 0) return;
    this.#taken++;
    const wantsPrevKv = found.some((range) => range.prevKvCohorts > 0);
    const event = storedEvent(store, moment, cursor, record, key, wantsPrevKv);
    for (const range of found) {
      if (range.events.length === 0) this.#touched.push(range);
      range.events.push(event);
    }
    this.#collectedBytes += event.encodedWithPrevKv.bytes.length * found.length;
    found.length = 0;
    if (event.revision === this.#collectedRevision) return;
    this.#collectedRevision = event.revision;
    this.#collectedRevisions++;
  }

  /**
   * Sends the collected events. Returns the cohorts whose streams did not accept theirs, with those that rest if `mayRest`. If the events
   * cannot be read again (`isLastChance`), streams accept more.
   */
  send(header: Uint8Array, mayRest: boolean, isLastChance: boolean): readonly Cohort[] {
    const refused: Cohort[] = [];
    for (const range of this.#touched) {
      for (const cohort of range.cohorts) {
        const events = range.select(cohort);
        if (events === null) continue;
        const { stream } = cohort;
        const isRefused = isLastChance ? stream.isOverfull : stream.isFull || (mayRest && stream.isResting(cohort));
        if (isRefused) refused.push(cohort);
        else stream.sendEvents(cohort, header, events);
      }
    }
    this.clear();
    return refused;
  }

  /** Forgets the collected events. */
  clear(): void {
    for (const range of this.#touched) range.clear();
    this.#touched = [];
    this.#collectedRevision = 0;
    this.#collectedRevisions = 0;
    this.#collectedBytes = 0;
  }

  #find(key: string): WatchedRange[] {
    const found = this.#found;
    const single = this.#keys.get(key);
    if (single !== undefined) found.push(single);
    this.#tree.find(key, found);
    return found;
  }

  /** Returns the range that is wanted, which may be a new one. */
  #rangeOf(wanted: Wanted): WatchedRange {
    const { key, rangeEnd } = wanted;
    const isKey = rangeEnd === '';
    const ranges = isKey ? this.#keys : this.#ranges;
    const name = isKey ? key : rangeName(wanted);
    let range = ranges.get(name);
    if (range === undefined) {
      range = new WatchedRange(key, rangeEnd === openEnd ? null : rangeEnd);
      ranges.set(name, range);
      if (!isKey) this.#tree.add(range);
    }
    return range;
  }
}

/** Returns a text that no other range has. */
export function rangeName({ key, rangeEnd }: Wanted): string {
  return `${key.length} ${key}${rangeEnd}`;
}
