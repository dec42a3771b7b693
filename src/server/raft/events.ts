/** What a node reports for people to read. Nothing in Raft depends on it. */
import type { Message } from '../../etcd/proto/raftpb.ts';
import type { Configuration } from './configuration.ts';
import type { Position } from './log.ts';

export type RoleName = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** A request for a vote or a pre-vote, and what the node that is asked knows. */
export interface VoteRequest {
  readonly request: Message;
  readonly last: Position;
  readonly vote: bigint;
}

export type RaftEvent =
  | {
      readonly type: 'started';
      readonly configuration: Configuration;
      readonly committed: number;
      readonly applied: number;
      readonly last: Position;
    }
  | { readonly type: 'became'; readonly role: RoleName }
  | { readonly type: 'configured'; readonly configuration: Configuration }
  | { readonly type: 'changeIgnored'; readonly pendingIndex: number; readonly applied: number }
  | { readonly type: 'higherTerm' | 'lowerTerm'; readonly message: Message }
  | { readonly type: 'malformed'; readonly message: Message; readonly flaw: string }
  | { readonly type: 'campaigns' | 'quorumLost' }
  | { readonly type: 'cannotCampaign'; readonly reason: string }
  | { readonly type: 'leaderForgotten'; readonly leader: bigint }
  | { readonly type: 'voteRequested'; readonly request: Message }
  | ({ readonly type: 'voteGranted' | 'voteRefused' } & VoteRequest)
  | ({ readonly type: 'voteIgnored'; readonly ticksLeft: number } & VoteRequest)
  | { readonly type: 'voteCounted'; readonly answer: Message; readonly granted: number; readonly refused: number }
  | { readonly type: 'transferStarted' | 'transferOffered' | 'transferAborted'; readonly successor: bigint }
  | { readonly type: 'transferReceived'; readonly leader: bigint }
  | { readonly type: 'snapshotSent'; readonly to: bigint; readonly snapshot: Position }
  | { readonly type: 'snapshotRestored' | 'snapshotIgnored'; readonly snapshot: Position; readonly committed: number };

/** A vote or pre-vote that a node has refused. */
export interface Refusal {
  readonly candidate: bigint;
  /** The node's own term. */
  readonly term: number;
  readonly isPreVote: boolean;
  /** The node has voted for another, the candidate has an older log, or the node knows a leader. */
  readonly reason: 'voted' | 'log' | 'leader';
}
