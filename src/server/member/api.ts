/**
 * What the services need of their member: proposing, waiting for reads, and what it knows about itself and its cluster. The services decide
 * what to ask; the member decides how consensus answers.
 */

import type { Caller } from '../../base/async/caller.ts';
import type { Work } from '../../base/async/work.ts';
import type { Result } from '../../base/result.ts';
import type { RpcError } from '../../etcd/grpc/status.ts';
import type { LeaseTimeToLiveRequest } from '../../etcd/proto/etcdserverpb-lease.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import type { Release } from '../../etcd/releases.ts';
import type { AlarmEntry, ApplyResponse } from '../apply/response.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import type { LeasedKeys } from '../auth/check-request.ts';
import type { TokenProvider } from '../auth/token-provider.ts';
import type { MemberRecord } from '../cluster/member.ts';
import type { DowngradeInfo } from '../cluster/membership.ts';
import type { KvStore } from '../mvcc/store.ts';
import type { KvHash } from '../mvcc/store-types.ts';
import type { BackendSnapshot } from '../storage/backend/backend.ts';
import type { WatchableStore } from '../watch/watchable-store.ts';

/** The checksum of the whole database, as Maintenance.Hash answers it. */
export interface BackendHash {
  readonly hash: number;
  /** The current revision. */
  readonly revision: number;
}

/** The checksum of the key-values up to a revision, as Maintenance.HashKV and the corruption check compare it. */
export interface KvHashReport extends KvHash {
  /** The current revision. */
  readonly currentRevision: number;
}

/** Sizes in bytes. */
export interface DatabaseSize {
  /** The file, with its free pages. */
  readonly total: number;
  readonly inUse: number;
  /** The value of --quota-backend-bytes. 0 means the default (2 GiB), a negative value means no quota. */
  readonly quota: number;
}

/** The time to live of a lease, in seconds. */
export interface LeaseLife {
  /** The remaining time, rounded towards zero. It is negative for a lease that ended at least a second ago and is not revoked yet. */
  readonly ttl: number;
  readonly grantedTtl: number;
  /** The keys attached to the lease, if they were asked for. This is the field `keys` of a LeaseTimeToLiveResponse, in parts. */
  readonly packedKeys: readonly Uint8Array[];
}

/**
 * What is known about leases apart from the log. Only the leader knows it, so other members ask the leader. `done` is called once; null
 * means that there is no such lease.
 */
export interface LeaseApi {
  /** The keys of the leases that this member has applied. */
  readonly keys: LeasedKeys;
  /** Returns a new id, for a client that leaves the choice to the server. */
  newId(): bigint;
  /**
   * Calls `done` with all leases that this member has applied, as the encoded field `leases` of a LeaseLeasesResponse, in parts. On the
   * leader they are sorted by their end.
   */
  list(done: (packed: readonly Uint8Array[]) => void): void;
  /** Restores the full time of a lease, and calls `done` with the number of seconds. Gives up once `isWanted` returns false. */
  renew(id: bigint, isWanted: () => boolean, done: RenewalDone): void;
  timeToLive(
    request: LeaseTimeToLiveRequest,
    isWanted: () => boolean,
    done: (outcome: Result<LeaseLife | null, RpcError>) => void,
  ): void;
}

/** A new member, and all members including it. */
export interface AddedMember {
  readonly member: MemberRecord;
  readonly members: readonly MemberRecord[];
}

export interface MemberApi {
  /** The release of etcd that this member behaves like. */
  readonly release: Release;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly store: KvStore;
  readonly leases: LeaseApi;
  /** The users and roles that this member has applied. */
  readonly auth: AuthStore;
  readonly tokens: TokenProvider;
  raftTerm(): number;
  /** Returns 0n while no leader is known. */
  leaderId(): bigint;
  /**
   * Returns whether this member knows a leader, or has known one within the last election time-out. A member of etcd does not notice any
   * sooner that its leader is gone.
   */
  hadLeader(): boolean;
  /** Returns whether a write of the log has been pending for an election timeout, and for at least `forMs`. */
  isLogStalled(forMs?: number): boolean;
  isLearner(): boolean;
  committedIndex(): number;
  appliedIndex(): number;
  /** Calls back once when the entry with this index is applied, or when a request would have timed out. */
  whenApplied(index: number, done: () => void): void;
  /**
   * Proposes an InternalRaftRequest whose body is field `field` with the encoded message `raw`. `raw` is copied before this returns.
   *
   * `done` is called exactly once, with the applied result or with the client's error: too many requests (more than 5000 entries are
   * committed but not applied), request too large (the marshalled entry exceeds `maxRequestBytes`), a time-out after 5 s + 2 election
   * timeouts, or stopped. An applied request that failed gives its own error. If the caller gives up, the request fails immediately and is
   * never handed to Raft after that.
   *
   * `requester` is the user for whom the request is made. It goes into the log, and every member checks the rights that the user has at
   * that point. While authentication is on, a request without one is refused if it needs any permission.
   */
  propose(
    field: number,
    raw: Uint8Array,
    done: (outcome: Result<ApplyResponse, RpcError>) => void,
    caller?: Caller,
    requester?: AuthInfo,
  ): void;
  /**
   * Returns whether a write of this cost would exceed the quota of this member's database. The cost is etcd's estimate (apply/quota.ts). If
   * so, the alarm NOSPACE is raised, and then `refuse` is called with the client's error.
   */
  refuseForSpace(costBytes: number, refuse: (error: RpcError) => void): boolean;
  /** Returns the database commit that reads must wait for, or null. It rejects if the disk fails. See Shortcuts. */
  blockingCommit(): Promise<void> | null;
  /** Calls `done` once, with null as soon as this member has applied a read index that a quorum confirmed after this call. */
  linearizableRead(done: (error: RpcError | null) => void): void;
  /**
   * Runs work that reads the store, and calls back once. Short work ends before this returns. Longer work pauses now and then, so that
   * nobody waits for it. If the caller gives up, the work is abandoned.
   */
  read<T>(
    begin: (store: KvStore) => Work<Result<T, RpcError>>,
    caller: Caller | null,
    done: (outcome: Result<T, RpcError>) => void,
  ): void;
  /** The store as watchers see it. */
  readonly watchable: WatchableStore;
  /** Returns the members in ascending order of their ids. */
  members(): readonly MemberRecord[];
  /** Returns a version such as "3.6.0", or null until the leader has decided one. */
  clusterVersion(): string | null;
  /** Returns the version of the database's schema, such as "3.6.0". It is empty until an entry was applied. */
  storageVersion(): string;
  /** Returns the same as recorded in the database itself. It is empty before 3.6. */
  notedStorageVersion(): string;
  downgrade(): DowngradeInfo;
  /** Checks whether the cluster could be downgraded to a version such as "3.5". Resolves to the current version, such as "3.6". */
  validateDowngrade(version: string): Promise<Result<string, RpcError>>;
  /** Starts to downgrade the cluster. It has the lower version a little later. */
  enableDowngrade(version: string, caller?: Caller): Promise<Result<string, RpcError>>;
  /** Cancels a downgrade. It is not an error if none is under way. */
  cancelDowngrade(caller?: Caller): Promise<Result<string, RpcError>>;
  databaseSize(): DatabaseSize;
  hash(done: (outcome: Result<BackendHash, RpcError>) => void): void;
  /** Hashes the keys up to a revision; 0 means the current one. Fails with `compacted` or `future revision`. */
  hashKv(revision: number, done: (outcome: Result<KvHashReport, RpcError>) => void): void;
  alarms(): readonly AlarmEntry[];
  /**
   * Membership changes. They resolve when the change has taken effect or the caller has given up, however long that takes. `peerUrls` must
   * be checked and sorted.
   */
  addMember(peerUrls: readonly string[], isLearner: boolean, caller?: Caller): Promise<Result<AddedMember, RpcError>>;
  removeMember(id: bigint, caller?: Caller): Promise<Result<readonly MemberRecord[], RpcError>>;
  updateMember(
    id: bigint,
    peerUrls: readonly string[],
    caller?: Caller,
  ): Promise<Result<readonly MemberRecord[], RpcError>>;
  /**
   * Promotes a learner. If another member leads, that one is asked to do it, and gets the client's token. During an election, this waits for
   * the next leader, up to the time limit of a request.
   */
  promoteMember(id: bigint, caller?: Caller, token?: string | null): Promise<Result<readonly MemberRecord[], RpcError>>;
  /**
   * Hands over the lead, if this member has it. Resolves when the other member leads, or when the caller has given up. Without a caller, it
   * gives up after an election time-out.
   */
  moveLeader(to: bigint, caller?: Caller): Promise<Result<void, RpcError>>;
  /** Returns the database as it is now, while writes go on. The caller must release it. */
  snapshot(): Promise<BackendSnapshot>;
  /** Returns the database's free pages to the file system. */
  defragment(): Promise<Result<void, RpcError>>;
  /** The value of --max-request-bytes (1 572 864 by default), the largest marshalled InternalRaftRequest. */
  readonly maxRequestBytes: number;
  /** The value of --max-txn-ops (128 by default). */
  readonly maxTxnOps: number;
}

/** `wasSlow`: the renewal took longer than a leader's confirmation is valid, so the next one needs a quorum again. */
export type RenewalDone = (outcome: Result<number | null, RpcError>, wasSlow: boolean) => void;
