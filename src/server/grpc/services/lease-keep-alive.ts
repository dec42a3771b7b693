/**
 * Lease.LeaseKeepAlive. As in etcd, each renewal is answered before the next one is handled.
 *
 * Hot path on the leader, where `renew` answers nearly all renewals before it returns.
 */
import type { Result } from '../../../base/result.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import { leaseKeepAliveRequest, leaseKeepAliveResponse } from '../../../etcd/proto/etcdserverpb-lease.ts';
import type { MemberApi } from '../../member/api.ts';
import type { StreamCall, StreamHandler } from '../stream-call.ts';
import type { Admission } from './admission.ts';
import type { CallerRights } from './caller-rights.ts';
import type { ResponseHeaders } from './headers.ts';
import type { LeaderLoss } from './leader-loss.ts';
import { streamDecodeError } from './unary.ts';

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
  /** Whether a renewal is in progress, or its answer waits for space. */
  #isBusy = false;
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
    call.onDrain(() => this.#next());
  }

  #renew(message: Uint8Array): void {
    const member = this.#member;
    const call = this.#call;
    let id: bigint;
    try {
      ({ id } = leaseKeepAliveRequest.decode(message));
    } catch (error) {
      this.#fail(streamDecodeError(error));
      return;
    }
    const refusal = this.#rights.count ? this.#refuse(id) : null;
    if (refusal !== null) {
      this.#fail(refusal);
      return;
    }
    // The revision must be that before the renewal. A client that sees the lease end at some revision must not see it renewed at a later
    // one.
    const header = this.#headers.header(member.store.revision);
    this.#isBusy = true;
    let isAnswered = false;
    member.leases.renew(id, this.#isWanted, (outcome: Result<number | null, RpcError>) => {
      isAnswered = true;
      if (!outcome.ok) this.#fail(outcome.error);
      else if (call.write(leaseKeepAliveResponse.encode({ header, id, ttl: outcome.value ?? 0 }))) this.#next();
      else call.pause();
    });
    if (!isAnswered) call.pause();
  }

  /** A user may renew the leases that he may end. */
  #refuse(id: bigint): RpcError | null {
    const rights = this.#rights;
    const call = this.#call;
    return rights.refuseStranger(call) ?? rights.refuseLeasedKeys(call, 'write', id);
  }

  #next(): void {
    this.#isBusy = false;
    this.#call.resume();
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
