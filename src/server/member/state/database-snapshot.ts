/**
 * Builds the Raft snapshot that describes a database: its last entry, the configuration after it, and the membership in the form that old
 * versions read. All of it is read from the database itself, so that a snapshot always agrees with its database.
 */
import type { ConfState, Snapshot } from '../../../etcd/proto/raftpb.ts';
import { readMembership } from '../../apply/cluster-books.ts';
import { confStateFrom, membersAhead } from '../../cluster/conf-state.ts';
import { loggedMembers } from '../../cluster/logged-members.ts';
import { Membership } from '../../cluster/membership.ts';
import { encodeV2Store } from '../../cluster/v2-store.ts';
import type { BackendReader } from '../../storage/backend/backend.ts';
import { readConfState, readMark } from '../../storage/schema/meta.ts';

/**
 * Returns the snapshot of a database. The term is 0 for a database of etcd 3.4, which does not record it. Throws JsonError for data that no
 * etcd wrote.
 *
 * `known` is the configuration after the database's last entry or an earlier one, such as that in the leader's message. Without it, members
 * of earlier clusters that the database may still list would vote.
 */
export function snapshotOf(database: BackendReader, known: ConfState | null = null): Snapshot {
  const { index, term } = readMark(database);
  const stored = readMembership(database);
  const membership = new Membership({ clusterId: 0n, localId: 0n, ...stored });
  const storedConfState = readConfState(database);
  if (known !== null) membership.forgetUnlogged(membersAhead(loggedMembers(known, []), storedConfState));
  const confState = confStateFrom(storedConfState, membership);
  membership.promoteLost(confState.voters);
  return {
    data: encodeV2Store({ ...stored, members: membership.members() }),
    metadata: { confState, index, term },
  };
}
