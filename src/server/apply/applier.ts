/**
 * Turns committed entries into state: the key-value store, the membership, the alarms and the leases, all in the member's database.
 * Everything here is a function of the log, so every member that has applied the same index has the same content. Only an answer may
 * differ: it says whether this member's own database had space.
 *
 * Hot path: one call per entry on every member.
 */

import { invariant, unreachable } from '../../base/assert.ts';
import type { Work } from '../../base/async/work.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type RpcError, rpcErrors } from '../../etcd/grpc/status.ts';
import { alarmAction, alarmType } from '../../etcd/proto/etcdserverpb-maintenance.ts';
import type { V2Request } from '../../etcd/proto/etcdserverpb-v2.ts';
import { type AuthInfo, decodeLoggedRequest, type InternalBody, requestIdOf } from '../../etcd/proto/raft-internal.ts';
import { type ConfChange, type Entry, entryType } from '../../etcd/proto/raftpb.ts';
import { confChange } from '../../etcd/proto/raftpb-tables.ts';
import type { Release } from '../../etcd/releases.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import { refuseDeleteRange, refuseLease, refusePut, refuseTxn } from '../auth/check-request.ts';
import { nobody } from '../auth/permissions.ts';
import type { Login } from '../auth/token-provider.ts';
import { parseAttributes } from '../cluster/member.ts';
import type { MembershipChange, MembershipError } from '../cluster/membership.ts';
import { v2KeysProblem, v2WriteOf } from '../cluster/v2-requests.ts';
import type { LeaseError, Lessor } from '../lease/lessor.ts';
import type { KvStore } from '../mvcc/store.ts';
import type { Alarms } from './alarms.ts';
import { applyAuth } from './auth.ts';
import type { ClusterBooks } from './cluster-books.ts';
import { applyCompaction, applyDeleteRange, applyPut, applyRange, applyTxn, type LeaseExists } from './kv.ts';
import { appliedTxnCostBytes, leaseCostBytes, putCostBytes, type Quota } from './quota.ts';
import type { ApplyResponse } from './response.ts';

/** What the applier reports to its owner. The calls happen while the entry is applied. */
export interface ApplierPorts {
  /** `begins` is called before a request is applied, `ends` when it was applied or refused. They allow the duration to be measured. */
  begins(): void;
  /**
   * Carries out work that may concern many keys. Returns null if it takes more turns. The same entry must then be applied again when the
   * work is done, and no other one before it.
   */
  carryOut(begin: () => Work<ApplyResult>): ApplyResult | null;
  ends(type: InternalBody['type'], succeeded: boolean): void;
  /** Passes a membership change to Raft. This is done for every committed one. A refused one gets node id 0, which changes nothing. */
  confChange(change: ConfChange, isRefused: boolean): void;
  /**
   * Reports the outcome of the request with this id, for the client that waits for it. With `forcesCommit`, the database must commit the
   * entry at once, and before the client gets the answer.
   */
  completed(requestId: bigint, outcome: Result<ApplyResponse, RpcError>, forcesCommit: boolean): void;
  membershipChanged(change: MembershipChange): void;
  membershipRefused(change: ConfChange, error: MembershipError): void;
  /** Reports that the change that was proposed with this id has taken effect, or was refused. */
  reconfigured(id: bigint, outcome: Result<null, MembershipError>): void;
  memberPublished(memberId: bigint): void;
  clusterVersionChanged(version: string, previous: string | null): void;
  /** Called when a login has got a token. */
  loggedIn(login: Login): void;
  /** Allows old revisions to be deleted. Resolves when they are gone; with `isPhysical`, only when that is durable. */
  scheduleCompaction(revision: number, isPhysical: boolean): Promise<void>;
}

export interface AppliedState {
  readonly release: Release;
  readonly store: KvStore;
  readonly cluster: ClusterBooks;
  readonly alarms: Alarms;
  readonly lessor: Lessor;
  readonly quota: Quota;
  readonly auth: AuthStore;
}

/** The result of a request. */
export type ApplyResult = Result<ApplyResponse, RpcError>;

const leaseErrors: Readonly<Record<LeaseError, RpcError>> = {
  notFound: rpcErrors.leaseNotFound,
  exists: rpcErrors.leaseExists,
  ttlTooLarge: rpcErrors.leaseTtlTooLarge,
};

/** The requests that are refused while any member reports corruption. */
const corruptForbids: ReadonlySet<InternalBody['type']> = new Set([
  'put',
  'range',
  'deleteRange',
  'txn',
  'compaction',
  'leaseGrant',
  'leaseRevoke',
]);

/** Requests that may concern many keys. */
type ManyKeysBody = Extract<InternalBody, { readonly type: 'txn' | 'deleteRange' | 'range' | 'leaseRevoke' }>;

function mayConcernMany(body: InternalBody): body is ManyKeysBody {
  const { type } = body;
  return type === 'txn' || type === 'deleteRange' || type === 'range' || type === 'leaseRevoke';
}

const noEnd = new Uint8Array(0);

const empty: Result<ApplyResponse, never> = ok({ type: 'empty' });

export class Applier {
  #state: AppliedState;
  readonly #ports: ApplierPorts;
  readonly #leaseExists: LeaseExists = (id) => this.#state.lessor.exists(id);
  #applied: number;
  /** The last entry that pretends to need a certain version, or null. Only etcd's own tests propose such entries. */
  testedVersion: { readonly index: number; readonly version: string } | null = null;

  /** `applied` is the index of the last entry that `state` includes. */
  constructor(state: AppliedState, ports: ApplierPorts, applied: number) {
    this.#state = state;
    this.#ports = ports;
    this.#applied = applied;
  }

  get appliedIndex(): number {
    return this.#applied;
  }

  /** Continues with another state, which came with a snapshot and includes everything through `applied`. */
  replace(state: AppliedState, applied: number): void {
    this.#state = state;
    this.#applied = applied;
  }

  /**
   * Applies the entry that follows the last one. Returns false if that takes more turns: see `carryOut`. Throws InvariantError for an entry
   * that no correct member can have committed.
   */
  apply(entry: Entry): boolean {
    if (entry.index !== this.#applied + 1)
      invariant(false, `entry ${entry.index} follows applied index ${this.#applied}`);
    switch (entry.type) {
      case entryType.normal:
        if (entry.data !== null && entry.data.length > 0 && !this.#applyNormal(entry.data)) return false;
        break;
      case entryType.confChange:
        this.#applyConfChange(confChange.decode(entry.data ?? new Uint8Array(0)));
        break;
      case entryType.confChangeV2:
        invariant(false, 'no etcd member proposes a ConfChangeV2 entry');
        break;
      default:
        unreachable(entry.type);
    }
    this.#applied = entry.index;
    return true;
  }

  #applyNormal(data: Uint8Array): boolean {
    const request = decodeLoggedRequest(data);
    this.#ports.begins();
    const outcome = this.#applyBody(request.body, request.header ?? nobody);
    if (outcome === null) return false;
    // Compacting to a revision that is already compacted counts as a success, because the client has what it asked for.
    this.#ports.ends(request.body.type, outcome.ok || outcome.error === rpcErrors.compacted);
    this.#ports.completed(requestIdOf(request), outcome, outcome.ok && forcesCommit(request.body, outcome.value));
    return true;
  }

  /** Returns null if the work takes more turns: see `carryOut`. */
  #applyBody(body: InternalBody, requester: AuthInfo): ApplyResult | null {
    if (mayConcernMany(body)) return this.#ports.carryOut(() => this.#applyToMany(body, requester));
    const refusal = this.#refusalOf(body, requester);
    if (refusal !== null) return err(refusal);
    const { store, auth } = this.#state;
    switch (body.type) {
      case 'put': {
        const hasRoom = this.#state.quota.allows(putCostBytes(body.request));
        const result = applyPut(store, body.request, this.#leaseExists);
        return result.ok ? ifRoom(hasRoom, { type: 'put', response: result.value }) : result;
      }
      case 'compaction': {
        const result = applyCompaction(store, body.request);
        if (!result.ok) return result;
        const physical = this.#ports.scheduleCompaction(body.request.revision, body.request.physical);
        return ok({ type: 'compaction', response: result.value, physical });
      }
      case 'leaseGrant': {
        const hasRoom = this.#state.quota.allows(leaseCostBytes);
        const granted = this.#state.lessor.grant(body.request.id, body.request.ttl);
        if (!granted.ok) return err(leaseErrors[granted.error]);
        const { id, ttl } = granted.value;
        return ifRoom(hasRoom, { type: 'leaseGrant', id, ttl });
      }
      case 'leaseCheckpoint': {
        const { lessor, cluster } = this.#state;
        // Members of 3.5 and earlier do not store checkpoints, unless they are configured to.
        const isPersisted = lessor.persistsCheckpoints || isFrom36(cluster.membership.version());
        for (const { id, remainingTtl } of body.request.checkpoints) lessor.checkpoint(id, remainingTtl, isPersisted);
        return empty;
      }
      case 'alarm':
        return ok({ type: 'alarm', alarms: this.#state.alarms.apply(body.request) });
      case 'clusterVersionSet':
        this.#setClusterVersion(body.request.ver);
        return empty;
      case 'clusterMemberAttrSet': {
        const attributes = body.request.memberAttributes;
        this.#setAttributes(body.request.memberId, attributes?.name ?? '', attributes?.clientUrls ?? []);
        return empty;
      }
      case 'downgradeInfoSet': {
        const { enabled, ver } = body.request;
        this.#state.cluster.setDowngrade({ enabled, targetVersion: enabled ? ver : '' });
        return empty;
      }
      case 'downgradeVersionTest':
        this.testedVersion = { index: this.#applied + 1, version: body.request.ver };
        return empty;
      case 'v2':
        this.#applyV2(body.request);
        return empty;
      case 'none':
        return empty;
      default:
        return applyAuth(auth, body, requester, this.#applied, (login) => this.#ports.loggedIn(login));
    }
  }

  /** Returns why a request is refused, or null. As in etcd (server/etcdserver/apply), alarms are checked before permissions. */
  #refusalOf(body: InternalBody, requester: AuthInfo): RpcError | null {
    return this.#refusalByAlarm(body) ?? (this.#state.auth.isEnabled ? this.#refusalByAuth(body, requester) : null);
  }

  /**
   * Returns the error if the user of a request may not make it. Only this check counts: the member that proposed the request may have known
   * older permissions, and they may have changed since.
   */
  #refusalByAuth(body: InternalBody, requester: AuthInfo): RpcError | null {
    const { auth, lessor } = this.#state;
    const { permissions } = auth;
    switch (body.type) {
      case 'put':
        return refusePut(permissions, lessor, requester, body.request);
      case 'txn':
        return refuseTxn(permissions, lessor, requester, body.request);
      case 'deleteRange':
        return refuseDeleteRange(permissions, requester, body.request);
      case 'range':
        return permissions.refuse(requester, 'read', body.request.key, body.request.rangeEnd);
      case 'leaseRevoke':
        return refuseLease(permissions, lessor, requester, body.request.id);
      default:
        return null;
    }
  }

  /** Returns the error if an alarm forbids a request. The alarm CORRUPT is checked before NOSPACE. */
  #refusalByAlarm(body: InternalBody): RpcError | null {
    const { alarms } = this.#state;
    if (alarms.list().length === 0) return null;
    if (alarms.has(alarmType.corrupt) && corruptForbids.has(body.type)) return rpcErrors.corrupt;
    if (!alarms.has(alarmType.noSpace)) return null;
    const grows =
      body.type === 'put' ||
      body.type === 'leaseGrant' ||
      (body.type === 'txn' && appliedTxnCostBytes(body.request) > 0);
    return grows ? rpcErrors.noSpace : null;
  }

  *#applyToMany(body: ManyKeysBody, requester: AuthInfo): Work<ApplyResult> {
    const refusal = this.#refusalOf(body, requester);
    if (refusal !== null) return err(refusal);
    const { store, quota, release } = this.#state;
    switch (body.type) {
      case 'txn': {
        const hasRoom = quota.allows(appliedTxnCostBytes(body.request));
        const result = yield* applyTxn(store, body.request, this.#leaseExists, release);
        return result.ok ? ifRoom(hasRoom, { type: 'txn', response: result.value }) : result;
      }
      case 'deleteRange': {
        const result = yield* applyDeleteRange(store, body.request);
        return result.ok ? ok({ type: 'deleteRange', response: result.value }) : result;
      }
      case 'range': {
        const result = yield* applyRange(store, body.request, release);
        return result.ok ? ok({ type: 'range', response: result.value }) : result;
      }
      case 'leaseRevoke':
        return yield* this.#revokeLease(body.request.id);
    }
  }

  /** Deletes the keys of a lease, all in one revision, and then the lease. */
  *#revokeLease(id: bigint): Work<ApplyResult> {
    const { store, lessor } = this.#state;
    if (!lessor.exists(id)) return err(rpcErrors.leaseNotFound);
    const txn = store.beginWrite();
    yield* lessor.visitKeys(id, (key) => txn.deleteRange(key, noEnd));
    lessor.revoke(id);
    txn.end();
    return ok({ type: 'leaseRevoke', revision: store.revision });
  }

  /** A request for v2 keys ends the member, as in etcd. Otherwise the keys would be lost with the last member that has them. */
  #applyV2(request: V2Request): void {
    const write = v2WriteOf(request);
    if (write === null) invariant(false, v2KeysProblem(request, this.#state.release));
    if (write.type === 'version') this.#setClusterVersion(request.val);
    else if (write.type === 'attributes') {
      const { name, clientUrls } = parseAttributes(request.val);
      this.#setAttributes(write.memberId, name, clientUrls);
    }
  }

  #setAttributes(id: bigint, name: string, clientUrls: readonly string[]): void {
    if (this.#state.cluster.setAttributes(id, name, clientUrls)) this.#ports.memberPublished(id);
  }

  #setClusterVersion(version: string): void {
    const { cluster } = this.#state;
    const previous = cluster.membership.version();
    cluster.setVersion(version);
    this.#ports.clusterVersionChanged(version, previous);
  }

  #applyConfChange(change: ConfChange): void {
    const { cluster } = this.#state;
    const valid = cluster.membership.validate(change);
    if (!valid.ok) {
      this.#ports.confChange({ ...change, nodeId: 0n }, true);
      this.#ports.membershipRefused(change, valid.error);
      this.#ports.reconfigured(change.id, valid);
      return;
    }
    this.#ports.confChange(change, false);
    this.#ports.membershipChanged(cluster.apply(change));
    this.#ports.reconfigured(change.id, ok(null));
  }
}

/**
 * Returns whether etcd has the effect of a successful request in its `db` when it answers. People rely on that when they kill a member and
 * use the file without its log. It holds for compactions, changes of users and roles, and whatever removes a record from a bucket.
 */
function forcesCommit(body: InternalBody, response: ApplyResponse): boolean {
  if (body.type === 'alarm') return body.request.action === alarmAction.deactivate;
  if (body.type === 'compaction' || body.type === 'leaseRevoke') return true;
  return response.type === 'empty' && body.type.startsWith('auth');
}

/** Every member applies the entry. Only the answer says that this one is over its quota. */
function ifRoom(hasRoom: boolean, response: ApplyResponse): Result<ApplyResponse, RpcError> {
  return hasRoom ? ok(response) : err(rpcErrors.noSpace);
}

function isFrom36(version: string | null): boolean {
  const [major = 0, minor = 0] = (version ?? '').split('.').map(Number);
  return major > 3 || (major === 3 && minor >= 6);
}
