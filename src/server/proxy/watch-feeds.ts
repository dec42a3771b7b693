/**
 * Lets watchers that want the same share one watch on the cluster, a feed. Pure.
 *
 * Every watcher begins with a feed of its own, so that a member checks its rights and says at which revision it begins. It then moves to
 * the shared feed, if there is one, as soon as that loses it nothing.
 *
 * - A watcher gets each event from its `nextRevision` on exactly once, in order, or is told that it has ended.
 * - A feed is never ahead of its watchers: its `nextRevision` is at most theirs.
 * - Watchers with different credentials never share a feed.
 */
import type { CallFailure } from '../../etcd/client/call-failure.ts';
import type { WatchUpdate } from '../../etcd/client/watch.ts';
import { responseHeader } from '../../etcd/proto/etcdserverpb-header.ts';
import type { ResponseHeader } from '../../etcd/proto/etcdserverpb-kv.ts';
import {
  type WatchCreateRequest,
  type WatchResponse,
  watchCreateRequest,
  watchResponse,
} from '../../etcd/proto/etcdserverpb-watch.ts';
import type { Credentials } from './credentials.ts';

/** The id in responses that concern no watcher, or all of a stream. */
export const noWatchId = -1n;

/** Why a watch on the cluster has ended: a member has cancelled it, or the call has failed for good. */
export type WatchEnd =
  | { readonly type: 'cancelled'; readonly response: WatchResponse }
  | { readonly type: 'failed'; readonly failure: CallFailure };

/** A watch on the cluster, which outlives the loss of members. */
export interface WatchSource {
  requestProgress(): void;
  /** Nothing more is reported after this. */
  close(): void;
}

export interface SourceListener {
  update(update: WatchUpdate): void;
  ended(end: WatchEnd): void;
}

/** Starts a watch on the cluster. The listener is called later, never during this call. */
export type OpenWatch = (
  request: WatchCreateRequest,
  credentials: Credentials,
  listener: SourceListener,
) => WatchSource;

/** Events of whole revisions, each encoded as a field of a WatchResponse. */
export interface Batch {
  readonly fields: readonly Uint8Array[];
  readonly lastRevision: number;
}

/** One watch of a client. */
export interface Watcher {
  readonly request: WatchCreateRequest;
  readonly credentials: Credentials;
  /** The first revision whose events it has not got. Not positive until a member has told where "from now on" begins. */
  nextRevision: number;
  /** Comes each time that a feed of its own has begun. */
  created(header: ResponseHeader): void;
  /** Returns false if the client has no room for them. The watcher is then removed, and may be added again. */
  events(header: ResponseHeader, batch: Batch): boolean;
  /** It has all events up to the header's revision. `isPeriodic` is false for the answer to a request. */
  progress(header: ResponseHeader, isPeriodic: boolean): void;
  ended(end: WatchEnd): void;
}

interface Feed {
  /** The same for all feeds with the same events and credentials. */
  readonly name: string;
  readonly source: WatchSource;
  readonly watchers: Set<Watcher>;
  nextRevision: number;
  /** Whether progress was requested and has not come yet. */
  isAsked: boolean;
}

export class WatchFeeds {
  /** How many responses with events went to a second watcher, or a further one. */
  coalescedEvents = 0;
  readonly #open: OpenWatch;
  readonly #feedOf = new Map<Watcher, Feed>();
  /** The feeds that others may join, by name. Each had caught up with its member when it got here. */
  readonly #shared = new Map<string, Feed>();

  constructor(open: OpenWatch) {
    this.#open = open;
  }

  /** The number of watchers that need no watch of their own on the cluster. */
  get coalescedWatchers(): number {
    return this.#feedOf.size - new Set(this.#feedOf.values()).size;
  }

  add(watcher: Watcher): void {
    const { request, credentials, nextRevision } = watcher;
    // Notices of progress let a quiet feed continue on another member after a compaction.
    const wanted = { ...request, startRevision: 0, watchId: 0n, fragment: false, progressNotify: true };
    const feed: Feed = {
      // A member may report a negative start as compacted, so such a watcher must not slip into another's feed.
      name: `${Math.min(0, request.startRevision)}${credentials.name}${watchCreateRequest.encode(wanted).toString('latin1')}`,
      source: this.#open({ ...wanted, startRevision: nextRevision }, credentials, {
        update: (update) => this.#take(feed, update),
        ended: (end) => this.#end(feed, end),
      }),
      watchers: new Set([watcher]),
      nextRevision,
      isAsked: false,
    };
    this.#feedOf.set(watcher, feed);
  }

  /** Does nothing for a watcher that has no feed. */
  remove(watcher: Watcher): void {
    const feed = this.#feedOf.get(watcher);
    if (feed === undefined) return;
    this.#feedOf.delete(watcher);
    feed.watchers.delete(watcher);
    if (feed.watchers.size > 0) return;
    feed.source.close();
    if (this.#shared.get(feed.name) === feed) this.#shared.delete(feed.name);
  }

  /** Asks the members how far these watchers are. A member that still owes events does not answer. */
  requestProgress(watchers: Iterable<Watcher>): void {
    for (const feed of new Set(Array.from(watchers, (watcher) => this.#feedOf.get(watcher)))) if (feed) ask(feed);
  }

  #take(feed: Feed, { type, response }: WatchUpdate): void {
    const header = response.header ?? responseHeader.create();
    const reached = response.events.at(-1)?.kv?.modRevision ?? header.revision;
    if (type !== 'created' || feed.nextRevision <= 0) feed.nextRevision = Math.max(feed.nextRevision, reached + 1);
    if (type === 'progress') feed.isAsked = false;
    const batchFrom = batches(response.events, reached);
    if (type === 'events') this.coalescedEvents += feed.watchers.size - 1;
    for (const watcher of [...feed.watchers]) {
      const batch = batchFrom(watcher.nextRevision);
      if (batch.fields.length > 0 && !watcher.events(header, batch)) {
        this.remove(watcher);
        continue;
      }
      watcher.nextRevision = Math.max(watcher.nextRevision, feed.nextRevision);
      if (type === 'created') watcher.created(header);
      else if (type === 'progress' && watcher.nextRevision === reached + 1)
        watcher.progress(header, response.watchId !== noWatchId);
    }
    if (feed.watchers.size > 0) this.#share(feed, header.revision);
  }

  #share(feed: Feed, memberRevision: number): void {
    const shared = this.#shared.get(feed.name);
    if (shared === undefined) {
      if (feed.nextRevision === memberRevision + 1) this.#shared.set(feed.name, feed);
      return;
    }
    if (shared === feed || shared.nextRevision > feed.nextRevision) return;
    for (const watcher of [...feed.watchers]) {
      this.remove(watcher);
      shared.watchers.add(watcher);
      this.#feedOf.set(watcher, shared);
    }
    if (feed.isAsked) ask(shared);
  }

  #end(feed: Feed, end: WatchEnd): void {
    const compactRevision = end.type === 'cancelled' ? end.response.compactRevision : 0;
    for (const watcher of [...feed.watchers]) {
      // The end of one watcher may have closed the stream of others.
      if (!feed.watchers.has(watcher)) continue;
      this.remove(watcher);
      // A watcher that has joined later needs nothing of what was compacted.
      const isSpared = watcher.request.startRevision >= 0 && watcher.nextRevision >= compactRevision;
      if (compactRevision > 0 && isSpared) this.add(watcher);
      else watcher.ended(end);
    }
  }
}

function ask(feed: Feed): void {
  feed.isAsked = true;
  feed.source.requestProgress();
}

/** Encodes the events once, and returns a function that picks those from a revision on. */
function batches(events: WatchResponse['events'], lastRevision: number): (fromRevision: number) => Batch {
  const fields = events.map((event) => watchResponse.encode(watchResponse.create({ events: [event] })));
  return (fromRevision) => {
    const first = events.findIndex(({ kv }) => (kv?.modRevision ?? 0) >= fromRevision);
    return { fields: first === 0 ? fields : fields.slice(first < 0 ? fields.length : first), lastRevision };
  };
}
