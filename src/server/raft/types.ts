/** Types that every part of the Raft core shares: ids, roles, errors, and the logger. */
import { ok, type Result } from '../../base/result.ts';

/** The id that stands for no node: no leader, no vote, no transferee. */
export const none = 0n;
/** The target of `storageAppend` messages when storage writes are asynchronous. No node may have this id. */
export const localAppendThread = 2n ** 64n - 1n;
/** The target of `storageApply` messages when storage writes are asynchronous. No node may have this id. */
export const localApplyThread = 2n ** 64n - 2n;

/** Returns whether an id is one of the two that stand for this node's own storage rather than for a peer. */
export function isLocalTarget(id: bigint): boolean {
  return id === localAppendThread || id === localApplyThread;
}

/** A node's role in the current term, with etcd's names. */
export type RaftState = 'StateFollower' | 'StateCandidate' | 'StateLeader' | 'StatePreCandidate';

/** Volatile state: useful to the application, but not worth storing. */
export interface SoftState {
  readonly lead: bigint;
  readonly raftState: RaftState;
}

/** The answer to a read request. Once `index` is applied locally, the read is linearizable. */
export interface ReadState {
  readonly index: number;
  /** The context that was passed to `readIndex`. */
  readonly requestContext: Uint8Array;
}

/** Identifies an entry in all logs of a cluster: entries with the same term and index are the same (Raft §5.3). */
export interface EntryId {
  readonly term: number;
  readonly index: number;
}

/** The reason why the core refused an input. `message` is etcd-io/raft's own text where it has one. */
export interface RaftError {
  readonly type: 'proposalDropped' | 'stepLocalMessage' | 'peerNotFound' | 'malformedMessage';
  readonly message: string;
}

/** There is no leader, a transfer is in progress, there is too much uncommitted data, or forwarding is off. The caller may retry. */
export const proposalDropped: RaftError = { type: 'proposalDropped', message: 'raft proposal dropped' };
/** A peer sent a message that only the node itself may produce. */
export const stepLocalMessage: RaftError = {
  type: 'stepLocalMessage',
  message: 'raft: cannot step raft local message',
};
/** A response came from a node that is not in the configuration. */
export const peerNotFound: RaftError = { type: 'peerNotFound', message: 'raft: cannot step as peer not found' };
/** A message that no correct peer sends: unknown type, gaps between entries, or a missing part. Nothing was changed. */
export const malformedMessage: RaftError = { type: 'malformedMessage', message: 'raft: malformed message' };

/** The result of an accepted input. */
export const accepted: Result<void, never> = ok(undefined);

/** Receives Raft's log lines, worded exactly as in etcd-io/raft. One call is one line, without a newline at the end. */
export interface RaftLogger {
  /** Whether debug lines are wanted. Their texts are built only if this is true. */
  readonly debugEnabled: boolean;
  debug(text: string): void;
  info(text: string): void;
  warning(text: string): void;
  error(text: string): void;
}

/** Formats an id as log lines show it: lower-case hex without padding. */
export function hex(id: bigint): string {
  return id.toString(16);
}
