/**
 * Watches keys for as long as the caller likes, over one server after the other. No event is missed and none comes twice: watch-cursor.ts
 * keeps track of that. Each watch has a stream of its own, so that a slow reader holds up nobody else.
 */

import { Inbox } from '../../base/async/inbox.ts';
import { rpcErrors, statusCode } from '../grpc/status.ts';
import { type WatchCreateRequest, type WatchResponse, watchCreateRequest } from '../proto/etcdserverpb-watch.ts';
import { type CallFailure, cancelledFailure } from './call-failure.ts';
import { CallLimit } from './call-limit.ts';
import type { ClientStream, EtcdClient } from './etcd-client.ts';
import { isTransient } from './retry.ts';
import { StopSignal } from './stop-signal.ts';
import { WatchCursor } from './watch-cursor.ts';

export interface WatchOptions {
  /** Ends the watch. */
  readonly signal?: AbortSignal;
  /** Whether the watch ends when its server loses the leader, rather than wait on a server that may be cut off. */
  readonly requiresLeader?: boolean;
}

export interface WatchUpdate {
  /**
   * `created` comes once, first. A watch without a start revision gets every event after the revision in its header, and none before. Each
   * `events` has whole revisions, in order. `progress` has none: there is nothing up to its revision.
   */
  readonly type: 'created' | 'events' | 'progress';
  readonly response: WatchResponse;
}

/** How long to wait after a server was lost, in milliseconds: from the first to the second, a quarter more each time. */
const pauseMs = { first: 1, last: 100 };

type Stream = ClientStream<{ createRequest: WatchCreateRequest | null; progressRequest: object | null }>;

export class Watch implements AsyncIterable<WatchUpdate> {
  readonly #client: EtcdClient;
  readonly #options: WatchOptions;
  readonly #cursor: WatchCursor;
  readonly #limit: CallLimit;
  readonly #stopped: StopSignal;
  readonly #inbox = new Inbox<WatchUpdate>(() => this.close());
  #stream: Stream | null = null;
  #wasCreated = false;
  /** Whether the current server has confirmed the watch. Until then, etcd holds back its events, but not an answer about progress. */
  #isConfirmed = false;
  #wantsProgress = false;
  #failure: CallFailure | null = null;
  #compactRevision: number | null = null;
  #cancellation: WatchResponse | null = null;

  /** Starts to watch. The caller reads the updates with `for await`, or calls `close`. */
  constructor(client: EtcdClient, request: Partial<WatchCreateRequest>, options: WatchOptions = {}) {
    this.#client = client;
    this.#options = options;
    this.#cursor = new WatchCursor(watchCreateRequest.create(request));
    this.#stopped = new StopSignal(options.signal ?? null);
    this.#limit = new CallLimit(client.clock, { signal: this.#stopped.signal });
    void this.#run();
  }

  /** Why the watch has ended, after the last update. Null if the caller has ended it. */
  get failure(): CallFailure | null {
    return this.#failure;
  }

  /** The first revision that can still be watched, if the watch has failed because events that it needed are compacted. */
  get compactRevision(): number | null {
    return this.#compactRevision;
  }

  /** The response with which the server has ended the watch, if it has sent one. */
  get cancellation(): WatchResponse | null {
    return this.#cancellation;
  }

  /** Asks how far the server is. The answer comes as an update, once all events up to its revision have been sent. */
  requestProgress(): void {
    if (this.#stream !== null && this.#isConfirmed) this.#stream.send({ progressRequest: {} });
    else this.#wantsProgress = true;
  }

  close(): void {
    this.#stopped.stop();
  }

  [Symbol.asyncIterator](): AsyncIterator<WatchUpdate, undefined> {
    return this.#inbox;
  }

  async #run(): Promise<void> {
    let delayMs = pauseMs.first;
    while (this.#limit.ended === null && this.#failure === null) {
      const failure = await this.#watchOnce();
      if (failure !== null && isFinal(failure)) this.#failure ??= failure;
      delayMs = Math.min(delayMs * 1.25, pauseMs.last);
      if (this.#failure === null) await this.#limit.sleep(delayMs);
    }
    if (this.#limit.ended !== null) this.#failure = null;
    this.#stopped.release();
    this.#limit.release();
    this.#inbox.end();
  }

  /** Watches on one server. Resolves when that has ended, to the reason, or to null if the server has ended it without an error. */
  async #watchOnce(): Promise<CallFailure | null> {
    let ended = (_: CallFailure | null) => {};
    const end = new Promise<CallFailure | null>((resolve) => {
      ended = resolve;
    });
    const { requiresLeader = false } = this.#options;
    const stream = await this.#client.stream(
      '/etcdserverpb.Watch/Watch',
      { message: (response) => this.#take(response), end: ended },
      { signal: this.#stopped.signal, requiresLeader },
    );
    if (!stream.ok) return stream.error;
    this.#stream = stream.value;
    this.#isConfirmed = false;
    this.#inbox.follow(stream.value);
    stream.value.send({ createRequest: this.#cursor.resume() });
    const failure = await end;
    this.#stream = null;
    return failure;
  }

  #take(response: WatchResponse): void {
    const news = this.#cursor.take(response);
    switch (news.type) {
      case 'none':
        return;
      case 'cancelled':
        this.#failure = news.failure;
        this.#compactRevision = news.compactRevision;
        this.#cancellation = response;
        this.#stream?.cancel(cancelledFailure());
        return;
      case 'created':
        this.#isConfirmed = true;
        if (this.#wantsProgress) this.#stream?.send({ progressRequest: {} });
        this.#wantsProgress = false;
        if (this.#wasCreated) return;
        this.#wasCreated = true;
        break;
      default:
    }
    this.#inbox.put({ type: news.type, response: news.response });
  }
}

/**
 * Returns whether another server would fail as well. One that knows no leader ends only the watches that asked for that. A watch has no
 * deadline, but the login before it has one.
 */
function isFinal(failure: CallFailure): boolean {
  const isPassing = isTransient(failure) || failure.code === statusCode.deadlineExceeded;
  return !isPassing || failure.message === rpcErrors.noLeader.message;
}
