/**
 * Compares what the stream of a client is told with everything that was written. Every watcher gets the events of its keys from its start
 * revision on exactly once, in order, those of one revision together, or is told that it has ended.
 */
import type { WatchCreateRequest, WatchResponse } from '../../../src/etcd/proto/etcdserverpb-watch.ts';
import { eventType, type KeyValue } from '../../../src/etcd/proto/mvccpb.ts';
import { type KeyChange, type KeyVersion, textOf } from '../model/key-history.ts';

export interface WatchedHistory {
  /** All changes so far, in order. */
  readonly changes: readonly KeyChange[];
  /** Revisions below this one may be compacted on some member. */
  readonly compactRevision: number;
}

interface Watched {
  readonly request: WatchCreateRequest;
  readonly key: string;
  readonly rangeEnd: string;
  /** The first revision that it gets. */
  readonly firstRevision: number;
  /** The last revision of which it got an event, or 0. */
  lastRevision: number;
  /** The last revision up to which it was told to have everything, or 0. */
  toldRevision: number;
  /** The next change that may concern it, by its place in the history. */
  place: number;
  hasEnded: boolean;
}

const smallestKey = '\0';
export const noWatchId = -1n;

export class WatchChecks {
  readonly #history: WatchedHistory;
  readonly #broken: (promise: string) => void;
  readonly #watchers = new Map<bigint, Watched>();
  readonly #asked: WatchCreateRequest[] = [];

  /** `broken` is called with each promise that was broken, in words. */
  constructor(history: WatchedHistory, broken: (promise: string) => void) {
    this.#history = history;
    this.#broken = broken;
  }

  /** Must be called before a watcher is created. */
  asks(request: WatchCreateRequest): void {
    this.#asked.push(request);
  }

  /** The watchers that the client could cancel. */
  get ids(): readonly bigint[] {
    return [...this.#watchers.keys()];
  }

  /** The watchers that have ended because of a compaction. The client has yet to cancel them. */
  get endedIds(): readonly bigint[] {
    return this.ids.filter((id) => this.#watchers.get(id)?.hasEnded === true);
  }

  /** Whether all watchers exist, and those that want to know their progress were told that they have everything up to a revision. */
  haveReached(revision: number): boolean {
    const isOwed = ({ request, hasEnded, toldRevision }: Watched): boolean =>
      request.progressNotify && !hasEnded && request.startRevision <= revision && toldRevision < revision;
    return this.#asked.length === 0 && ![...this.#watchers.values()].some(isOwed);
  }

  /** Whether every watcher has got everything. */
  get isComplete(): boolean {
    return [...this.#watchers.values()].every((watched) => watched.hasEnded || this.#missing(watched) === undefined);
  }

  receive(response: WatchResponse): void {
    const { watchId, events } = response;
    const revision = response.header?.revision ?? 0;
    if (response.created) this.#created(response, revision);
    else if (response.canceled) this.#ended(response);
    else if (events.length > 0) this.#got(response);
    else if (watchId === noWatchId) for (const id of this.#watchers.keys()) this.#reached(id, revision);
    else this.#reached(watchId, revision);
  }

  /** Must be called when everything was sent. */
  finish(): void {
    for (const [id, watched] of this.#watchers) {
      const missing = this.#missing(watched);
      if (!watched.hasEnded && missing !== undefined) this.#breaks(id, `never got revision ${missing.revision}`);
    }
  }

  #created({ watchId, canceled }: WatchResponse, revision: number): void {
    const request = this.#asked.shift();
    if (request === undefined) this.#breaks(watchId, 'was created without a request');
    else if (canceled !== this.#isRefused(request)) this.#breaks(watchId, canceled ? 'is refused' : 'is not refused');
    else if (!canceled) {
      const isOther = request.watchId !== 0n && request.watchId !== watchId;
      if (isOther || this.#watchers.has(watchId)) this.#breaks(watchId, `has the wrong id, not ${request.watchId}`);
      const firstRevision = request.startRevision === 0 ? revision + 1 : request.startRevision;
      const key = textOf(request.key) || smallestKey;
      const rangeEnd = textOf(request.rangeEnd);
      const progress = { lastRevision: 0, toldRevision: 0, place: 0, hasEnded: false };
      this.#watchers.set(watchId, { request, key, rangeEnd, firstRevision, ...progress });
    }
  }

  /** Whether no watcher can be created: its range has no keys, or the client has chosen an id twice. */
  #isRefused({ key, rangeEnd, watchId }: WatchCreateRequest): boolean {
    const end = textOf(rangeEnd);
    const isEmpty = end !== '' && end !== smallestKey && (textOf(key) || smallestKey) >= end;
    return isEmpty || (watchId !== 0n && this.#watchers.has(watchId));
  }

  #ended({ watchId, compactRevision }: WatchResponse): void {
    const watched = this.#watchers.get(watchId);
    if (watched === undefined) {
      this.#breaks(watchId, 'ended before it was created');
      return;
    }
    if (compactRevision === 0) this.#watchers.delete(watchId);
    else if (watched.hasEnded) this.#breaks(watchId, 'ended twice');
    else if (compactRevision > this.#history.compactRevision) this.#breaks(watchId, 'ended without a compaction');
    else if (Math.max(watched.firstRevision, watched.lastRevision + 1) >= compactRevision)
      this.#breaks(watchId, 'ended, but needs nothing that is compacted');
    watched.hasEnded = true;
  }

  #got({ watchId, events, fragment }: WatchResponse): void {
    const watched = this.#watchers.get(watchId);
    if (watched === undefined || watched.hasEnded) {
      this.#breaks(watchId, 'got events although it does not exist');
      return;
    }
    for (const { type, kv, prevKv } of events) {
      const got = kv === null ? 'no key' : eventText(type, kv);
      const { expected, wanted } = this.#expected(watched, got);
      if (got !== wanted) this.#breaks(watchId, `got ${got} instead of ${wanted}`);
      if (expected === undefined) continue;
      this.#comparePrevious(watchId, watched, expected, prevKv);
      watched.place++;
      watched.lastRevision = expected.revision;
    }
    const { lastRevision: last } = watched;
    if (!fragment && this.#missing(watched)?.revision === last) this.#breaks(watchId, `got revision ${last} in parts`);
    if (fragment && !watched.request.fragment) this.#breaks(watchId, 'got a fragment');
  }

  #comparePrevious(id: bigint, { request }: Watched, change: KeyChange, prevKv: KeyValue | null): void {
    const { key, revision, version, previous } = change;
    // What was there before may be compacted by now.
    if (prevKv === null && revision <= this.#history.compactRevision) return;
    // If a transaction deletes a key and creates it again, only the deletion has something before it.
    const isCreation = version?.createRevision === revision;
    const wanted = request.prevKv && previous !== null && !isCreation ? versionText(key, previous) : null;
    const got = prevKv === null ? null : eventText(eventType.put, prevKv);
    if (got !== wanted) this.#breaks(id, `got ${got} as what was there before revision ${revision}, not ${wanted}`);
  }

  /** Checks a notification of progress: there must be nothing up to that revision that the watcher has not got. */
  #reached(id: bigint, revision: number): void {
    const watched = this.#watchers.get(id);
    const missing = watched === undefined ? undefined : this.#missing(watched);
    if (missing !== undefined && missing.revision <= revision)
      this.#breaks(id, `was told of revision ${revision} before it got revision ${missing.revision}`);
    if (watched !== undefined) watched.toldRevision = revision;
  }

  /** Returns the change that a watcher should get now that it has got an event, with its text. */
  #expected(watched: Watched, got: string): { readonly expected: KeyChange | undefined; readonly wanted: string } {
    for (;;) {
      const expected = this.#next(watched);
      const wanted = expected === undefined ? 'nothing' : changeText(expected.key, expected.revision, expected.version);
      if (expected === undefined || got === wanted || !this.#mayBeGone(expected)) return { expected, wanted };
      watched.place++;
    }
  }

  /** Returns the first change that a watcher has not got, and must get. */
  #missing(watched: Watched): KeyChange | undefined {
    const next = this.#next(watched);
    if (next === undefined || !this.#mayBeGone(next)) return next;
    return this.#history.changes.slice(watched.place).find((one) => isWanted(watched, one) && !this.#mayBeGone(one));
  }

  /**
   * Returns whether a compaction may have deleted a change before the watcher got it. If a transaction changes a key twice, a compaction up to
   * its revision keeps only the second change.
   */
  #mayBeGone(change: KeyChange): boolean {
    const { changes, compactRevision } = this.#history;
    if (change.revision > compactRevision) return false;
    const last = changes.findLast(({ key, revision }) => key === change.key && revision === change.revision);
    return last !== change;
  }

  /** Returns the next change that concerns a watcher. */
  #next(watched: Watched): KeyChange | undefined {
    const { changes } = this.#history;
    for (; watched.place < changes.length; watched.place++) {
      const change = changes[watched.place];
      if (change !== undefined && isWanted(watched, change)) return change;
    }
    return undefined;
  }

  #breaks(id: bigint, promise: string): void {
    this.#broken(`watcher ${id} ${promise}`);
  }
}

function isWanted({ key, rangeEnd, firstRevision, request }: Watched, change: KeyChange): boolean {
  if (change.revision < firstRevision) return false;
  if (request.filters.includes(change.version === null ? eventType.delete : eventType.put)) return false;
  if (rangeEnd === '') return change.key === key;
  return change.key >= key && (rangeEnd === smallestKey || change.key < rangeEnd);
}

function changeText(key: string, revision: number, version: KeyVersion | null): string {
  return version === null ? `${revision} -${key}` : versionText(key, version);
}

function versionText(key: string, { value, createRevision, modRevision, version, lease }: KeyVersion): string {
  return `${modRevision} ${key}=${value} (created ${createRevision}, version ${version}, lease ${lease})`;
}

function eventText(type: number, { key, value, ...rest }: KeyValue): string {
  if (type === eventType.delete) return `${rest.modRevision} -${textOf(key)}`;
  return versionText(textOf(key), { ...rest, value: textOf(value) });
}
