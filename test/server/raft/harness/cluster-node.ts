/** A node of a cluster under test, with its disk and its state machine. It is one of ours, or one of the library that etcd uses. */
import type { ConfChange, ConfState, Entry, Message, SnapshotMetadata } from '../../../../src/etcd/proto/raftpb.ts';
import type { ConfirmedRead, RaftSettings } from '../../../../src/server/raft/state.ts';

export type NodeSettings = Omit<RaftSettings, 'report'>;

/** What a node has done in one call of `work`, and its state after that. */
export interface Work {
  readonly messages: readonly Message[];
  /** The snapshots that were installed before the entries were applied. */
  readonly installed: readonly SnapshotMetadata[];
  readonly applied: readonly Entry[];
  readonly reads: readonly ConfirmedRead[];
  readonly leads: boolean;
  readonly term: number;
  readonly committed: number;
}

/** A node that founds the cluster begins with a snapshot at index 1 of term 1, which has these members. Any other begins with nothing. */
export type NodeMaker = (settings: NodeSettings, founding: ConfState | null) => ClusterNode;

export interface ClusterNode {
  receive(message: Message): void;
  tick(): void;
  propose(data: Uint8Array): void;
  proposeConfChange(change: ConfChange): void;
  readIndex(context: Uint8Array): void;
  transferLeader(to: bigint): void;
  forgetLeader(): void;
  reportUnreachable(id: bigint): void;
  reportSnapshot(id: bigint, hasArrived: boolean): void;
  /** Makes a snapshot, and keeps only so many of the applied entries. */
  compact(kept: number): void;
  /** Starts again with what is on the disk. */
  crash(): void;
  /** Sends, saves and applies. Unless `isThorough`, some of that may be left for later. */
  work(isThorough: boolean): Work;
}
