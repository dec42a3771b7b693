/** A member's Raft state as observers see it: metrics, the simulation, and faults. */
import type { RawNode } from '../../raft/raw-node.ts';

export interface RaftView {
  readonly role: 'follower' | 'pre-candidate' | 'candidate' | 'leader';
  readonly term: number;
  /** The leader's id, or 0n while none is known. */
  readonly leader: bigint;
  /** The index of the first entry that is still in memory. A member that needs an earlier one is sent a snapshot. */
  readonly firstIndex: number;
  /** The index of the last entry, durable or not. */
  readonly lastIndex: number;
  readonly committed: number;
  /** The voters that Raft counts, in ascending order. It is the same array until they change. */
  readonly voters: readonly bigint[];
  /** The member that this leader is handing over to, or 0n. The leader takes no writes meanwhile. */
  readonly successor: bigint;
  /** Returns the last index that this leader knows a member to have on disk. */
  matchOf(id: bigint): number;
}

/** Times in milliseconds, as exact as a heartbeat interval. */
export interface ElectionTimer {
  /** Since the member last heard of a leader, or voted. */
  readonly heardMs: number;
  /** Until it campaigns, unless it hears of a leader. */
  readonly campaignInMs: number;
}

const roles = {
  StateFollower: 'follower',
  StatePreCandidate: 'pre-candidate',
  StateCandidate: 'candidate',
  StateLeader: 'leader',
} as const;

export function raftView(node: RawNode): RaftView {
  const { raftState, term, lead: leader, commit: committed, leadTransferee: successor } = node.basicStatus();
  return {
    role: roles[raftState],
    term,
    leader,
    firstIndex: node.firstIndex(),
    lastIndex: node.lastIndex(),
    committed,
    voters: node.voters(),
    successor,
    matchOf: node.matchOf,
  };
}
