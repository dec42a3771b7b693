/**
 * The state that a log must lead to, after each of its entries. Members and their answers are compared with it. So it shares nothing with
 * them except the decoding of requests.
 */

import { type RpcError, rpcErrors } from '../../../src/etcd/grpc/status.ts';
import { alarmAction, alarmType } from '../../../src/etcd/proto/etcdserverpb-maintenance.ts';
import type { V2Request } from '../../../src/etcd/proto/etcdserverpb-v2.ts';
import {
  type AuthInfo,
  decodeLoggedRequest,
  type InternalBody,
  requestIdOf,
} from '../../../src/etcd/proto/raft-internal.ts';
import { type Entry, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { type Release, releases } from '../../../src/etcd/releases.ts';
import { parseAttributes } from '../../../src/server/cluster/member.ts';
import { requestNumberOf } from '../clients/request-number.ts';
import { Violation } from '../violation.ts';
import { answerText } from './answers.ts';
import { KeyHistory } from './key-history.ts';
import { type Revisions, WriteModel } from './request-model.ts';
import { refuseKeys, refuseLeased } from './rights-model.ts';
import { grantType, noUsers, type Users, usersAfter } from './users-model.ts';

/** The answer to the request in an entry. */
export interface ModelAnswer {
  readonly index: number;
  readonly text: string;
  /** The revision after the entry, and whether the entry itself created it. */
  readonly revision: number;
  readonly hasChanged: boolean;
}

/**
 * The number of a client's request. Members write some requests anew, without the number: grants go by the id of the lease, and new users and
 * passwords by the name of the user.
 */
export type AnswerKey = number | bigint | string;

/** What an entry did that concerns others. A lease has expired if it has ended without a client's request. */
export type Effect =
  | { readonly type: 'leaseGranted' | 'leaseRevoked' | 'leaseExpired'; readonly id: bigint }
  | { readonly type: 'published'; readonly attributes: Attributes };

/** What a member publishes of itself. */
export interface Attributes {
  readonly id: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
}

interface Lease {
  readonly id: bigint;
  readonly grantedBy: number;
  endedBy: number;
}

/** The state after an entry. */
export interface Moment extends Revisions {
  /** The last entry that changed anything other than keys. If two members have the same one, everything except their keys must be equal. */
  readonly lastOther: number;
  /** The members that are out of space. */
  readonly spaceAlarms: readonly bigint[];
  readonly clusterVersion: string | null;
  /** The version to which the cluster is being downgraded, or an empty text. */
  readonly downgradeTarget: string;
  readonly users: Users;
}

const beginning = {
  revision: 1,
  compactRevision: -1,
  lastOther: 0,
  spaceAlarms: [],
  clusterVersion: null,
  downgradeTarget: '',
  users: noUsers,
};

export class StateModel {
  readonly keys = new KeyHistory();
  readonly #first: Moment;
  #now: Moment;
  readonly #moments: Moment[];
  /** All leases that there have been. Clients may use an id again. */
  readonly #leases: Lease[] = [];
  readonly #answers = new Map<AnswerKey, ModelAnswer[]>();
  readonly #requestIds = new Map<bigint, number>();

  constructor({ keysOnlyHasLeases }: Release = releases['3.6']) {
    this.#first = { ...beginning, keysOnlyHasLeases };
    this.#now = this.#first;
    this.#moments = [this.#first];
  }

  /** Applies the entry that follows the last one. */
  apply(entry: Entry): Effect | null {
    const { index, type, data } = entry;
    if (type !== entryType.normal) this.#change({ lastOther: index });
    else if (data !== null && data.length > 0) return this.#applyRequest(index, data);
    this.#moments[index] = this.#now;
    return null;
  }

  #applyRequest(index: number, data: Uint8Array): Effect | null {
    const request = decodeLoggedRequest(data);
    const number = requestNumberOf(data);
    this.#checkId(requestIdOf(request), number);
    const { revision } = this.#now;
    const { body, header } = request;
    const text = this.#refusal(body, header) ?? this.#applyBody(index, body, header);
    if (this.keys.newest > revision) this.#change({ revision: this.keys.newest });
    this.#moments[index] = this.#now;
    const key = answerKeyOf(body) ?? number;
    if (key !== null) {
      const answer = { index, text, revision: this.#now.revision, hasChanged: this.#now.revision > revision };
      this.#answers.set(key, [...this.answersTo(key), answer]);
    }
    const attributes = attributesIn(body);
    if (attributes !== null) return { type: 'published', attributes };
    if (body.type === 'leaseGrant' && text === answerText.lease(body.request.id))
      return { type: 'leaseGranted', id: body.request.id };
    if (body.type !== 'leaseRevoke' || text !== answerText.empty) return null;
    return { type: number === null ? 'leaseExpired' : 'leaseRevoked', id: body.request.id };
  }

  #change(changed: Partial<Moment>): void {
    const now = this.#now;
    this.#now = {
      revision: changed.revision ?? now.revision,
      compactRevision: changed.compactRevision ?? now.compactRevision,
      keysOnlyHasLeases: now.keysOnlyHasLeases,
      lastOther: changed.lastOther ?? now.lastOther,
      spaceAlarms: changed.spaceAlarms ?? now.spaceAlarms,
      clusterVersion: changed.clusterVersion ?? now.clusterVersion,
      downgradeTarget: changed.downgradeTarget ?? now.downgradeTarget,
      users: changed.users ?? now.users,
    };
  }

  /** Checks that request ids are unique, because members find waiting clients by them. */
  #checkId(id: bigint, number: number | null): void {
    const other = this.#requestIds.get(id);
    if (other !== undefined && other !== (number ?? 0))
      throw new Violation('request ids', `requests ${other} and ${number} both have the id ${id.toString(16)}`);
    this.#requestIds.set(id, number ?? 0);
  }

  /** Returns the possible answers to a request. Empty if none was applied. */
  answersTo(key: AnswerKey): readonly ModelAnswer[] {
    return this.#answers.get(key) ?? [];
  }

  get appliedIndex(): number {
    return this.#moments.length - 1;
  }

  after(index: number): Moment {
    return this.#moments[index] ?? this.#first;
  }

  leasesAfter(index: number): bigint[] {
    return this.#leases.filter(({ grantedBy, endedBy }) => grantedBy <= index && index < endedBy).map(({ id }) => id);
  }

  /** Returns whether a lease exists, and has existed without a break since an entry. */
  hasLease(id: bigint, sinceIndex = Number.POSITIVE_INFINITY): boolean {
    const lease = this.#liveLease(id);
    return lease !== undefined && lease.grantedBy <= sinceIndex;
  }

  /** Returns the keys of a lease, in order. */
  keysOfLease(id: bigint, revision: number): string[] {
    return this.keys
      .all(revision)
      .filter(({ version }) => version.lease === id)
      .map(({ key }) => key);
  }

  get hasSpaceAlarm(): boolean {
    return this.#now.spaceAlarms.length > 0;
  }

  #refusal(body: InternalBody, requester: AuthInfo | null): string | null {
    const { type } = body;
    const grows =
      type === 'put' ||
      type === 'leaseGrant' ||
      (type === 'txn' && [...body.request.success, ...body.request.failure].some((op) => op.type === 'put'));
    if (grows && this.hasSpaceAlarm) return answerText.error(rpcErrors.noSpace.message);
    const refusal = this.refuseUser(this.#now, body, requester);
    return refusal === null ? null : answerText.error(refusal.message);
  }

  /** Returns why a user may not make a request that concerns keys, or null. */
  refuseUser({ users, revision }: Moment, body: InternalBody, requester: AuthInfo | null): RpcError | null {
    const keysOf = (id: bigint) => this.keysOfLease(id, revision);
    switch (body.type) {
      case 'leaseRevoke':
        return refuseLeased(users, requester, grantType.write, keysOf(body.request.id));
      case 'range':
      case 'put':
      case 'deleteRange':
      case 'txn':
        return refuseKeys(users, requester, body, keysOf);
      default:
        return null;
    }
  }

  #applyBody(index: number, body: InternalBody, requester: AuthInfo | null): string {
    const write = new WriteModel(this.keys, this.#now, (id) => this.hasLease(id));
    switch (body.type) {
      case 'put':
        return write.put(body.request);
      case 'deleteRange':
        return write.delete(body.request);
      case 'txn':
        return write.txn(body.request);
      case 'compaction':
        return this.#compact(body.request.revision);
      case 'leaseGrant':
        this.#change({ lastOther: index });
        if (this.hasLease(body.request.id)) return answerText.error(rpcErrors.leaseExists.message);
        this.#leases.push({ id: body.request.id, grantedBy: index, endedBy: Number.POSITIVE_INFINITY });
        return answerText.lease(body.request.id);
      case 'leaseRevoke':
        this.#change({ lastOther: index });
        return this.#revoke(index, body.request.id);
      case 'alarm':
        this.#change({ lastOther: index });
        return this.#alarm(body.request);
      case 'downgradeInfoSet':
        this.#change({ lastOther: index, downgradeTarget: body.request.enabled ? body.request.ver : '' });
        return answerText.empty;
      case 'clusterVersionSet':
      case 'v2': {
        const version = body.type === 'clusterVersionSet' ? body.request.ver : versionIn(body.request);
        this.#change({ lastOther: index, clusterVersion: version });
        return answerText.empty;
      }
      default: {
        const { users, text } = usersAfter(this.#now.users, body, requester);
        this.#change({ lastOther: index, users });
        return text;
      }
    }
  }

  #liveLease(id: bigint): Lease | undefined {
    return this.#leases.findLast((lease) => lease.id === id && lease.endedBy === Number.POSITIVE_INFINITY);
  }

  #compact(compactRevision: number): string {
    if (compactRevision <= this.#now.compactRevision) return answerText.error(rpcErrors.compacted.message);
    if (compactRevision > this.#now.revision) return answerText.error(rpcErrors.futureRevision.message);
    this.#change({ compactRevision });
    return answerText.compaction(this.#now.revision);
  }

  #revoke(index: number, id: bigint): string {
    const lease = this.#liveLease(id);
    if (lease === undefined) return answerText.error(rpcErrors.leaseNotFound.message);
    lease.endedBy = index;
    const { revision } = this.#now;
    for (const key of this.keysOfLease(id, revision)) this.keys.change(revision + 1, key, null);
    return answerText.empty;
  }

  #alarm({ action, memberId, alarm }: { action: number; memberId: bigint; alarm: number }): string {
    const { spaceAlarms } = this.#now;
    if (action === alarmAction.get)
      return answerText.alarms(alarm === alarmType.corrupt ? [] : spaceAlarms.toSorted((a, b) => (a < b ? -1 : 1)));
    if (alarm === alarmType.corrupt) throw new Violation('alarms', 'a member raises an alarm: it found damage');
    const others = spaceAlarms.filter((id) => id !== memberId);
    const isRaised = action === alarmAction.activate;
    this.#change({ spaceAlarms: isRaised ? [...others, memberId] : others });
    return answerText.alarms(isRaised || others.length < spaceAlarms.length ? [memberId] : []);
  }
}

function answerKeyOf(body: InternalBody): AnswerKey | null {
  if (body.type === 'leaseGrant') return body.request.id;
  return body.type === 'authUserAdd' || body.type === 'authUserChangePassword' ? body.request.name : null;
}

/** Returns the cluster version that a request in etcd's old form sets, or null. */
function versionIn({ path, val }: V2Request): string | null {
  return path === '/0/version' ? val : null;
}

/** Returns what an entry publishes, or null. Members do so in etcd's old form until the cluster has a version. */
function attributesIn(body: InternalBody): Attributes | null {
  if (body.type === 'clusterMemberAttrSet') {
    const { memberId, memberAttributes } = body.request;
    return { id: memberId, name: memberAttributes?.name ?? '', clientUrls: memberAttributes?.clientUrls ?? [] };
  }
  const path = body.type === 'v2' ? /^\/0\/members\/([0-9a-f]+)\/attributes$/.exec(body.request.path) : null;
  if (body.type !== 'v2' || path === null) return null;
  return { id: BigInt(`0x${path[1]}`), ...parseAttributes(body.request.val) };
}
