/**
 * Carries the renewals of all clients with the same credentials over one stream to the cluster, which continues on another member when its
 * own is lost.
 *
 * Each renewal is answered by a member, after it has arrived here. The proxy never renews a lease by itself, and never repeats an answer:
 * a client that is told a time to live has all of it, and a lease ends when its client does.
 */
import { type CallFailure, cancelledFailure } from '../../etcd/client/call-failure.ts';
import type { ClientStream } from '../../etcd/client/etcd-client.ts';
import { isTransient } from '../../etcd/client/retry.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import {
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  leaseKeepAliveRequest,
  leaseKeepAliveResponse,
} from '../../etcd/proto/etcdserverpb-lease.ts';
import { streamDecodeError } from '../grpc/services/unary.ts';
import type { StreamCall } from '../grpc/stream-call.ts';
import type { Credentials } from './credentials.ts';
import { type Cluster, reopenMs, rpcErrorOf } from './forward.ts';

/** A client's stream is not read while this many of its renewals have no answer. */
const unansweredMax = 256;

interface LeaseClient {
  readonly call: StreamCall;
  unanswered: number;
  isFull: boolean;
  isHalfClosed: boolean;
}

export class LeaseStreams {
  readonly #cluster: Cluster;
  readonly #streams = new Map<string, SharedStream>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Serves a call of LeaseKeepAlive until it ends. */
  serve(call: StreamCall, credentials: Credentials): void {
    const { name } = credentials;
    const stream =
      this.#streams.get(name) ?? new SharedStream(this.#cluster, credentials, () => this.#streams.delete(name));
    this.#streams.set(name, stream);
    stream.serve(call);
  }
}

class SharedStream {
  readonly #cluster: Cluster;
  readonly #credentials: Credentials;
  readonly #unused: () => void;
  readonly #clients = new Set<LeaseClient>();
  readonly #closed = new AbortController();
  /** The renewals without an answer, in the order in which a member answers them. */
  #pending: { readonly client: LeaseClient; readonly request: LeaseKeepAliveRequest }[] = [];
  #stream: ClientStream<LeaseKeepAliveRequest> | 'opening' | null = null;

  /** `unused` is called when the last client has gone. Nothing can be served after that. */
  constructor(cluster: Cluster, credentials: Credentials, unused: () => void) {
    this.#cluster = cluster;
    this.#credentials = credentials;
    this.#unused = unused;
  }

  serve(call: StreamCall): void {
    const client: LeaseClient = { call, unanswered: 0, isFull: false, isHalfClosed: false };
    this.#clients.add(client);
    call.onMessage((message) => this.#renew(client, message));
    call.onHalfClose(() => {
      client.isHalfClosed = true;
      this.#regulate(client);
    });
    call.onDrain(() => {
      client.isFull = false;
      this.#regulate(client);
    });
    call.onCancel(() => this.#remove(client));
  }

  #renew(client: LeaseClient, message: Uint8Array): void {
    let request: LeaseKeepAliveRequest;
    try {
      request = leaseKeepAliveRequest.decode(message);
    } catch (error) {
      this.#fail(client, streamDecodeError(error));
      return;
    }
    client.unanswered++;
    this.#pending.push({ client, request });
    if (this.#stream === null) void this.#open();
    else if (this.#stream !== 'opening') this.#stream.send(request);
    this.#regulate(client);
  }

  async #open(): Promise<void> {
    this.#stream = 'opening';
    const opened = await this.#cluster.stream(
      '/etcdserverpb.Lease/LeaseKeepAlive',
      { message: (response) => this.#answer(response), end: (failure) => this.#broken(failure) },
      { signal: this.#closed.signal, metadata: this.#credentials.metadata },
    );
    if (!opened.ok) return this.#broken(opened.error);
    if (this.#closed.signal.aborted) return opened.value.cancel(cancelledFailure());
    this.#stream = opened.value;
    this.#pending = this.#pending.filter(({ client }) => this.#clients.has(client));
    for (const { request } of this.#pending) opened.value.send(request);
  }

  #answer(response: LeaseKeepAliveResponse): void {
    const client = this.#pending.shift()?.client;
    if (client === undefined || !this.#clients.has(client)) return;
    client.unanswered--;
    client.isFull = !client.call.write(leaseKeepAliveResponse.encode(response));
    this.#regulate(client);
  }

  #broken(failure: CallFailure | null): void {
    this.#stream = 'opening';
    const [first] = this.#pending;
    // A member says that it has no leader only to those who have asked for that. Any other refusal is about the renewal whose turn it was.
    if (failure?.message === rpcErrors.noLeader.message && 'hasleader' in this.#credentials.metadata)
      for (const client of [...this.#clients]) this.#fail(client, rpcErrors.noLeader);
    else if (failure !== null && first !== undefined && isFinal(failure)) this.#fail(first.client, rpcErrorOf(failure));
    if (this.#closed.signal.aborted) return;
    if (first === undefined) this.#stream = null;
    else this.#cluster.clock.after(reopenMs, () => void this.#open());
  }

  #regulate(client: LeaseClient): void {
    const { call, unanswered, isFull, isHalfClosed } = client;
    if (isHalfClosed && unanswered === 0) {
      call.end();
      this.#remove(client);
    } else if (isFull || unanswered >= unansweredMax) call.pause();
    else call.resume();
  }

  #fail(client: LeaseClient, error: RpcError): void {
    client.call.fail(error);
    this.#remove(client);
  }

  #remove(client: LeaseClient): void {
    if (!this.#clients.delete(client) || this.#clients.size > 0) return;
    this.#unused();
    this.#closed.abort();
  }
}

function isFinal(failure: CallFailure): boolean {
  return !isTransient(failure) && failure.message !== rpcErrors.learnerNotSupported.message;
}
