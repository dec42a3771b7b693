/**
 * Lease.LeaseKeepAlive. As in etcd, each renewal is answered before the next one is handled. The exception is a
 * quorum so slow that every renewal needs its own confirmation of the leader, which etcd does without. The renewals
 * that have queued up then run together and share one confirmation. Responses keep their order.
 *
 * Hot path on the leader, where `renew` answers nearly all renewals before it returns.
 */
import { err, ok, type Result } from '../../../base/result.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import { leaseKeepAliveRequest, leaseKeepAliveResponse } from '../../../etcd/proto/etcdserverpb-lease.ts';
import type { MemberApi } from '../../member/api.ts';
import type { StreamCall, StreamHandler } from '../stream-call.ts';
import type { Admission } from './admission.ts';
import type { CallerRights } from './caller-rights.ts';
import type { ResponseHeaders } from './headers.ts';
import type { LeaderLoss } from './leader-loss.ts';
import { streamDecodeError } from './unary.ts';

/** The most renewals of one stream that run together. */
const concurrentRenewalsMax = 1_024;

interface Renewal {
  /** The encoded response, or the error that ends the stream. Null while the renewal is in progress. */
  response: Result<Uint8Array, RpcError> | null;
}

export function keepAliveStream(
  member: MemberApi,
  admission: Admission,
  headers: ResponseHeaders,
  leaderLoss: LeaderLoss | null,
): StreamHandler {
  return (call) => {
    const refusal = admission.refuse('stream', call, false);
    if (refusal !== null) {
      call.fail(refusal);
      return;
    }
    new KeepAlive(member, admission.rights, call, headers, leaderLoss?.watch(call)).begin();
    admission.rights.holdUntilKnown(call);
  };
}

class KeepAlive {
  readonly #member: MemberApi;
  readonly #rights: CallerRights;
  readonly #call: StreamCall;
  readonly #headers: ResponseHeaders;
  readonly #isWanted = (): boolean => !this.#call.cancelled;
  /** The renewals whose responses are not written yet, oldest first. */
  readonly #pending: Renewal[] = [];
  #pendingMax = 1;
  /** Whether the client has to read responses first. */
  #isFull = false;
  #isHalfClosed = false;

  readonly #ended: () => void;

  /** `ended` is called when the stream ends other than by its client. */
  constructor(
    member: MemberApi,
    rights: CallerRights,
    call: StreamCall,
    headers: ResponseHeaders,
    ended: () => void = () => {},
  ) {
    this.#member = member;
    this.#rights = rights;
    this.#call = call;
    this.#headers = headers;
    this.#ended = ended;
  }

  begin(): void {
    const call = this.#call;
    call.onMessage((message) => this.#renew(message));
    call.onHalfClose(() => {
      this.#isHalfClosed = true;
      if (!this.#isBusy) this.#end();
    });
    call.onDrain(() => {
      this.#isFull = false;
      this.#next();
    });
  }

  get #isBusy(): boolean {
    return this.#isFull || this.#pending.length > 0;
  }

  #renew(message: Uint8Array): void {
    const member = this.#member;
    const renewal: Renewal = { response: null };
    this.#pending.push(renewal);
    let id: bigint;
    try {
      ({ id } = leaseKeepAliveRequest.decode(message));
    } catch (error) {
      this.#respond(renewal, err(streamDecodeError(error)));
      return;
    }
    const refusal = this.#rights.count ? this.#refuse(id) : null;
    if (refusal !== null) {
      this.#respond(renewal, err(refusal));
      return;
    }
    // The revision must be that before the renewal. A client that sees the lease end at some revision must not see it renewed at a later
    // one.
    const header = this.#headers.header(member.store.revision);
    member.leases.renew(id, this.#isWanted, (outcome, wasSlow) => {
      this.#pendingMax = wasSlow ? concurrentRenewalsMax : 1;
      this.#respond(
        renewal,
        outcome.ok ? ok(leaseKeepAliveResponse.encode({ header, id, ttl: outcome.value ?? 0 })) : outcome,
      );
    });
    if (this.#pending.length >= this.#pendingMax) this.#call.pause();
  }

  /** Completes a renewal, and writes the responses that no earlier renewal holds up. */
  #respond(renewal: Renewal, response: Result<Uint8Array, RpcError>): void {
    renewal.response = response;
    for (let first = this.#pending[0]?.response; first; first = this.#pending[0]?.response) {
      if (!first.ok) {
        this.#fail(first.error);
        return;
      }
      this.#pending.shift();
      this.#isFull = !this.#call.write(first.value);
    }
    this.#next();
  }

  /** A user may renew the leases that he may end. */
  #refuse(id: bigint): RpcError | null {
    const rights = this.#rights;
    const call = this.#call;
    return rights.refuseStranger(call) ?? rights.refuseLeasedKeys(call, 'write', id);
  }

  #next(): void {
    if (this.#isFull || this.#pending.length >= this.#pendingMax) this.#call.pause();
    else this.#call.resume();
    if (this.#isHalfClosed && !this.#isBusy) this.#end();
  }

  #end(): void {
    this.#ended();
    this.#call.end();
  }

  #fail(error: RpcError): void {
    this.#ended();
    this.#call.fail(error);
  }
}
