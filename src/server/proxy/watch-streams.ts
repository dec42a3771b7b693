/**
 * Carries all watches with the same credentials over one stream to the cluster, which continues on another member when its own is lost.
 * The stream is never paused, so no client holds up another. Pure.
 *
 * A member answers a request for progress for a whole stream. It drops the request if any watch of the stream starts in the future, was
 * compacted, or is catching up. So the first kind is never left on a member, the second is cancelled, and requests are repeated.
 */
import type { Timer } from '../../base/ports.ts';
import { type CallFailure, cancelledFailure } from '../../etcd/client/call-failure.ts';
import type { ClientStream } from '../../etcd/client/etcd-client.ts';
import { isTransient } from '../../etcd/client/retry.ts';
import { rpcErrors, statusCode } from '../../etcd/grpc/status.ts';
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '../../etcd/proto/etcdserverpb-watch.ts';
import type { Credentials } from './credentials.ts';
import { type Cluster, reopenMs } from './forward.ts';
import { noWatchId, type OpenWatch, type SourceListener, type WatchEnd, type WatchSource } from './watch-feeds.ts';

/** A request for progress is repeated after this time. etcd lets its watchers catch up at the same interval. */
export const progressRetryMs = 100;

interface MemberWatch {
  readonly request: WatchCreateRequest;
  readonly listener: SourceListener;
  /** The first revision whose events the listener has not got. Not positive until a member has told where "from now on" begins. */
  nextRevision: number;
  /** Whether the listener has been told that the watch was created. */
  isAnnounced: boolean;
  /** What the current member knows of the watch. Null until it has created it. */
  created: { readonly watchId: bigint; readonly revision: number; readonly requestsBefore: number } | null;
}

/** A request to create a watch, which the member has not answered yet. */
interface Creation {
  readonly watch: MemberWatch;
  /** Whether the request says "from now on" in place of a start that may be in the member's future. */
  readonly isFromNow: boolean;
  /** The number of requests for progress that were sent before it. */
  readonly requestsBefore: number;
}

/** Returns how to watch on the cluster. `skipsLearners` says whether there is another member to try when a learner refuses. */
export function sharedWatchStreams(cluster: Cluster, skipsLearners: () => boolean): OpenWatch {
  const streams = new Map<string, SharedStream>();
  return (request, credentials, listener) => {
    const { name } = credentials;
    const stream =
      streams.get(name) ?? new SharedStream(cluster, credentials, skipsLearners, () => streams.delete(name));
    streams.set(name, stream);
    return stream.add(request, listener);
  };
}

class SharedStream {
  readonly #cluster: Cluster;
  readonly #credentials: Credentials;
  readonly #skipsLearners: () => boolean;
  readonly #unused: () => void;
  readonly #closed = new AbortController();
  readonly #watches = new Set<MemberWatch>();
  readonly #byId = new Map<bigint, MemberWatch>();
  /** In the order in which the member answers them. */
  #creations: Creation[] = [];
  #stream: ClientStream<WatchRequest> | null = null;
  /** The current member has at least this revision. */
  #revision = 0;
  /** The watches that wait for progress, each with the number of requests that had been sent when it began to wait. */
  readonly #awaitingProgress = new Map<MemberWatch, number>();
  /** Requests for progress are numbered from 1. This is the last one that was sent. */
  #lastRequest = 0;
  /** The latest answer was for this request or a later one. Answers carry no number, and dropped requests leave no trace. */
  #lastAnswered = 0;
  /** Runs while an answer is awaited. */
  #retry: Timer | null = null;

  /** `unused` is called when the last watch has gone. Nothing can be added after that. */
  constructor(cluster: Cluster, credentials: Credentials, skipsLearners: () => boolean, unused: () => void) {
    this.#cluster = cluster;
    this.#credentials = credentials;
    this.#skipsLearners = skipsLearners;
    this.#unused = unused;
    void this.#open();
  }

  add(request: WatchCreateRequest, listener: SourceListener): WatchSource {
    const watch = { request, listener, nextRevision: request.startRevision, isAnnounced: false, created: null };
    this.#watches.add(watch);
    this.#create(watch);
    return {
      requestProgress: () => {
        if (!this.#awaitingProgress.has(watch)) this.#awaitingProgress.set(watch, this.#lastRequest);
        if (this.#retry === null) this.#askProgress();
      },
      close: () => this.#remove(watch),
    };
  }

  async #open(): Promise<void> {
    const opened = await this.#cluster.stream(
      '/etcdserverpb.Watch/Watch',
      { message: (response) => this.#take(response), end: (failure) => this.#broken(failure) },
      { signal: this.#closed.signal, metadata: this.#credentials.metadata },
    );
    if (!opened.ok) return this.#broken(opened.error);
    if (this.#closed.signal.aborted) return opened.value.cancel(cancelledFailure());
    this.#stream = opened.value;
    this.#lastAnswered = this.#lastRequest;
    for (const watch of this.#watches) this.#create(watch);
    this.#askProgress();
  }

  #create(watch: MemberWatch): void {
    if (this.#stream === null) return;
    const isFromNow = watch.nextRevision > this.#revision;
    this.#creations.push({ watch, isFromNow, requestsBefore: this.#lastRequest });
    this.#stream.send({ createRequest: { ...watch.request, startRevision: isFromNow ? 0 : watch.nextRevision } });
  }

  #take(response: WatchResponse): void {
    const revision = response.header?.revision ?? 0;
    this.#revision = Math.max(this.#revision, revision);
    const watch = this.#byId.get(response.watchId);
    if (response.created) this.#takeCreated(response, revision);
    else if (response.watchId === noWatchId) this.#takeProgress(response, revision);
    else if (watch === undefined) return;
    else if (response.canceled) this.#end(watch, { type: 'cancelled', response });
    else deliver(watch, response);
  }

  #takeCreated(response: WatchResponse, revision: number): void {
    const creation = this.#creations.shift();
    if (creation === undefined) return;
    const { watch, isFromNow, requestsBefore } = creation;
    const { watchId } = response;
    if (response.canceled) this.#end(watch, { type: 'cancelled', response });
    else if (!this.#watches.has(watch)) this.#cancel(watchId);
    else if (isFromNow && revision >= watch.nextRevision) {
      // The start is in the past after all.
      this.#cancel(watchId);
      this.#create(watch);
    } else {
      watch.created = { watchId, revision, requestsBefore };
      this.#byId.set(watchId, watch);
      if (watch.nextRevision <= 0) watch.nextRevision = revision + 1;
      if (watch.isAnnounced) return;
      watch.isAnnounced = true;
      watch.listener.update({ type: 'created', response });
    }
  }

  #askProgress(): void {
    this.#retry?.cancel();
    this.#retry = null;
    if (this.#stream === null || this.#awaitingProgress.size === 0) return;
    this.#lastRequest++;
    this.#retry = this.#cluster.clock.after(progressRetryMs, () => this.#askProgress());
    this.#stream.send({ progressRequest: {} });
  }

  /**
   * In etcd, the news that a watch was created can overtake an earlier answer about progress. That answer does not cover the watch, which may
   * still lack events. So a watch gets only answers to requests that were sent after it.
   */
  #takeProgress(response: WatchResponse, revision: number): void {
    this.#lastAnswered++;
    for (const { created } of this.#watches)
      if (created !== null && revision > created.revision)
        this.#lastAnswered = Math.max(this.#lastAnswered, created.requestsBefore + 1);
    for (const [watch, requestsBefore] of [...this.#awaitingProgress]) {
      const isCovered = watch.created !== null && this.#lastAnswered > watch.created.requestsBefore;
      if (isCovered && this.#lastRequest > requestsBefore && this.#awaitingProgress.delete(watch))
        deliver(watch, response);
    }
    this.#askProgress();
  }

  #broken(failure: CallFailure | null): void {
    const unanswered = this.#creations.map(({ watch }) => watch);
    this.#stream = null;
    this.#revision = 0;
    this.#creations = [];
    this.#byId.clear();
    for (const watch of this.#watches) watch.created = null;
    if (failure !== null)
      for (const watch of this.#endedBy(failure, unanswered)) this.#end(watch, { type: 'failed', failure });
    if (!this.#closed.signal.aborted) this.#cluster.clock.after(reopenMs, () => void this.#open());
  }

  /** Returns the watches that would fail in the same way on a new stream. */
  #endedBy(failure: CallFailure, unanswered: readonly MemberWatch[]): readonly MemberWatch[] {
    const { code, message, origin } = failure;
    // A member says that it has no leader only to those who have asked for that.
    if (isTransient(failure) && message !== rpcErrors.noLeader.message) return [];
    if (message === rpcErrors.learnerNotSupported.message && this.#skipsLearners()) return [];
    // A member ends the whole stream when one request is too large for it.
    if (code === statusCode.resourceExhausted && origin === 'server' && unanswered.length > 0)
      return unanswered.toSorted((a, b) => keyBytes(b) - keyBytes(a)).slice(0, 1);
    return [...this.#watches];
  }

  #end(watch: MemberWatch, end: WatchEnd): void {
    if (!this.#watches.has(watch)) return;
    this.#remove(watch);
    watch.listener.ended(end);
  }

  #remove(watch: MemberWatch): void {
    if (!this.#watches.delete(watch)) return;
    this.#awaitingProgress.delete(watch);
    if (watch.created !== null) this.#cancel(watch.created.watchId);
    if (this.#watches.size > 0) return;
    this.#unused();
    this.#closed.abort();
  }

  #cancel(watchId: bigint): void {
    this.#byId.delete(watchId);
    this.#stream?.send({ cancelRequest: { watchId } });
  }
}

/** Passes on events or progress. A watch that was created "from now on" gets events from before its start, which are left out. */
function deliver(watch: MemberWatch, response: WatchResponse): void {
  const events = response.events.filter(({ kv }) => (kv?.modRevision ?? 0) >= watch.nextRevision);
  if (events.length === 0 && response.events.length > 0) return;
  const reached = events.at(-1)?.kv?.modRevision ?? response.header?.revision ?? 0;
  watch.nextRevision = Math.max(watch.nextRevision, reached + 1);
  watch.listener.update({ type: events.length > 0 ? 'events' : 'progress', response: { ...response, events } });
}

function keyBytes({ request }: MemberWatch): number {
  return request.key.length + request.rangeEnd.length;
}
