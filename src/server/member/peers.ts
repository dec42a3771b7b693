/**
 * Everything that a member asks of the others. The implementation uses the network (peer/network-peers.ts) or simulated members. A member
 * reaches the others in no other way.
 */
import type { Caller } from '../../base/async/caller.ts';
import type { Result } from '../../base/result.ts';
import type { RpcError } from '../../etcd/grpc/status.ts';
import type { LeaseTimeToLiveRequest } from '../../etcd/proto/etcdserverpb-lease.ts';
import type { Message } from '../../etcd/proto/raftpb.ts';
import type { FetchMembers } from '../cluster/bootstrap.ts';
import type { VersionQuestions } from '../cluster/compatibility.ts';
import type { MemberRecord } from '../cluster/member.ts';
import type { ResolveHost } from '../cluster/url-equality.ts';
import type { KvHashReport, LeaseLife } from './api.ts';

export interface Peers extends BootstrapPeers {
  /** Starts to carry Raft's messages for the member. Whoever created the peers closes them. */
  connect(): PeerLinks;
  /** Returns the `etcdserver` version of each member, in the same order, or null for one that does not answer. */
  versions(members: readonly MemberRecord[]): Promise<readonly (string | null)[]>;
  /** Returns the hashes of those members that have peer URLs, in the same order. */
  hashes(members: readonly MemberRecord[], question: HashQuestion): Promise<readonly PeerHash[]>;
  /** Asks a leader to promote a learner, with the token of the client who wants that. It learns when the caller gives up. */
  promoteAt(
    leader: MemberRecord,
    id: bigint,
    token: string | null,
    caller: Caller,
  ): Promise<Result<readonly MemberRecord[], RpcError>>;
  readonly leases: LeaderLeases;
}

/** The questions of a member that has no data and no cluster yet. */
export interface BootstrapPeers extends VersionQuestions {
  /** Finds out for a founder whether its cluster is already running. Its peers may be starting at the same time. */
  readonly findRunning: FetchMembers;
  /** Finds the cluster that a member joins. */
  readonly findCluster: FetchMembers;
  readonly resolveHost: ResolveHost;
}

/** Carries Raft's messages to the other members. They may be lost, late, repeated or out of order. */
export interface PeerLinks {
  /** Connects to another member; no effect if it is a peer already. `urls` are its peer URLs, at least one. */
  addPeer(id: bigint, urls: readonly string[]): void;
  removePeer(id: bigint): void;
  /** Records that the member has new peer URLs. */
  updatePeer(id: bigint, urls: readonly string[]): void;
  peerIds(): readonly bigint[];
  /**
   * Returns since when a peer has been reachable without interruption, in milliseconds of the monotonic clock, or null if it is not
   * reachable.
   */
  activeSince(id: bigint): number | null;
  /** Returns whether messages get through to a peer. This may be so although this member cannot dial it, so that it does not count as active. */
  reaches(id: bigint): boolean;
  /** Sends the messages of one Ready, except MsgSnap. Never blocks, and may drop messages. */
  send(messages: readonly Message[]): void;
  /** Sends a MsgSnap with its database. The outcome is reported to Raft (`reportSnapshot`); the promise never rejects. */
  sendSnapshot(snapshot: OutgoingSnapshot): Promise<void>;
}

/** A MsgSnap and the database that it describes. */
export interface OutgoingSnapshot {
  readonly message: Message;
  /** Size of the database in bytes. */
  readonly bytes: number;
  /** The database from its first byte. It can be read once. */
  readonly database: AsyncIterable<Uint8Array>;
}

/** Asks for the hash of all keys up to a revision. */
export interface HashQuestion {
  /** The id of the member that asks. */
  readonly localId: bigint;
  readonly clusterId: bigint;
  readonly revision: number;
  /** The time limit for each member's answer. */
  readonly timeoutMs: number;
}

/** The reason why a member did not answer with a hash. */
export type PeerHashError = 'future' | 'compacted' | 'clusterIdMismatch' | 'failed';

export interface PeerHash {
  readonly id: bigint;
  /** Its peer URLs. */
  readonly endpoints: readonly string[];
  readonly answer: Result<KvHashReport, PeerHashError>;
}

/** The leader's answer, or that it could not be asked. */
export type RemoteAnswer<T> =
  { readonly type: 'found'; readonly value: T } | { readonly type: 'notFound' } | { readonly type: 'failed' };

/** What only the leader knows about leases. */
export interface LeaderLeases {
  /** Renews a lease. Resolves to its time to live in seconds. */
  renew(leader: MemberRecord, id: bigint, timeoutMs: number): Promise<RemoteAnswer<number>>;
  timeToLive(
    leader: MemberRecord,
    request: LeaseTimeToLiveRequest,
    timeoutMs: number,
  ): Promise<RemoteAnswer<LeaseLife>>;
}
