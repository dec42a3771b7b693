/**
 * Decides whether this member accepts a call, before the service handles it. A learner refuses most calls. A client that requires a leader
 * is refused while there is none (etcd server/etcdserver/api/v3rpc/interceptor.go).
 */
import { isUtf8 } from 'node:buffer';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import type { MemberApi } from '../../member/api.ts';
import type { CallContext } from '../call.ts';
import type { Metadata } from '../metadata.ts';
import { CallerRights } from './caller-rights.ts';

export type CallType = 'unary' | 'stream';

/** Returns the counter of calls by type and by the client's version (etcd_server_client_requests_total). */
export type RequestCounters = (type: CallType, clientVersion: string) => { inc(): void };

const invalidClientVersion: RpcError = {
  code: statusCode.invalidArgument,
  message: 'etcdserver: invalid client api version',
};

/** The most client versions that are counted separately. Clients may send any text, and a counter is never forgotten. */
const versionsMax = 1000;

/** The longest version that is counted separately. Each is printed in every answer to /metrics. */
const versionCharsMax = 128;

/** Stands for all further versions. */
const otherVersion = 'other';

const uncounted: RequestCounters = () => ({ inc: () => {} });

export class Admission {
  readonly rights: CallerRights;
  readonly #member: MemberApi;
  readonly #counters: RequestCounters;
  /** The client versions that have counters of their own. */
  readonly #versions = new Set<string>();
  /** The last counter used. The calls of a connection usually share their metadata, so it can often be reused. */
  readonly #last = new Map<CallType, { readonly metadata: Metadata; readonly counter: { inc(): void } }>();

  constructor(member: MemberApi, counters: RequestCounters = uncounted, rights = new CallerRights(member)) {
    this.rights = rights;
    this.#member = member;
    this.#counters = counters;
  }

  /** Admits the call, or returns why it is refused. `learnerMayAnswer` says that it is one of the few that a learner answers. */
  refuse(type: CallType, call: CallContext, learnerMayAnswer: boolean): RpcError | null {
    const refusal = this.#refusalOf(type, call, learnerMayAnswer);
    if (refusal === null || this.#member.release.countsRefusedCalls) call.admitted();
    return refusal;
  }

  #refusalOf(type: CallType, call: CallContext, learnerMayAnswer: boolean): RpcError | null {
    if (!learnerMayAnswer && this.#member.isLearner()) return rpcErrors.learnerNotSupported;
    if (!this.#count(type, call.metadata)) return invalidClientVersion;
    if (this.#lacksLeader(type) && call.metadata.get('hasleader') === 'true') return rpcErrors.noLeader;
    return null;
  }

  /**
   * Returns whether to refuse clients that require a leader (clientv3.WithRequireLeader). When a leader dies, its clients continue their
   * watches at another member, which may have noticed the death as well. A refusal would end these watches for good, so streams wait for the
   * next leader. `LeaderLoss` ends them if none comes.
   */
  #lacksLeader(type: CallType): boolean {
    if (this.#member.leaderId() !== 0n) return false;
    return type === 'unary' || !this.#member.hadLeader();
  }

  /** Counts a call. Returns false if the client's version is not valid text. */
  #count(type: CallType, metadata: Metadata): boolean {
    let last = this.#last.get(type);
    if (last?.metadata !== metadata) {
      const version = metadata.get('client-api-version') ?? 'unknown';
      if (!isUtf8(Buffer.from(version, 'latin1'))) return false;
      if (this.#versions.size < versionsMax && version.length <= versionCharsMax) this.#versions.add(version);
      last = { metadata, counter: this.#counters(type, this.#versions.has(version) ? version : otherVersion) };
      this.#last.set(type, last);
    }
    last.counter.inc();
    return true;
  }
}
