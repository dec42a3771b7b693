/** The receiving end of a stream. It dials the peer until that answers, decodes what it sends, and dials again when the stream ends. */

import type { Http1Head } from '../../base/http/http1-parser.ts';
import type { Timer } from '../../base/ports.ts';
import type { Message } from '../../etcd/proto/raftpb.ts';
import { formatId } from '../cluster/ids.ts';
import { memberRemovedText, type PeerContext, requestHeaders } from './context.ts';
import { errorText, isRefused } from './dial-error.ts';
import { invitationHeader } from './invitations.ts';
import { dialRetryMs } from './limits.ts';
import type { PeerStatus } from './peer-status.ts';
import { newStreamDecoder, StreamError, type StreamType, streamTypeName } from './stream-codec.ts';
import { isProtocolError, StreamRequest, type StreamRequestEvents } from './stream-request.ts';
import type { UrlPicker } from './url-picker.ts';
import { servesStreams, unsaidVersion } from './versions.ts';

/** The most bytes of a refusal that are read. */
const refusalBytesMax = 4_096;

export interface StreamReaderEvents {
  /** Called when the stream has ended. */
  ended(): void;
  /** Called when the peer's operating system has refused a dial. */
  refused(): void;
}

type State =
  | { readonly type: 'waiting'; readonly timer: Timer }
  | { readonly type: 'dialling' | 'connected'; readonly request: StreamRequest }
  | { readonly type: 'closed' };

/** What becomes of the rest of a request. That depends on the head of its answer. */
type Rest = Pick<StreamRequestEvents, 'body' | 'ended'>;

export class StreamReader {
  readonly #context: PeerContext;
  readonly #peerId: bigint;
  readonly #type: StreamType;
  readonly #picker: UrlPicker;
  readonly #status: PeerStatus;
  readonly #events: StreamReaderEvents;
  #state: State;
  #dialledAt = Number.NEGATIVE_INFINITY;

  /** Dials immediately. */
  constructor(
    context: PeerContext,
    peerId: bigint,
    type: StreamType,
    picker: UrlPicker,
    status: PeerStatus,
    events: StreamReaderEvents,
  ) {
    this.#context = context;
    this.#peerId = peerId;
    this.#type = type;
    this.#picker = picker;
    this.#status = status;
    this.#events = events;
    context.logger.info('started stream reader with remote peer', this.#fields());
    this.#state = this.#wait();
  }

  isConnected(): boolean {
    return this.#state.type === 'connected';
  }

  /** Dials without waiting any longer, because the peer is probably running. */
  hurry(): void {
    if (this.#state.type !== 'waiting') return;
    this.#state.timer.cancel();
    this.#dial();
  }

  #wait(): State {
    const { clock } = this.#context;
    const delayMs = Math.max(0, this.#dialledAt + dialRetryMs - clock.monotonicMs());
    return { type: 'waiting', timer: clock.after(delayMs, () => this.#dial()) };
  }

  #dial(): void {
    const context = this.#context;
    this.#dialledAt = context.clock.monotonicMs();
    const url = this.#picker.current;
    const path = `/raft/stream/${this.#type}/${formatId(context.localId)}`;
    context.logger.debug('dial stream reader', {
      from: formatId(context.localId),
      to: formatId(this.#peerId),
      address: url + path,
    });
    const headers = {
      ...requestHeaders(context),
      'X-Raft-To': formatId(this.#peerId),
      ...(context.raft.hasNeverRun?.(this.#peerId) === true && { [invitationHeader]: 'true' }),
    };
    let rest: Rest = {
      body: () => {},
      ended: (problem) => {
        this.#failed(url, errorText(problem));
        if (isRefused(problem)) this.#events.refused();
      },
    };
    const request: StreamRequest = new StreamRequest(
      context,
      { url, path, headers },
      {
        head: (head) => {
          rest = this.#answered(url, request, head) ?? rest;
        },
        body: (bytes) => rest.body(bytes),
        ended: (problem) => rest.ended(problem),
      },
    );
    this.#state = { type: 'dialling', request };
  }

  #failed(url: string, reason: string): void {
    this.#picker.skip(url);
    this.#status.deactivate('dial', streamTypeName[this.#type], reason);
    this.#state = this.#wait();
  }

  /** Returns null if the request has no rest. */
  #answered(url: string, request: StreamRequest, head: Http1Head): Rest | null {
    if (servesStreams(head.headers.get('x-server-version') ?? unsaidVersion, this.#context.serverVersion)) {
      return head.status === 200 ? this.#connected(request) : this.#refused(url, head);
    }
    request.close();
    this.#picker.skip(url);
    this.#state = this.#wait();
    return null;
  }

  #refused(url: string, head: Http1Head): Rest {
    let text = '';
    return {
      body: (bytes) => {
        text += bytes.toString('utf8');
        if (text.length > refusalBytesMax) throw new StreamError('the error response is too long');
      },
      ended: () => {
        this.#failed(url, this.#refusalReason(head, text.slice(0, refusalBytesMax).replace(/\n$/, '')));
        if (head.status === 410) this.#context.raft.removedFromCluster();
      },
    };
  }

  #refusalReason({ status, headers }: Http1Head, body: string): string {
    const context = this.#context;
    const ids = { 'local-member-id': formatId(context.localId), 'remote-peer-id': formatId(this.#peerId) };
    switch (status) {
      case 410:
        return memberRemovedText;
      case 404:
        return `peer ${formatId(this.#peerId)} failed to find local node ${formatId(context.localId)}`;
      case 412:
        if (body === 'incompatible version') {
          this.#warn('request sent was ignored by remote peer due to server version incompatibility', {
            ...ids,
            error: body,
          });
          return body;
        }
        if (body === 'cluster ID mismatch') {
          this.#warn('request sent was ignored by remote peer due to cluster ID mismatch', {
            ...ids,
            'remote-peer-cluster-id': headers.get('x-etcd-cluster-id') ?? '',
            'local-member-cluster-id': formatId(context.clusterId),
            error: body,
          });
          return body;
        }
        return `unhandled error "${body}" when precondition failed`;
      default:
        return `unhandled http status ${status}`;
    }
  }

  #warn(message: string, fields: Record<string, string>): void {
    const { logger } = this.#context;
    if (this.#context.mayWarn(`${message} ${formatId(this.#peerId)}`)) logger.warn(message, fields);
    else logger.debug(message, fields);
  }

  #connected(request: StreamRequest): Rest {
    const { logger, metrics, localId } = this.#context;
    const decoder = newStreamDecoder(this.#type, localId, this.#peerId);
    const from = formatId(this.#peerId);
    const state: State = { type: 'connected', request };
    this.#state = state;
    this.#status.activate();
    logger.info('established TCP streaming connection with remote peer', this.#fields());
    const deliver = (message: Message): void => {
      if (this.#state === state) this.#context.receive(message);
    };
    return {
      body: (bytes) => {
        metrics.receivedBytes(from, bytes.length);
        decoder.push(bytes, deliver);
      },
      ended: (problem) => {
        if (isProtocolError(problem)) metrics.receivedFailure(from);
        this.#lost(problem);
      },
    };
  }

  /** Without a problem, the peer has ended the stream in order. That is not a network failure. */
  #lost(problem: Error | null): void {
    const error = problem === null ? 'EOF' : errorText(problem);
    this.#context.logger.warn('lost TCP streaming connection with remote peer', { ...this.#fields(), error });
    if (problem !== null) this.#status.deactivate('read', streamTypeName[this.#type], error);
    this.#state = this.#wait();
    this.#events.ended();
  }

  close(): void {
    const state = this.#state;
    this.#state = { type: 'closed' };
    switch (state.type) {
      case 'waiting':
        state.timer.cancel();
        break;
      case 'dialling':
        state.request.close();
        break;
      case 'connected':
        state.request.close();
        this.#context.logger.warn('lost TCP streaming connection with remote peer', {
          ...this.#fields(),
          error: 'context canceled',
        });
        break;
      case 'closed':
        return;
    }
    this.#context.logger.info('stopped stream reader with remote peer', this.#fields());
  }

  #fields(): Record<string, string> {
    return {
      'stream-reader-type': streamTypeName[this.#type],
      'local-member-id': formatId(this.#context.localId),
      'remote-peer-id': formatId(this.#peerId),
    };
  }
}
