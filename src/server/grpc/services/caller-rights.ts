/**
 * Finds out for whom a call is made, and whether this user may make it (etcd server/etcdserver/v3_server.go, AuthInfoFromCtx). A token in
 * the metadata says who it is. Without a token, the name in the client's certificate counts, if the member asks for certificates.
 *
 * What goes through the log is checked when it is applied, so here it only gets the name of its user. Everything else is checked here.
 *
 * Hot path: while authentication is off, a call costs a look at a boolean.
 */
import { createHash } from 'node:crypto';
import type { Caller } from '../../../base/async/caller.ts';
import { ok, type Result } from '../../../base/result.ts';
import { type RpcError, rpcErrors } from '../../../etcd/grpc/status.ts';
import type { AuthInfo } from '../../../etcd/proto/raft-internal.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import { type KeyUse, nobody, type Permissions } from '../../auth/permissions.ts';
import { ownerOf } from '../../auth/token-owner.ts';
import { bareToken } from '../../auth/token-provider.ts';
import type { MemberApi } from '../../member/api.ts';
import type { CallContext } from '../call.ts';
import type { StreamCall } from '../stream-call.ts';

/** Is told of each token that is not valid. It gets the start of the token's hash, because tokens must not get into a log. */
export type InvalidToken = (fingerprint: string) => void;

/** Returns why a user may not do something, or null if he may. */
export type Check = (permissions: Permissions, requester: AuthInfo) => RpcError | null;

type CheckedMember = Pick<
  MemberApi,
  'auth' | 'leases' | 'tokens' | 'propose' | 'appliedIndex' | 'whenApplied' | 'linearizableRead'
>;

const fingerprintLength = 12;

export class CallerRights {
  readonly #member: CheckedMember;
  readonly #invalidToken: InvalidToken;

  constructor(member: CheckedMember, invalidToken: InvalidToken = () => {}) {
    this.#member = member;
    this.#invalidToken = invalidToken;
  }

  /** Whether authentication is on. The methods below refuse nothing while it is off. */
  get count(): boolean {
    return this.#member.auth.isEnabled;
  }

  /** Returns why a call may not be made, or null. */
  refuse(call: CallContext, check: Check): RpcError | null {
    if (!this.count) return null;
    const requester = this.#requesterOf(call);
    return requester.ok ? check(this.#member.auth.permissions, requester.value ?? nobody) : requester.error;
  }

  /** Returns why a call may not read a range of keys, or null. */
  refuseRead(call: CallContext, key: Uint8Array, rangeEnd: Uint8Array): RpcError | null {
    if (!this.count) return null;
    return this.refuse(call, (permissions, requester) => permissions.refuse(requester, 'read', key, rangeEnd));
  }

  /** Returns why a call may not be made that is only for users with the role `root`, or null. */
  refuseAllButRoot(call: CallContext): RpcError | null {
    return this.refuse(call, (permissions, requester) => permissions.requireAdmin(requester));
  }

  /** Returns why a call may not be made that any user may make, or null. */
  refuseStranger(call: CallContext): RpcError | null {
    if (!this.count) return null;
    const requester = this.#requesterOf(call);
    if (!requester.ok) return requester.error;
    return requester.value === null ? rpcErrors.userEmpty : null;
  }

  /** Returns why a call may not be made that concerns all keys of a lease, or of all leases, or null. */
  refuseLeasedKeys(call: CallContext, use: KeyUse, lease: bigint | null = null): RpcError | null {
    const { keys } = this.#member.leases;
    const next = (from: Uint8Array) => (lease === null ? keys.nextLeasedKey(from) : keys.nextKey(lease, from));
    return this.refuse(call, (permissions, requester) => permissions.refuseAny(requester, use, next));
  }

  /** Proposes a request for the user who makes a call: see MemberApi. */
  propose(
    call: CallContext & Caller,
    field: number,
    raw: Uint8Array,
    done: (outcome: Result<ApplyResponse, RpcError>) => void,
  ): void {
    if (!this.count) {
      this.#member.propose(field, raw, done, call);
      return;
    }
    const requester = this.#requesterOf(call);
    if (requester.ok) this.#member.propose(field, raw, done, call, requester.value ?? undefined);
    else done(requester);
  }

  /** Returns whether this member may not know a call's token yet, because it has not applied the login. Then `whenKnown` must be awaited. */
  mayKnowLater(call: CallContext): boolean {
    if (!this.count) return false;
    const token = tokenOf(call);
    return token !== null && this.#member.tokens.indexOf(token) > this.#member.appliedIndex();
  }

  /** Calls back once and without an error, even if the login is not applied in time. The token is then refused as usual. */
  whenKnown(call: CallContext, done: (error: null) => void): void {
    this.#member.whenApplied(this.#member.tokens.indexOf(tokenOf(call) ?? ''), () => done(null));
  }

  /** Calls back when this member knows of every change of users and roles that any member has confirmed, or with an error. */
  whenUpToDate(done: (error: RpcError | null) => void): void {
    this.#member.linearizableRead(done);
  }

  /** Holds back the messages of a stream until `whenKnown`, if that is necessary. */
  holdUntilKnown(call: StreamCall): void {
    if (!this.mayKnowLater(call)) return;
    call.pause();
    this.whenKnown(call, () => call.resume());
  }

  /** Returns null if the caller does not say who he is. */
  #requesterOf(call: CallContext): Result<AuthInfo | null, RpcError> {
    const { auth, tokens } = this.#member;
    const token = tokenOf(call);
    if (token === null) return ok(certified(call, auth.revision));
    const owner = ownerOf(token, auth, tokens);
    if (!owner.ok && owner.error === rpcErrors.invalidAuthToken)
      this.#invalidToken(createHash('sha256').update(token).digest('hex').slice(0, fingerprintLength));
    return owner;
  }
}

/** Returns the token of a call, or null if it has none. */
export function tokenOf({ metadata }: CallContext): string | null {
  const token = metadata.get('token') ?? metadata.get('authorization');
  return token === undefined ? null : bareToken(token);
}

/**
 * Returns the user whom the client's certificate names, or null. The JSON gateway of a proxy presents its own certificate, which says
 * nothing about the client.
 */
function certified({ commonName, metadata }: CallContext, authRevision: number): AuthInfo | null {
  if (commonName === null || metadata.get('grpcgateway-accept') !== undefined) return null;
  return { username: commonName, authRevision };
}
