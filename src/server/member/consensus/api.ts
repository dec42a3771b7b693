/** The interfaces between consensus and the other parts of a member. */

import type { RpcError } from '../../../etcd/grpc/status.ts';
import type { ConfChange, ConfState, Entry, HardState, Message, Snapshot } from '../../../etcd/proto/raftpb.ts';
import type { LogView } from '../../raft/raft.ts';
import type { Connections } from './connections.ts';
import type { RaftDriver } from './driver.ts';
import type { Elections } from './elections.ts';
import type { Reconfiguration } from './reconfiguration.ts';
import type { RequestIds } from './request-id.ts';
import type { RequestTimeouts } from './request-timeouts.ts';

/** The state that the log leads to. Consensus knows nothing else about it. */
export interface ReplicatedState {
  /** Returns the index of the last entry that was applied. */
  appliedIndex(): number;
  /**
   * Returns false while the database is too far behind, or while an entry is still being applied. Committed entries then wait for
   * `resumeApplying`.
   */
  mayApply(): boolean;
  /**
   * Applies committed entries, in order, each exactly once. Returns how many of them are applied. If that is not all, the next one takes
   * more turns: `resumeApplying` must pass it again, with those after it.
   */
  apply(entries: readonly Entry[]): number;
  /** Calls back once: with true when everything that is committed now is applied, or with false after `timeoutMs`. */
  whenCaughtUp(timeoutMs: number, done: (isCaughtUp: boolean) => void): void;
  /** Resolves when everything applied so far is in the database and no entry is half applied. */
  persist(): Promise<void>;
  /** Returns the message as Raft should see it. If its database has arrived, the snapshot in it describes exactly that database. */
  asArrived(message: Message): Message;
  /** Makes a snapshot from the leader durable, with its hard state, and continues from its database. Rejects if the disk fails. */
  install(snapshot: Snapshot, hardState: HardState | null): Promise<void>;
  /** Sends the database to a follower that needs it, together with the message that asks for that. */
  sendDatabase(message: Message): void;
  /** Called when this leader has applied an entry of its own term, once per term. */
  committedInTerm(): void;
  /** Called when there is another leader, or none. */
  leaderChanged(): void;
  /** Called at each tick of Raft's clock. */
  ticked(): void;
}

/** What the state and the upkeep may use of consensus. */
export interface ConsensusApi {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly requestIds: RequestIds;
  readonly timeouts: Pick<RequestTimeouts, 'requestMs' | 'error'>;
  readonly connections: Connections;
  /** The log in memory. */
  readonly log: LogView;
  /** The queue through which entries get into the log. */
  readonly driver: ProposalQueue & Pick<RaftDriver, 'saveCommit' | 'resumeApplying'>;
  /** Waits for changes of the membership that were proposed here. */
  readonly reconfiguration: Pick<Reconfiguration, 'applied' | 'isAwaited'>;
  readonly elections: Pick<Elections, 'onLeader'>;
  isLeader(): boolean;
  /** Returns 0n while no leader is known. */
  leaderId(): bigint;
  raftTerm(): number;
  committedIndex(): number;
  /** Returns the entries from `index` to the end of the log, whether or not they are durable. */
  entriesFrom(index: number): readonly Entry[];
  /** Calls back with null once this member has applied an index that a quorum confirmed to be current after this call. */
  linearizableRead(done: (error: RpcError | null) => void): void;
  /** Like `linearizableRead`, but calls back as soon as the quorum has responded, whatever this member has applied. */
  confirmLeader(done: (error: RpcError | null) => void): void;
  /** Like `confirmLeader`, but does not wait for a running round and is not retried. Never calls back on a failure. */
  probeQuorum(confirmed: () => void): void;
  /** Returns whether Raft has left the leader's role. `isLeader` says so only after the driver's next flush. */
  isDeposed(): boolean;
  /** Returns how many ticks the current sync has held up. Always 0 with the shortcut `runsDuringSyncs`. */
  missedTicks(): number;
  /** Tells Raft of a committed membership change. Returns the new configuration. */
  applyConfChange(change: ConfChange): ConfState;
  /** Tells Raft whether a follower received the database that was sent to it. */
  reportSnapshot(id: bigint, success: boolean): void;
}

export type ProposalQueue = Pick<
  RaftDriver,
  'isOverloaded' | 'refusesProposals' | 'propose' | 'proposeAsLeader' | 'dropQueued' | 'withdraw'
>;
