/** The membership, changed by committed entries and stored in the member's database. */
import type { ConfChange } from '../../etcd/proto/raftpb.ts';
import { formatId, parseId } from '../cluster/ids.ts';
import type { LoggedMembers } from '../cluster/logged-members.ts';
import { type MemberRecord, memberJson, parseDowngrade, parseMember } from '../cluster/member.ts';
import type { DowngradeInfo, Membership, MembershipChange, MembershipState } from '../cluster/membership.ts';
import type { Backend, BackendReader } from '../storage/backend/backend.ts';
import {
  forgetMember,
  putClusterVersion,
  putDowngrade,
  putMember,
  readClusterVersion,
  readDowngrade,
  readMembers,
  readRemovedMembers,
  removeMember,
} from '../storage/schema/cluster.ts';

/** Reads the membership of a database. Throws JsonError for data that no etcd wrote. */
export function readMembership(database: BackendReader): Pick<MembershipState, 'members' | 'removed' | 'version'> {
  return {
    members: readMembers(database).map(parseMember),
    removed: readRemovedMembers(database).flatMap((hex) => parseId(hex) ?? []),
    version: readClusterVersion(database),
  };
}

export class ClusterBooks {
  readonly membership: Membership;
  #backend: Backend;

  constructor(membership: Membership, backend: Backend) {
    this.membership = membership;
    this.#backend = backend;
  }

  /** Loads the membership of a database. Throws JsonError for data that no etcd wrote. */
  restore(backend: Backend): void {
    this.#backend = backend;
    const downgrade = readDowngrade(backend);
    this.membership.replace({
      ...readMembership(backend),
      ...(downgrade === null ? {} : { downgrade: parseDowngrade(downgrade) }),
    });
  }

  /** Applies a membership change that was just validated. */
  apply(confChange: ConfChange): MembershipChange {
    const change = this.membership.apply(confChange);
    if (change.type === 'removed') removeMember(this.#backend, formatId(change.member.id));
    else this.#save(change.member);
    return change;
  }

  /** Stores the attributes that a member has published. Returns false if the member was removed meanwhile. */
  setAttributes(id: bigint, name: string, clientUrls: readonly string[]): boolean {
    const member = this.membership.setAttributes(id, name, clientUrls);
    if (member !== null) this.#save(member);
    return member !== null;
  }

  /** Sets the cluster version, such as "3.6.0". */
  setVersion(version: string): void {
    this.membership.setVersion(version);
    putClusterVersion(this.#backend, version);
  }

  setDowngrade(downgrade: DowngradeInfo): void {
    this.membership.setDowngrade(downgrade);
    const { targetVersion, enabled } = downgrade;
    putDowngrade(this.#backend, `{"target-version":${JSON.stringify(targetVersion)},"enabled":${enabled}}`);
  }

  /** Makes those learners voters that are voters in Raft's configuration. Returns them. */
  promoteLost(voters: readonly bigint[]): readonly MemberRecord[] {
    const promoted = this.membership.promoteLost(voters);
    for (const member of promoted) this.#save(member);
    return promoted;
  }

  /** Removes members that the log does not name. Returns them. */
  forgetUnlogged(logged: LoggedMembers): readonly MemberRecord[] {
    const forgotten = this.membership.forgetUnlogged(logged);
    for (const { id } of forgotten) forgetMember(this.#backend, formatId(id));
    return forgotten;
  }

  /** Adds members that the log names, but the database lacks, as far as `listed` has them. */
  addLogged(logged: LoggedMembers, listed: () => readonly MemberRecord[]): void {
    for (const member of this.membership.addLogged(logged, listed)) this.#save(member);
  }

  #save(member: MemberRecord): void {
    putMember(this.#backend, formatId(member.id), memberJson(member));
  }
}
