/** A member's Raft state as observers see it: metrics, the simulation, and faults. */
import type { Refusal, RoleName } from '../../raft/events.ts';
import type { Raft } from '../../raft/raft.ts';

export interface RaftView {
  readonly role: RoleName;
  readonly term: number;
  /** The leader's id, or 0n while none is known. */
  readonly leader: bigint;
  /** The candidate that has its vote in this term, or 0n. */
  readonly vote: bigint;
  readonly refusal: Refusal | null;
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
  /** Returns the term of an entry, or null if the entry is not in memory. */
  termAt(index: number): number | null;
}

/** Times in milliseconds, as exact as a heartbeat interval. */
export interface ElectionTimer {
  /** Since the member last heard of a leader, or voted. */
  readonly heardMs: number;
  /** Until it campaigns, unless it hears of a leader. */
  readonly campaignInMs: number;
}

export function raftView({ role, term, leader, vote, refusal, log, configuration, leadership }: Raft): RaftView {
  return {
    role,
    term,
    leader,
    vote,
    refusal,
    firstIndex: log.start.index + 1,
    lastIndex: log.lastIndex,
    committed: log.committed,
    voters: configuration.voters,
    successor: leadership?.successor ?? 0n,
    matchOf: leadership?.matchOf ?? (() => 0),
    termAt: (index) => log.termAt(index),
  };
}
