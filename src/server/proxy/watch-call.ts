/** A client's Watch stream at a proxy. It tells the client what a member would: ids, order of responses, fragments and progress. Pure. */
import { statusCode } from '../../etcd/grpc/status.ts';
import { responseHeader } from '../../etcd/proto/etcdserverpb-header.ts';
import type { ResponseHeader } from '../../etcd/proto/etcdserverpb-kv.ts';
import {
  type WatchCreateRequest,
  type WatchResponse,
  watchRequest,
  watchResponse,
} from '../../etcd/proto/etcdserverpb-watch.ts';
import { streamDecodeError } from '../grpc/services/unary.ts';
import type { StreamCall } from '../grpc/stream-call.ts';
import type { Credentials } from './credentials.ts';
import { rpcErrorOf } from './forward.ts';
import { type Batch, noWatchId, type WatchEnd, type Watcher, type WatchFeeds } from './watch-feeds.ts';

/** While this much waits for a client, its watchers leave their feeds, so that they hold up nobody. They catch up when it has read. */
export const queuedBytesMax = 8 * 1024 * 1024;
/** Responses are divided at this size for watchers that allow it, as by a member with the default --max-request-bytes. */
export const fragmentBytesMax = 2 * 1024 * 1024;
/** How often the feeds are asked for one request for progress. After that it gets no answer, as at a member that is busy. */
const progressRoundsMax = 20;

interface ClientWatcher extends Watcher {
  state: 'creating' | 'watching' | 'compacted';
}

export class WatchCall {
  readonly #call: StreamCall;
  readonly #credentials: Credentials;
  readonly #feeds: WatchFeeds;
  readonly #watchers = new Map<bigint, ClientWatcher>();
  /** The watchers that wait for the client to read. */
  readonly #held = new Set<Watcher>();
  /** The watchers whose progress the client waits for. */
  #awaited = new Set<Watcher>();
  #progressRounds = 0;
  #header: ResponseHeader = responseHeader.create();
  /** The highest revision that the client knows a watcher to have reached. */
  #sentRevision = 0;
  #nextId = 0n;
  #isCreating = false;
  #isFull = false;

  /** Serves the call until it ends. The client may end its side, and still gets its events. */
  constructor(call: StreamCall, credentials: Credentials, feeds: WatchFeeds) {
    this.#call = call;
    this.#credentials = credentials;
    this.#feeds = feeds;
    call.onMessage((message) => this.#handle(Buffer.from(message)));
    call.onDrain(() => this.#drained());
    call.onCancel(() => this.#close());
  }

  #handle(message: Buffer): void {
    try {
      const { createRequest, cancelRequest, progressRequest } = watchRequest.decode(message);
      if (createRequest !== null) this.#create(createRequest);
      else if (cancelRequest !== null) this.#cancel(cancelRequest.watchId);
      else if (progressRequest !== null) this.#askProgress(this.#watching(), 1);
    } catch (error) {
      this.#call.fail(streamDecodeError(error));
      this.#close();
    }
    this.#regulate();
  }

  /** Clients match the answers to their requests by order, so the next request waits until a member has answered this one. */
  #regulate(): void {
    if (this.#isCreating || this.#isFull) this.#call.pause();
    else this.#call.resume();
  }

  #create(request: WatchCreateRequest): void {
    if (request.watchId !== 0n && this.#watchers.has(request.watchId)) {
      this.#refuse('mvcc: duplicate watch ID provided on the WatchStream');
      return;
    }
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    const watchId = request.watchId || this.#nextId;
    const watcher: ClientWatcher = {
      request,
      credentials: this.#credentials,
      nextRevision: request.startRevision,
      state: 'creating',
      created: (header) => {
        if (watcher.state !== 'creating') return;
        watcher.state = 'watching';
        if (request.watchId === 0n) this.#nextId++;
        this.#tell(header, { watchId, created: true });
        this.#isCreating = false;
        this.#regulate();
      },
      events: (header, batch) => this.#send(watchId, watcher, header, batch),
      progress: (header, isPeriodic) => {
        if (isPeriodic && request.progressNotify && !this.#isFull) this.#tell(header, { watchId });
        this.#header = header;
        this.#stopAwaiting(watcher);
      },
      ended: (end) => this.#ended(watchId, watcher, end),
    };
    this.#isCreating = true;
    this.#watchers.set(watchId, watcher);
    this.#feeds.add(watcher);
  }

  #cancel(watchId: bigint): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined) return;
    this.#watchers.delete(watchId);
    this.#held.delete(watcher);
    this.#feeds.remove(watcher);
    this.#write([encoded({ header: this.#header, watchId, canceled: true })]);
    this.#stopAwaiting(watcher);
  }

  #ended(watchId: bigint, watcher: ClientWatcher, end: WatchEnd): void {
    if (end.type === 'cancelled' && watcher.state === 'creating') {
      this.#watchers.delete(watchId);
      this.#header = end.response.header ?? this.#header;
      this.#refuse(end.response.cancelReason);
      this.#isCreating = false;
      this.#regulate();
    } else if (end.type === 'cancelled' && end.response.compactRevision !== 0) {
      watcher.state = 'compacted';
      this.#write([encoded({ ...end.response, watchId })]);
      this.#stopAwaiting(watcher);
    } else {
      // A member refuses to continue a watch when its token has expired. Clients log in again after a broken stream, but not after a cancellation.
      const failure =
        end.type === 'failed' ? end.failure : { code: statusCode.unavailable, message: end.response.cancelReason };
      this.#call.fail(rpcErrorOf(failure));
      this.#close();
    }
  }

  #refuse(cancelReason: string): void {
    this.#write([encoded({ header: this.#header, watchId: noWatchId, created: true, canceled: true, cancelReason })]);
  }

  #send(watchId: bigint, watcher: Watcher, header: ResponseHeader, { fields, lastRevision }: Batch): boolean {
    if (this.#isFull && this.#call.queuedBytes >= queuedBytesMax) {
      this.#held.add(watcher);
      return false;
    }
    this.#header = header;
    this.#sentRevision = Math.max(this.#sentRevision, lastRevision);
    const fragments = watcher.request.fragment ? divided(fields) : [fields];
    for (const events of fragments)
      this.#write([encoded({ header, watchId, fragment: events !== fragments.at(-1) }), ...events]);
    return true;
  }

  #askProgress(watchers: readonly Watcher[], round: number): void {
    this.#awaited = new Set(watchers);
    this.#progressRounds = round;
    this.#feeds.requestProgress(watchers);
  }

  /**
   * Answers the request for progress once all feeds have answered. Clients continue all their watches after that revision when they
   * reconnect. So every watcher must have reached it, and none may be known to have passed it.
   */
  #stopAwaiting(watcher: Watcher): void {
    if (!this.#awaited.delete(watcher) || this.#awaited.size > 0) return;
    const watching = this.#watching();
    const behind = watching.filter(({ nextRevision }) => nextRevision <= this.#sentRevision);
    if (behind.length > 0) {
      if (this.#progressRounds < progressRoundsMax) this.#askProgress(behind, this.#progressRounds + 1);
    } else if (watching.length > 0) {
      const highest = Math.max(this.#header.revision, this.#sentRevision);
      const revision = watching.reduce((lowest, { nextRevision }) => Math.min(lowest, nextRevision - 1), highest);
      this.#tell({ ...this.#header, revision }, { watchId: noWatchId });
    }
  }

  #watching(): readonly Watcher[] {
    return [...this.#watchers.values()].filter(({ state }) => state === 'watching');
  }

  #tell(header: ResponseHeader, fields: Partial<WatchResponse>): void {
    this.#header = header;
    this.#sentRevision = Math.max(this.#sentRevision, header.revision);
    this.#write([encoded({ header, ...fields })]);
  }

  #write(parts: readonly Uint8Array[]): void {
    if (!this.#call.writeParts(parts)) this.#isFull = true;
  }

  #drained(): void {
    this.#isFull = false;
    for (const watcher of this.#held) this.#feeds.add(watcher);
    this.#held.clear();
    this.#regulate();
  }

  #close(): void {
    for (const watcher of this.#watchers.values()) this.#feeds.remove(watcher);
    this.#watchers.clear();
    this.#held.clear();
  }
}

function encoded(fields: Partial<WatchResponse>): Uint8Array {
  return watchResponse.encode(watchResponse.create(fields));
}

/** Returns the events in lists below `fragmentBytesMax`, unless a single event is larger. */
function divided(events: readonly Uint8Array[]): readonly (readonly Uint8Array[])[] {
  const fragments: Uint8Array[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const event of events) {
    if (bytes + event.length >= fragmentBytesMax) {
      fragments.push([]);
      bytes = 0;
    }
    fragments.at(-1)?.push(event);
    bytes += event.length;
  }
  return fragments;
}
