/**
 * The watchers of one client's stream: their ids, and everything that the client is told about them (etcd server/etcdserver/api/v3rpc/
 * watch.go). The order of the responses is etcd's: a watcher is created before its first event, and nothing follows its end.
 */

import type { Timer } from '../../base/ports.ts';
import { latin1Of } from '../../base/text/byte-text.ts';
import { type WatchCreateRequest, type WatchResponse, watchResponse } from '../../etcd/proto/etcdserverpb-watch.ts';
import type { EncodedEvents } from './encoded-events.ts';
import { fragmentsOf } from './fragments.ts';
import type { WatchableStore } from './watchable-store.ts';
import { Cohort, type CohortStream, variantOf, type Wanted, type Watcher } from './watcher.ts';
import { rangeName } from './watcher-group.ts';

/** Where the responses go. */
export interface WatchOutlet {
  /**
   * Sends a response, which consists of the parts. The list may change afterwards, but the parts do not. Returns false if enough is on its
   * way. `drained` must then be called when there is room again.
   */
  write(parts: readonly Uint8Array[]): boolean;
}

/** The id in responses that concern no watcher, or all of them. */
const noWatchId = -1n;

/** The smallest key, which stands for an empty one. It is also the end of a range that has none. */
const smallestKey = '\0';

/** The most watchers that are sent an event without asking whether there is room for it. */
const cohortMax = 64;

/** The fewest watchers that continue when there is room again. */
const resumedMin = 64;

/**
 * A client that does not keep up is mostly busy with the number of its responses. After each one, a watcher therefore rests for this many times
 * as long as the client takes to read one for every watcher. The next response then has more events, and the client has time for other calls.
 */
const restFactor = 8;

/** The longest rest. etcd's own watchers wait that long when their client is slow. */
const restMsMax = 100;

/**
 * The most bytes of events that wait for a client which has no room, because a compaction deletes them. Above that, its watchers end. etcd
 * limits the number instead: 128 responses for each stream, however large they are.
 */
const excessBytesMax = 16 * 1024 * 1024;

const noBytes = new Uint8Array(0);
const fragmentField = watchResponse.encode(watchResponse.create({ fragment: true }));

export class WatchStream implements CohortStream {
  isFull = false;
  readonly #store: WatchableStore;
  readonly #outlet: WatchOutlet;
  /** Responses with at least this many bytes are divided for watchers that allow it. */
  readonly #fragmentBytesMax: number;
  /** Watchers that have ended because of a compaction stay here until the client cancels them, as in etcd. */
  readonly #watchers = new Map<bigint, Watcher>();
  /** The cohorts that watchers can still join, by what they want. */
  readonly #joinable = new Map<string, Cohort>();
  /** Cohorts that continue when there is room, the longest waiting first. */
  readonly #held = new Set<Cohort>();
  /** The number of watchers that were sent something since there was room. */
  #served = 0;
  /** When `isFull` became true, by the monotonic clock. */
  #fullSinceMs = 0;
  /** The bytes of events that were sent since `isFull` became true. */
  #excessBytes = 0;
  /** How long watchers rest after their last response, while the client does not keep up. */
  #restMs = 0;
  /** Until then, the client counts as one that does not keep up. */
  #strainedUntilMs = 0;
  /** Runs until the first held cohort has rested. */
  #restTimer: Timer | null = null;
  /** Header, id and events of the response that is being sent. The list is reused, because there is one response for each watcher. */
  readonly #parts: [Uint8Array, Uint8Array, Uint8Array] = [noBytes, noBytes, noBytes];
  #nextId = 0n;

  constructor(store: WatchableStore, outlet: WatchOutlet, fragmentBytesMax: number) {
    this.#store = store;
    this.#outlet = outlet;
    this.#fragmentBytesMax = fragmentBytesMax;
    store.open(this);
  }

  /** Creates a watcher, or tells the client why that is not possible. */
  create(request: WatchCreateRequest): void {
    const key = latin1Of(request.key) || smallestKey;
    const rangeEnd = latin1Of(request.rangeEnd);
    if (rangeEnd !== '' && rangeEnd !== smallestKey && key >= rangeEnd) {
      this.refuse('mvcc: watcher range is empty');
      return;
    }
    if (request.watchId !== 0n && this.#watchers.has(request.watchId)) {
      this.refuse('mvcc: duplicate watch ID provided on the WatchStream');
      return;
    }
    const id = request.watchId === 0n ? this.#freeId() : request.watchId;
    const wanted = { key, rangeEnd, variant: variantOf(request), isFragmented: request.fragment };
    this.#watchers.set(id, this.#cohortFor(wanted, request.startRevision).add(id, request));
    this.#store.watchers++;
    this.#respond(this.#store.revision, { watchId: id, created: true });
  }

  /** Tells the client that a watcher was not created. */
  refuse(cancelReason: string): void {
    const { revision } = this.#store;
    this.#respond(revision, { watchId: noWatchId, created: true, canceled: true, cancelReason });
  }

  /** Ends a watcher. An unknown id is ignored. */
  cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    const { cohort } = watcher;
    this.#watchers.delete(id);
    if (cohort.watchers.delete(watcher)) this.#store.watchers--;
    if (cohort.watchers.size === 0) this.#end(cohort);
    this.#respond(this.#store.revision, { watchId: id, canceled: true });
  }

  /** Tells the client which revision all watchers have reached, if they have got everything up to it. Otherwise says nothing. */
  requestProgress(): void {
    if (this.#watchers.size === 0) return;
    this.#store.deliver();
    for (const watcher of this.#watchers.values()) if (!this.#isUpToDate(watcher)) return;
    if (!this.isFull) this.#respond(this.#store.revision, { watchId: noWatchId });
  }

  /** Sends progress for the watchers that want it and have had no events since the last call. */
  notifyProgress(): void {
    this.#store.deliver();
    // The stream may become full on the way. If that counted, the same watchers would be left out each time.
    const hasRoom = !this.isFull;
    for (const watcher of this.#watchers.values()) {
      if (!watcher.wantsProgress) continue;
      if (!watcher.hadEvents && hasRoom && this.#isUpToDate(watcher))
        this.#respond(this.#store.revision, { watchId: watcher.id });
      watcher.hadEvents = false;
    }
  }

  /** Must be called when the outlet has room again. */
  drained(): void {
    const nowMs = this.#store.clock.monotonicMs();
    const perResponseMs = (nowMs - this.#fullSinceMs) / Math.max(resumedMin, this.#served);
    this.#restMs = Math.min(restMsMax, restFactor * perResponseMs * this.#watchers.size);
    this.#strainedUntilMs = nowMs + this.#restMs;
    this.isFull = false;
    this.#excessBytes = 0;
    this.#resume();
  }

  /** Ends all watchers. Nothing more is sent. Must be called once. */
  close(): void {
    this.#restTimer?.cancel();
    this.#store.close(this);
    for (const { cohort } of this.#watchers.values()) {
      this.#store.watchers -= cohort.watchers.size;
      cohort.watchers.clear();
      this.#end(cohort);
    }
    this.#watchers.clear();
  }

  sendEvents(cohort: Cohort, header: Uint8Array, events: EncodedEvents): void {
    const { watchers, wanted } = cohort;
    this.#served += watchers.size;
    if (this.isFull) this.#excessBytes += watchers.size * events.bytes.length;
    cohort.sentAtMs = this.#store.sentAtMs;
    this.#store.eventsSent += watchers.size * events.count;
    const parts = this.#parts;
    parts[0] = header;
    parts[2] = events.bytes;
    for (const watcher of watchers) {
      watcher.hadEvents = true;
      parts[1] = watcher.idField;
      if (wanted.isFragmented) this.#writeFragments(header, watcher.idField, events);
      else this.#write(parts);
    }
  }

  get isOverfull(): boolean {
    return this.#excessBytes >= excessBytesMax;
  }

  isResting(cohort: Cohort): boolean {
    const nowMs = this.#store.sentAtMs;
    return nowMs < this.#strainedUntilMs && cohort.sentAtMs + this.#restMs - nowMs >= 1;
  }

  hold(cohort: Cohort): void {
    this.#held.add(cohort);
    if (!this.isFull) this.#restTimer ??= this.#store.clock.after(this.#restMs, () => this.#endRest());
  }

  release(revision: number): void {
    for (const cohort of this.#held) {
      if (cohort.minRevision > revision) continue;
      this.#held.delete(cohort);
      this.#store.resume(cohort);
    }
  }

  compacted(cohort: Cohort, compactRevision: number): void {
    this.#store.watchers -= cohort.watchers.size;
    for (const { id } of cohort.watchers) this.#respond(0, { watchId: id, canceled: true, compactRevision });
    cohort.watchers.clear();
    this.#end(cohort);
  }

  #freeId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  /** Returns a cohort that wants the same from the same revision on. */
  #cohortFor(wanted: Wanted, startRevision: number): Cohort {
    const store = this.#store;
    const next = store.revision + 1;
    // As in etcd, -1 means the next revision, too, unless something was compacted.
    const isNext = startRevision === 0 || (startRevision < 0 && startRevision >= store.compactRevision);
    if (!isNext) {
      const cohort = new Cohort(this, wanted, startRevision);
      store.add(cohort);
      return cohort;
    }
    store.deliver();
    const name = nameOf(wanted);
    const known = this.#joinable.get(name);
    if (known !== undefined && known.watchers.size < cohortMax && store.isSynced(known)) return known;
    const cohort = new Cohort(this, wanted, next);
    this.#joinable.set(name, cohort);
    store.add(cohort);
    return cohort;
  }

  /** Lets some of the held cohorts continue, and the others if there is still room after that. */
  #resume(): void {
    let left = Math.max(resumedMin, 2 * this.#served);
    this.#served = 0;
    const nowMs = this.#store.clock.monotonicMs();
    for (const cohort of this.#held) {
      if (left <= 0) break;
      const leftMs = cohort.sentAtMs + this.#restMs - nowMs;
      if (leftMs >= 1) {
        this.#restTimer ??= this.#store.clock.after(leftMs, () => this.#endRest());
        return;
      }
      left -= cohort.watchers.size;
      this.#held.delete(cohort);
      this.#store.resume(cohort);
    }
    if (this.#held.size === 0) return;
    this.#store.schedule(() => {
      if (!this.isFull) this.#resume();
    });
  }

  #endRest(): void {
    this.#restTimer = null;
    if (!this.isFull) this.#resume();
  }

  #isUpToDate({ cohort, startRevision }: Watcher): boolean {
    return this.#store.isSynced(cohort) && startRevision <= this.#store.revision;
  }

  #end(cohort: Cohort): void {
    const name = nameOf(cohort.wanted);
    if (this.#joinable.get(name) === cohort) this.#joinable.delete(name);
    this.#held.delete(cohort);
    this.#store.delete(cohort);
  }

  #respond(revision: number, fields: Partial<WatchResponse>): void {
    this.#write([this.#store.header(revision), watchResponse.encode(watchResponse.create(fields))]);
  }

  #writeFragments(header: Uint8Array, idField: Uint8Array, events: EncodedEvents): void {
    const fragments = fragmentsOf(events, header.length + idField.length, this.#fragmentBytesMax);
    for (const part of fragments) {
      if (part === fragments.at(-1)) this.#write([header, idField, part]);
      else this.#write([header, idField, fragmentField, part]);
    }
  }

  #write(parts: readonly Uint8Array[]): void {
    if (this.#outlet.write(parts) || this.isFull) return;
    this.isFull = true;
    this.#fullSinceMs = this.#store.clock.monotonicMs();
  }
}

/** Returns a text that is the same for all who want the same. */
function nameOf(wanted: Wanted): string {
  return `${wanted.variant} ${wanted.isFragmented} ${rangeName(wanted)}`;
}
