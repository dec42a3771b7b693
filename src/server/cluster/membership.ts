/**
 * The membership: the members, the ids that were permanently removed, and the cluster version. Only applied entries change it, so it is the
 * same on every member at the same index. Pure.
 *
 * Invariants: no id is both a member and removed. No two members share a peer URL, except those of a bootstrap.
 */

import { quorumOf } from '../../base/algorithms/quorum.ts';
import { invariant, unreachable } from '../../base/assert.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type ConfChange, confChangeType } from '../../etcd/proto/raftpb.ts';
import { compareIds, formatId } from './ids.ts';
import type { LoggedMembers } from './logged-members.ts';
import { isStarted, type MemberRecord, membersJson, parseConfChangeContext, parseMember } from './member.ts';

/** The reason why a membership change is refused. `membershipErrorText` has etcd's texts. */
export type MembershipError =
  'idRemoved' | 'idExists' | 'idNotFound' | 'peerUrlExists' | 'memberNotLearner' | 'tooManyLearners';

/** etcd server/etcdserver/api/membership/errors.go */
export const membershipErrorText: Readonly<Record<MembershipError, string>> = {
  idRemoved: 'membership: ID removed',
  idExists: 'membership: ID exists',
  idNotFound: 'membership: ID not found',
  peerUrlExists: 'membership: peerURL exists',
  memberNotLearner: 'membership: can only promote a learner member',
  tooManyLearners: 'membership: too many learner members in cluster',
};

/** What an applied membership change did. The caller stores it and informs the transport. */
export type MembershipChange =
  | { readonly type: 'added'; readonly member: MemberRecord }
  | { readonly type: 'promoted'; readonly member: MemberRecord }
  | { readonly type: 'updated'; readonly member: MemberRecord }
  /** `member` is the member before its removal. */
  | { readonly type: 'removed'; readonly member: MemberRecord };

/** The state of a downgrade, as stored under the key `downgrade` of the bucket `cluster`. */
export interface DowngradeInfo {
  readonly enabled: boolean;
  /** Empty unless enabled. */
  readonly targetVersion: string;
}

export interface MembershipState {
  readonly clusterId: bigint;
  readonly localId: bigint;
  readonly members: readonly MemberRecord[];
  readonly removed: readonly bigint[];
  /** A version such as "3.6.0", or null until the leader has decided one. */
  readonly version: string | null;
  readonly downgrade?: DowngradeInfo;
  /** The value of --max-learners (1 by default). */
  readonly learnersMax?: number;
}

const learnersMaxDefault = 1;

export class Membership {
  readonly clusterId: bigint;
  readonly localId: bigint;
  readonly learnersMax: number;
  #byId = new Map<bigint, MemberRecord>();
  #removedIds = new Set<bigint>();
  #currentVersion: string | null = null;
  #currentDowngrade: DowngradeInfo = { enabled: false, targetVersion: '' };

  constructor(state: MembershipState) {
    this.clusterId = state.clusterId;
    this.localId = state.localId;
    this.learnersMax = state.learnersMax ?? learnersMaxDefault;
    this.replace(state);
  }

  /** Replaces everything except the ids and limits by the content of a snapshot of the leader's database. */
  replace(state: Pick<MembershipState, 'members' | 'removed' | 'version' | 'downgrade'>): void {
    this.#byId = new Map(state.members.map((member) => [member.id, member]));
    this.#removedIds = new Set(state.removed);
    this.#currentVersion = state.version;
    this.#currentDowngrade = state.downgrade ?? { enabled: false, targetVersion: '' };
  }

  /** Returns a membership on which changes can be tried. */
  copy(): Membership {
    const { clusterId, localId, learnersMax } = this;
    const [members, removed, version, downgrade] = [this.members(), this.removed(), this.version(), this.downgrade()];
    return new Membership({ clusterId, localId, learnersMax, members, removed, version, downgrade });
  }

  /** Returns the members in ascending order of their ids, like every list in etcd. */
  members(): MemberRecord[] {
    return [...this.#byId.values()].sort((a, b) => compareIds(a.id, b.id));
  }

  votingMembers(): MemberRecord[] {
    return this.members().filter((member) => !member.isLearner);
  }

  member(id: bigint): MemberRecord | null {
    return this.#byId.get(id) ?? null;
  }

  removed(): bigint[] {
    return [...this.#removedIds].sort(compareIds);
  }

  isRemoved(id: bigint): boolean {
    return this.#removedIds.has(id);
  }

  isLocalLearner(): boolean {
    return this.#byId.get(this.localId)?.isLearner ?? false;
  }

  /** Returns the answer to GET /members. */
  json(): string {
    return membersJson(this.members());
  }

  version(): string | null {
    return this.#currentVersion;
  }

  /** Sets the cluster version, in the form "major.minor.patch". */
  setVersion(version: string): void {
    this.#currentVersion = version;
  }

  downgrade(): DowngradeInfo {
    return this.#currentDowngrade;
  }

  setDowngrade(downgrade: DowngradeInfo): void {
    this.#currentDowngrade = downgrade;
  }

  /**
   * Returns whether a committed membership change may take effect. A refused one is passed to Raft with node id 0, which changes nothing.
   * Throws JsonError for a context that no etcd wrote.
   */
  validate(change: ConfChange): Result<null, MembershipError> {
    const existing = this.#byId.get(change.nodeId);
    if (this.#removedIds.has(change.nodeId)) return err('idRemoved');
    switch (change.type) {
      case confChangeType.addNode:
      case confChangeType.addLearnerNode:
        return this.#validateAddition(change, existing);
      case confChangeType.removeNode:
        return existing === undefined ? err('idNotFound') : ok(null);
      case confChangeType.updateNode:
        if (existing === undefined) return err('idNotFound');
        return this.#peerUrlsAreFree(parseMember(contextOf(change)).peerUrls, change.nodeId);
      default:
        return unreachable(change.type);
    }
  }

  #validateAddition(change: ConfChange, existing: MemberRecord | undefined): Result<null, MembershipError> {
    const { member, isPromote } = parseConfChangeContext(contextOf(change));
    if (isPromote) {
      if (existing === undefined) return err('idNotFound');
      return existing.isLearner ? ok(null) : err('memberNotLearner');
    }
    if (existing !== undefined) return err('idExists');
    const free = this.#peerUrlsAreFree(member.peerUrls, null);
    if (!free.ok) return free;
    if (!member.isLearner || change.type !== confChangeType.addLearnerNode) return free;
    return this.#learners() + 1 > this.learnersMax ? err('tooManyLearners') : free;
  }

  #peerUrlsAreFree(urls: readonly string[], except: bigint | null): Result<null, MembershipError> {
    for (const member of this.#byId.values()) {
      if (member.id !== except && member.peerUrls.some((url) => urls.includes(url))) return err('peerUrlExists');
    }
    return ok(null);
  }

  #learners(): number {
    let count = 0;
    for (const member of this.#byId.values()) if (member.isLearner) count++;
    return count;
  }

  /** Applies a change that `validate` has accepted in exactly this state. */
  apply(change: ConfChange): MembershipChange {
    const existing = this.#byId.get(change.nodeId);
    switch (change.type) {
      case confChangeType.addNode:
      case confChangeType.addLearnerNode: {
        const { member, isPromote } = parseConfChangeContext(contextOf(change));
        invariant(member.id === change.nodeId, `conf change of ${formatId(change.nodeId)} is about that member`);
        if (!isPromote) return { type: 'added', member: this.#save(member) };
        invariant(existing !== undefined, `promoted member ${formatId(change.nodeId)} exists`);
        return { type: 'promoted', member: this.#save({ ...existing, isLearner: false }) };
      }
      case confChangeType.removeNode: {
        invariant(existing !== undefined, `removed member ${formatId(change.nodeId)} exists`);
        this.#byId.delete(change.nodeId);
        this.#removedIds.add(change.nodeId);
        return { type: 'removed', member: existing };
      }
      case confChangeType.updateNode: {
        const { id, peerUrls, isLearner } = parseMember(contextOf(change));
        invariant(existing !== undefined && id === change.nodeId, `updated member ${formatId(change.nodeId)} exists`);
        // As in etcd 3.6.5, an update without isLearner makes a learner look like a voter. The member that requested it may not have known of
        // a promotion, so it never makes a voter look like a learner.
        const remains = existing.isLearner && isLearner;
        return { type: 'updated', member: this.#save({ ...existing, peerUrls, isLearner: remains }) };
      }
      default:
        return unreachable(change.type);
    }
  }

  /**
   * Stores the attributes that a member has published. Returns null if the member was removed meanwhile, which is not an error. Throws if
   * the id was never known.
   */
  setAttributes(id: bigint, name: string, clientUrls: readonly string[]): MemberRecord | null {
    const member = this.#byId.get(id);
    if (member !== undefined) return this.#save({ ...member, name, clientUrls });
    invariant(this.#removedIds.has(id), `attributes are published by a known member, not by ${formatId(id)}`);
    return null;
  }

  /** Makes those learners voters that are voters in Raft's configuration, because their promotion was lost. Returns the changed members. */
  promoteLost(voters: readonly bigint[]): MemberRecord[] {
    const lost = this.members().filter(({ id, isLearner }) => isLearner && voters.includes(id));
    return lost.map((member) => this.#save({ ...member, isLearner: false }));
  }

  /**
   * Removes members that the log does not name. Their ids may be used again: the next entry can be the one that adds them. Returns them.
   */
  forgetUnlogged(logged: LoggedMembers): MemberRecord[] {
    const unlogged = this.members().filter(({ id }) => !logged.has(id));
    for (const { id } of unlogged) this.#byId.delete(id);
    return unlogged;
  }

  /** Adds members that the log names, but that are missing here. `listed` is called only if there are any. Returns those it has. */
  addLogged(logged: LoggedMembers, listed: () => readonly MemberRecord[]): MemberRecord[] {
    if ([...logged.keys()].every((id) => this.#byId.has(id))) return [];
    return listed().flatMap((member) =>
      logged.has(member.id) && !this.#byId.has(member.id) ? [this.#save(member)] : [],
    );
  }

  #save(member: MemberRecord): MemberRecord {
    this.#byId.set(member.id, member);
    return member;
  }

  /**
   * For strict reconfiguration: returns whether a quorum of the larger cluster would be started. A single started member may always get a
   * second one.
   */
  isReadyToAddVoter(): boolean {
    const voters = this.votingMembers();
    const started = voters.filter(isStarted).length;
    return (started === 1 && voters.length === 1) || started >= quorumOf(voters.length + 1);
  }

  /** For strict reconfiguration: returns whether a quorum of the smaller cluster would be started. */
  isReadyToRemoveVoter(id: bigint): boolean {
    const left = this.votingMembers().filter((member) => member.id !== id);
    return left.filter(isStarted).length >= quorumOf(left.length);
  }

  /** For strict reconfiguration: returns whether a quorum is started if the learner counts as a started voter. */
  isReadyToPromote(): boolean {
    const voters = this.votingMembers();
    return voters.filter(isStarted).length + 1 >= quorumOf(voters.length + 1);
  }
}

function contextOf(change: ConfChange): string {
  return Buffer.from(change.context ?? new Uint8Array(0)).toString('utf8');
}
