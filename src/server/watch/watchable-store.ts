/**
 * Brings every watcher the events of its keys (etcd server/storage/mvcc/watchable_store.go). Watchers are in one of three places:
 * - The synced group has got all events up to the store's revision, apart from those of this turn of the event loop. They are sent together
 *   after the turn, so that the answers to the writes need not wait for them.
 * - Other groups catch up. They read what they have missed from the store, in slices.
 * - The rest waits: for a group, or for room in a stream that is too slow. Nothing is kept for them but the next revision that they need.
 *
 * A compaction ends no watcher whose events were all still in the store. Right before it, the watchers that wait join groups, and a view
 * keeps the events of each group in the store until they are sent. Streams accept these events even if they are full, up to a limit, so
 * that no view waits for a client.
 */

import type { Work } from '../../base/async/work.ts';
import type { Clock } from '../../base/ports.ts';
import type { KvStore } from '../mvcc/store.ts';
import type { StoreView } from '../mvcc/store-view.ts';
import type { Cohort, CohortStream } from './watcher.ts';
import { type BatchLimits, defaultBatchLimits, WatcherGroup } from './watcher-group.ts';

export interface WatchPorts {
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>;
  /** Does the work in slices, and calls back when it is done. Returns a function that gives it up. */
  run(work: Work<void>, done: () => void): () => void;
  /** Calls back once after the current turn of the event loop, when its answers are sent. */
  schedule(callback: () => void): void;
  /** Returns the field `header` of a response, with this revision. */
  header(revision: number): Uint8Array;
  /** Replaces the usual limits. With small ones, even few events reach them. */
  readonly limits?: BatchLimits | undefined;
}

/** The most groups that catch up at the same time. Those that are nearly done need not wait for one that reads the whole history. */
const catchingUpMax = 4;

/** Watchers form a group if they have to read from about the same revision. */
const groupSpanRevisions = 10_000;

/** A change in the history: `main` is its revision. */
interface Place {
  readonly main: number;
  readonly sub: number;
}

export class WatchableStore {
  /** The number of watchers, and of the events that were sent to them. */
  watchers = 0;
  eventsSent = 0;
  /** When events were last sent, by the monotonic clock. */
  sentAtMs = 0;
  #store: KvStore;
  readonly #streams = new Set<CohortStream>();
  readonly #ports: WatchPorts;
  #synced = new WatcherGroup();
  /** Groups that have to catch up but have not begun, with views that keep what they need. */
  readonly #behind = new Map<WatcherGroup, StoreView>();
  /** Groups that catch up, with the functions that stop them. */
  readonly #catchingUp = new Map<WatcherGroup, () => void>();
  /** Cohorts that have to catch up but have no group. */
  readonly #waiting = new Set<Cohort>();
  /** Keeps what was written in this turn until it is sent. Null if that is nothing. */
  #due: StoreView | null = null;
  #isScheduled = false;
  #isStopped = false;

  constructor(store: KvStore, ports: WatchPorts) {
    this.#store = store;
    this.#ports = ports;
    store.observer = this;
  }

  /** The number of open streams. */
  get streams(): number {
    return this.#streams.size;
  }

  get revision(): number {
    return this.#store.revision;
  }

  get compactRevision(): number {
    return this.#store.compactRevision;
  }

  /** The number of watchers that have not got all events up to the store's revision. */
  get slowWatchers(): number {
    let synced = 0;
    for (const cohort of this.#synced.cohorts()) synced += cohort.watchers.size;
    return this.watchers - synced;
  }

  /** The number of events that were read from the store, but not sent yet. */
  get pendingEvents(): number {
    return [...this.#catchingUp.keys()].reduce((sum, group) => sum + group.pendingEvents, 0);
  }

  get clock(): WatchPorts['clock'] {
    return this.#ports.clock;
  }

  /** Calls back after the current turn of the event loop. */
  schedule(callback: () => void): void {
    this.#ports.schedule(callback);
  }

  header(revision: number): Uint8Array {
    return this.#ports.header(revision);
  }

  open(stream: CohortStream): void {
    this.#streams.add(stream);
  }

  close(stream: CohortStream): void {
    this.#streams.delete(stream);
  }

  /** Adds a cohort. Its first event comes after this call has returned. */
  add(cohort: Cohort): void {
    if (cohort.minRevision > this.revision) this.#synced.add(cohort);
    else this.resume(cohort);
  }

  /** Lets a cohort continue whose stream has room again. */
  resume(cohort: Cohort): void {
    this.#waiting.add(cohort);
    this.#wake();
  }

  delete(cohort: Cohort): void {
    if (cohort.group === null) this.#waiting.delete(cohort);
    else cohort.group.delete(cohort);
  }

  /** Returns whether a cohort has got everything. `deliver` must be called before. After a stop, that is not known of any. */
  isSynced(cohort: Cohort): boolean {
    if (this.#isStopped) return false;
    return cohort.group === this.#synced;
  }

  /** Called by the store when a write has ended that made changes. */
  written(revision: number): void {
    if (this.#due !== null || this.#synced.size === 0) return;
    this.#synced.nextRevision = revision;
    this.#due = this.#store.view(); // what is to be sent is not compacted before
    this.#ports.schedule(() => this.deliver());
  }

  /** Called by the store before a compaction. Lets everybody who waits for something up to its revision catch up. */
  compacting(revision: number): void {
    for (const stream of this.#streams) stream.release(revision);
    while (this.#waiting.size > 0) this.#gather();
  }

  /** Sends the synced group what was written in this turn. If that is much, the group has to catch up instead. */
  deliver(): void {
    const due = this.#due;
    if (due === null) return;
    const group = this.#synced;
    const rest = this.#collect(group, { main: group.nextRevision, sub: 0 }, due);
    this.#due = null;
    if (rest === null) {
      due.close();
      this.#send(group);
    } else this.#fallBehind(due);
  }

  /** Continues with the store of a snapshot, which replaces the one so far. */
  replace(store: KvStore): void {
    this.deliver();
    const next = this.#store.revision + 1;
    this.#store.observer = null;
    this.#store = store;
    store.observer = this;
    for (const stop of this.#catchingUp.values()) stop();
    // The old store takes the views of it along.
    for (const group of [...this.#behind.keys(), ...this.#catchingUp.keys()]) this.#behind.set(group, store.view());
    this.#catchingUp.clear();
    this.#synced.nextRevision = next;
    if (store.revision >= next) this.#fallBehind(store.view());
    this.#wake();
  }

  /** Sends what is due, if that can be done at once. Streams stay open for a while, but get no further events and no progress. */
  stop(): void {
    this.#isStopped = true;
    this.deliver();
    this.#store.observer = null;
    for (const stop of this.#catchingUp.values()) stop();
    this.#catchingUp.clear();
    this.#behind.clear();
    this.#waiting.clear();
  }

  /** Lets the synced group catch up from its next revision on. The view keeps what it needs. */
  #fallBehind(view: StoreView): void {
    this.#synced.clear();
    this.#behind.set(this.#synced, view);
    this.#synced = new WatcherGroup();
    this.#wake();
  }

  #wake(): void {
    if (this.#isScheduled || this.#isStopped || (this.#behind.size === 0 && this.#waiting.size === 0)) return;
    this.#isScheduled = true;
    this.#ports.schedule(() => {
      this.#isScheduled = false;
      this.#begin();
    });
  }

  /** Lets as many groups catch up as may do so at the same time. */
  #begin(): void {
    while (this.#catchingUp.size < catchingUpMax) {
      if (this.#behind.size === 0) this.#gather();
      const [next] = this.#behind;
      if (next === undefined) return;
      const [group, view] = next;
      this.#behind.delete(group);
      let isDone = false;
      const stop = this.#ports.run(this.#catchUp(group, view), () => {
        isDone = true;
        if (this.#catchingUp.delete(group)) this.#wake();
      });
      if (!isDone) this.#catchingUp.set(group, stop);
    }
  }

  /** Forms a group of the cohort that has waited longest and all that need about the same revisions. */
  #gather(): void {
    const [first] = this.#waiting;
    if (first === undefined) return;
    const group = new WatcherGroup();
    group.nextRevision = first.minRevision;
    for (const cohort of this.#waiting) {
      if (Math.abs(cohort.minRevision - first.minRevision) > groupSpanRevisions) continue;
      this.#waiting.delete(cohort);
      group.add(cohort);
      group.nextRevision = Math.min(group.nextRevision, cohort.minRevision);
    }
    this.#behind.set(group, this.#store.view());
  }

  /** Sends a group everything up to the store's revision, and makes it part of the synced group. */
  *#catchUp(group: WatcherGroup, view: StoreView): Work<void> {
    try {
      this.#endCompacted(group, view);
      let next: Place | null = { main: group.nextRevision, sub: 0 };
      while (group.size > 0) {
        const { taken } = group;
        next = this.#collect(group, next, view);
        if (next === null) {
          this.#send(group);
          this.#join(group);
          return;
        }
        if (group.taken === taken) next = this.#skipQuiet(group, next);
        yield;
      }
    } finally {
      group.clear();
      view.close();
    }
  }

  /**
   * Returns where the next events of a group may be, which the index knows without reading the history in between. The group's view keeps
   * compactions from dropping them there.
   */
  #skipQuiet(group: WatcherGroup, from: Place): Place {
    if (this.revision - from.main <= (this.#ports.limits?.skipsBeyond ?? 1000)) return from;
    const main = group.nextEventRevision(from.main, this.#store);
    return main > from.main ? { main, sub: 0 } : from;
  }

  /**
   * Collects some of the events that a group has yet to get, and sends them whenever there are enough. Returns where to continue, or null if
   * that was all.
   */
  #collect(group: WatcherGroup, from: Place, view: StoreView): Place | null {
    const store = this.#store;
    const { limits = defaultBatchLimits } = this.#ports;
    const cursor = store.log.cursor(from.main, from.sub);
    for (let count = 0; cursor.next() && cursor.main <= store.revision; count++) {
      const { main, sub } = cursor;
      if (count === store.keysAtOnce) return { main, sub };
      if (group.hasEnoughBefore(main, limits)) {
        this.#send(group);
        group.nextRevision = main;
      }
      group.take(cursor, store, view);
    }
    return null;
  }

  /** Ends the watchers that need revisions which were compacted before the view was opened. */
  #endCompacted(group: WatcherGroup, { compactRevision }: StoreView): void {
    if (group.nextRevision >= compactRevision) return;
    for (const cohort of group.cohorts()) {
      if (Math.max(group.nextRevision, cohort.minRevision) >= compactRevision) continue;
      group.delete(cohort);
      cohort.stream.compacted(cohort, this.compactRevision);
    }
    group.nextRevision = Math.max(1, compactRevision);
  }

  /** Sends what a group has collected. Cohorts whose streams are full leave it. They need the same events again. */
  #send(group: WatcherGroup): void {
    if (!group.hasEvents) return;
    this.sentAtMs = this.clock.monotonicMs();
    // Who catches up has rested already, and may have much to read.
    const mayRest = group === this.#synced;
    // A compaction also deletes what its own revision has changed twice.
    const isLastChance = group.nextRevision <= this.compactRevision;
    for (const cohort of group.send(this.header(this.revision), mayRest, isLastChance)) {
      group.delete(cohort);
      cohort.minRevision = Math.max(cohort.minRevision, group.nextRevision);
      cohort.stream.hold(cohort);
    }
  }

  #join(group: WatcherGroup): void {
    this.deliver();
    const synced = this.#synced;
    const [larger, smaller] = group.size > synced.size ? [group, synced] : [synced, group];
    larger.absorb(smaller);
    this.#synced = larger;
  }
}
