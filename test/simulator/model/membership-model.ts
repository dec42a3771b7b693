/** The members of the cluster after each entry of the log, by etcd's rules for membership changes. Real members are compared with this. */
import { type ConfChange, confChangeType, type Entry, entryType } from '../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../src/etcd/proto/raftpb-tables.ts';
import { type MemberRecord, parseConfChangeContext } from '../../../src/server/cluster/member.ts';
import type { Membership } from '../../../src/server/cluster/membership.ts';
import type { Attributes } from './state-model.ts';

/** The members after an entry, and the ids that were permanently removed. */
interface Version {
  readonly index: number;
  readonly members: readonly MemberRecord[];
  readonly removed: readonly bigint[];
  readonly voters: readonly bigint[];
}

const nobody: Version = { index: 0, members: [], removed: [], voters: [] };
/** The most learners at a time (--max-learners). */
const learnersMax = 1;

export class MembershipModel {
  readonly #versions: Version[] = [];

  /** Applies the entry that follows the last one. */
  apply({ type, index, data }: Entry): void {
    if (type !== entryType.confChange || data === null) return;
    const version = this.#after(index);
    const changed = change(version, confChange.decode(data));
    if (changed === null) return;
    const voters = changed.members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
    this.#versions.push({ index, members: changed.members, removed: changed.removed, voters });
  }

  /** Applies an entry with which a member publishes its name and where clients reach it. */
  publish(index: number, { id, name, clientUrls }: Attributes): void {
    const { members: before, removed, voters } = this.#after(index);
    const members = before.map((member) => {
      const { peerUrls, isLearner } = member;
      return member.id === id ? { id, name, peerUrls, clientUrls, isLearner } : member;
    });
    this.#versions.push({ index, members, removed, voters });
  }

  nameAfter(index: number, id: bigint): string {
    return this.#after(index).members.find((member) => member.id === id)?.name ?? '';
  }

  /** Returns the voters after an entry. */
  votersAfter(index: number): readonly bigint[] {
    return this.#after(index).voters;
  }

  /** Returns whether an entry after `from` and up to `to` has changed the members. */
  hasChanged(from: number, to: number): boolean {
    return this.#after(from) !== this.#after(to);
  }

  /** Returns a member's description of the cluster after an entry if that is wrong, else null. */
  differenceTo(membership: Membership, index: number): string | null {
    const { members, removed } = this.#after(index);
    const [known, knownRemoved] = [membership.members(), membership.removed()];
    const isRight =
      known.length === members.length &&
      members.every((member) => known.some((other) => isSameMember(member, other))) &&
      knownRemoved.length === removed.length &&
      removed.every((id) => knownRemoved.includes(id));
    if (isRight) return null;
    return `has the members ${describe(known, knownRemoved)}, where there are ${describe(members, removed)}`;
  }

  #after(index: number): Version {
    for (let at = this.#versions.length - 1; at >= 0; at--) {
      const version = this.#versions[at];
      if (version !== undefined && version.index <= index) return version;
    }
    return nobody;
  }
}

/** Returns null if the change is refused. */
function change(
  { members, removed }: Version,
  { type, nodeId, context }: ConfChange,
): Pick<Version, 'members' | 'removed'> | null {
  const existing = members.find(({ id }) => id === nodeId);
  const others = members.filter(({ id }) => id !== nodeId);
  if (removed.includes(nodeId)) return null;
  if (type === confChangeType.removeNode)
    return existing === undefined ? null : { members: others, removed: [...removed, nodeId] };
  const { member, isPromote } = parseConfChangeContext(Buffer.from(context ?? []).toString());
  if (type === confChangeType.updateNode || isPromote) {
    if (existing === undefined || (isPromote && !existing.isLearner)) return null;
    const { peerUrls } = isPromote ? existing : member;
    // An update also says whether the member is a learner, but never makes one of a voter.
    const isLearner = !isPromote && existing.isLearner && member.isLearner;
    const changed = { ...existing, peerUrls, isLearner };
    return { members: [...others, changed], removed };
  }
  const isTaken = members.some(({ peerUrls }) => peerUrls.some((url) => member.peerUrls.includes(url)));
  const isLearner = type === confChangeType.addLearnerNode;
  const isFull = isLearner && members.filter((one) => one.isLearner).length >= learnersMax;
  if (existing !== undefined || isTaken || isFull) return null;
  return { members: [...members, { ...member, isLearner }], removed };
}

function isSameMember(a: MemberRecord, b: MemberRecord): boolean {
  return (
    a.id === b.id &&
    a.name === b.name &&
    a.isLearner === b.isLearner &&
    a.peerUrls.join() === b.peerUrls.join() &&
    a.clientUrls.join() === b.clientUrls.join()
  );
}

function describe(members: readonly MemberRecord[], removed: readonly bigint[]): string {
  const texts = members.map(
    ({ id, name, isLearner, peerUrls, clientUrls }) =>
      `${id.toString(16)} "${name}"${isLearner ? ' (learner)' : ''} at ${peerUrls.join()} for ${clientUrls.join()}`,
  );
  const gone = removed.map((id) => `${id.toString(16)} (removed)`);
  return `[${[...texts, ...gone].sort().join(', ')}]`;
}
