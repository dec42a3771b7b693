/**
 * How far a watch has come. It puts fragments together, and says from which revision another server has to continue, so that no event is
 * missed or comes twice.
 */

import { rpcErrors, statusCode } from '../grpc/status.ts';
import type { WatchCreateRequest, WatchResponse } from '../proto/etcdserverpb-watch.ts';
import { type CallFailure, serverFailure } from './call-failure.ts';

/** What a response means for the user of the watch. */
export type WatchNews =
  /** The server has begun to watch. This comes again each time that the watch continues on another server. */
  | { readonly type: 'created'; readonly response: WatchResponse }
  /** Whole revisions, in order. */
  | { readonly type: 'events'; readonly response: WatchResponse }
  /** All events up to the revision in the header have been sent. */
  | { readonly type: 'progress'; readonly response: WatchResponse }
  /** Nothing for the user: more of the same response follows, or its events are from before the start. */
  | { readonly type: 'none' }
  /** The server has ended the watch. `compactRevision` is the first one that can still be watched, if the watch came too late. */
  | { readonly type: 'cancelled'; readonly failure: CallFailure; readonly compactRevision: number | null };

export class WatchCursor {
  readonly #request: WatchCreateRequest;
  /** The first revision whose events the user wants. Not positive until the server has told where a watch "from now on" begins. */
  #startRevision: number;
  /** Where another server has to continue. */
  #nextRevision: number;
  /** The events of a response whose last fragment has not arrived. */
  #fragments: WatchResponse['events'] = [];

  constructor(request: WatchCreateRequest) {
    this.#request = request;
    this.#startRevision = request.startRevision;
    this.#nextRevision = request.startRevision;
  }

  /** Returns the request with which a server continues the watch. What the last one had sent only in part is sent again. */
  resume(): WatchCreateRequest {
    this.#fragments = [];
    return { ...this.#request, startRevision: this.#nextRevision };
  }

  take(response: WatchResponse): WatchNews {
    if (response.canceled || response.compactRevision !== 0) return cancelled(response);
    const revision = response.header?.revision ?? 0;
    if (response.created) return this.#begin(response, revision);
    const events = this.#fragments.length === 0 ? response.events : [...this.#fragments, ...response.events];
    if (response.fragment) {
      this.#fragments = events;
      return { type: 'none' };
    }
    this.#fragments = [];
    const wanted = this.#sinceStart(events);
    if (wanted.length === 0 && events.length > 0) return { type: 'none' };
    this.#nextRevision = Math.max(this.#nextRevision, (wanted.at(-1)?.kv?.modRevision ?? revision) + 1);
    return wanted.length > 0
      ? { type: 'events', response: { ...response, events: wanted } }
      : { type: 'progress', response };
  }

  /**
   * A watch without a start begins after the revision in the header. etcd reads that revision just after it has begun to watch, so events
   * of writes in between may follow. If the user got them, it would be unclear from where to continue when the server is lost before they
   * arrive.
   */
  #begin(response: WatchResponse, revision: number): WatchNews {
    if (this.#startRevision <= 0) {
      this.#startRevision = revision + 1;
      this.#nextRevision = this.#startRevision;
    }
    return { type: 'created', response };
  }

  /** Leaves out only what is from before the start. If a server repeats itself or splits a revision, the user has to see that. */
  #sinceStart(events: WatchResponse['events']): WatchResponse['events'] {
    const isWanted = ({ kv }: WatchResponse['events'][number]) => (kv?.modRevision ?? 0) >= this.#startRevision;
    const [first] = events;
    return first === undefined || isWanted(first) ? events : events.filter(isWanted);
  }
}

function cancelled({ compactRevision, cancelReason }: WatchResponse): WatchNews {
  if (compactRevision !== 0) {
    const { code, message } = rpcErrors.compacted;
    return { type: 'cancelled', failure: serverFailure(code, message), compactRevision };
  }
  // Without a reason, the start was too far in the future for a server that did not wait for it.
  const { code, message } =
    cancelReason === '' ? rpcErrors.futureRevision : { code: statusCode.failedPrecondition, message: cancelReason };
  return { type: 'cancelled', failure: serverFailure(code, message), compactRevision: null };
}
