/**
 * --force-new-cluster: rewrites a member's log so that the member can continue alone (etcd server/etcdserver/bootstrap.go,
 * createConfigChangeEnts). Pure.
 */
import { ok, type Result } from '../../base/result.ts';
import {
  type ConfChange,
  type ConfState,
  confChangeType,
  type Entry,
  entryType,
  type HardState,
} from '../../etcd/proto/raftpb.ts';
import { confChange } from '../../etcd/proto/raftpb-tables.ts';
import { compareIds } from './ids.ts';
import { type LoggedMembers, loggedMembers } from './logged-members.ts';
import { memberJson, promotionJson } from './member.ts';
import type { Membership, MembershipError } from './membership.ts';

/** The peer URLs of a member that its own log does not contain, until it is given others, as in etcd. */
const defaultPeerUrls = ['http://localhost:2380'];

export interface StandaloneLog {
  /** The committed entries, followed by the changes that make the member the only one. */
  readonly entries: readonly Entry[];
  /** Only those changes, which are not on disk yet. */
  readonly added: readonly Entry[];
  readonly hardState: HardState;
  /** The number of entries that were never committed, and are discarded. */
  readonly discarded: number;
}

/** The members after the entry at the index `applied`. */
export interface AppliedMembers {
  readonly applied: number;
  readonly confState: ConfState;
  readonly membership: Membership;
}

/**
 * Returns the new log. `start` is the index before the first of the entries. Fails if one of the changes would be refused when it is applied:
 * Raft would be left without voters or without a quorum, at every later start as well.
 */
export function standaloneLog(
  before: AppliedMembers,
  start: number,
  entries: readonly Entry[],
  hardState: HardState,
): Result<StandaloneLog, MembershipError> {
  const { localId } = before.membership;
  const committed = entries.filter(({ index }) => index <= hardState.commit);
  const membership = before.membership.copy();
  const effective = committed.filter((entry) => entry.index > before.applied && takesEffect(entry, membership));
  const members = loggedMembers(before.confState, effective);
  const others = [...members.keys()].filter((id) => id !== localId).sort(compareIds);
  // The member's own change comes first, because Raft accepts no configuration without voters.
  const changes = [
    ...ownChange(localId, members),
    ...others.map((nodeId) => ({ id: 0n, type: confChangeType.removeNode, nodeId, context: null })),
  ];
  for (const change of changes) {
    const valid = membership.validate(change);
    if (!valid.ok) return valid;
  }
  const last = start + committed.length;
  const { term } = hardState;
  const added = changes.map((change, i) => ({
    type: entryType.confChange,
    term,
    index: last + i + 1,
    data: confChange.encode(change),
  }));
  return ok({
    entries: [...committed, ...added],
    added,
    hardState: { ...hardState, commit: last + added.length },
    discarded: entries.length - committed.length,
  });
}

/** Applies an entry to the membership. Returns false if it does not change it, or is refused. */
function takesEffect({ type, data }: Entry, membership: Membership): boolean {
  if (type !== entryType.confChange || data === null) return false;
  const change = confChange.decode(data);
  if (!membership.validate(change).ok) return false;
  membership.apply(change);
  return true;
}

/** Returns the change that makes the member a voter, or nothing if it is one. */
function ownChange(localId: bigint, members: LoggedMembers): ConfChange[] {
  const role = members.get(localId);
  if (role === 'voter') return [];
  const self = { id: localId, name: '', peerUrls: defaultPeerUrls, clientUrls: [], isLearner: false };
  const context = Buffer.from(role === 'learner' ? promotionJson(localId) : memberJson(self));
  return [{ id: 0n, type: confChangeType.addNode, nodeId: localId, context }];
}
