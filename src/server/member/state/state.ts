/**
 * Everything that committed entries change, and the database that holds it: the key-value store, the membership, the leases, the alarms,
 * and the schema's version. `restore` loads all of it from a database: at the start, and when the leader has sent another one.
 */

import { invariant } from '../../../base/assert.ts';
import { type ConfState, emptyConfState } from '../../../etcd/proto/raftpb.ts';
import type { Release } from '../../../etcd/releases.ts';
import { Alarms } from '../../apply/alarms.ts';
import { ClusterBooks } from '../../apply/cluster-books.ts';
import { Quota } from '../../apply/quota.ts';
import { AuthStore } from '../../auth/auth-store.ts';
import { confStateFrom, confStateJson } from '../../cluster/conf-state.ts';
import type { LoggedMembers } from '../../cluster/logged-members.ts';
import type { MemberRecord } from '../../cluster/member.ts';
import { Membership } from '../../cluster/membership.ts';
import type { EtcdConfig } from '../../config/config.ts';
import { gateEnabled } from '../../config/feature-gates.ts';
import { Lessor } from '../../lease/lessor.ts';
import { hashLoggedPassword } from '../../login/bcrypt.ts';
import { KvStore } from '../../mvcc/store.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { initializeAuth } from '../../storage/schema/auth.ts';
import {
  type AppliedMark,
  deleteStorageVersion,
  putConfState,
  putStorageVersion,
  readConfState,
  readMark,
  readStorageVersion,
} from '../../storage/schema/meta.ts';
import { electionTicks } from '../consensus/raft-config.ts';

export type StateConfig = Pick<
  EtcdConfig,
  | 'release'
  | 'maxLearners'
  | 'quotaBackendBytes'
  | 'compactionBatchLimit'
  | 'electionTimeoutMs'
  | 'heartbeatIntervalMs'
  | 'featureGates'
>;

const defaultCompactionBatch = 1000;

/** Gives access to the current state. It is another object after a snapshot from the leader. */
export interface CurrentState {
  readonly current: MemberState;
}

export class MemberState {
  readonly release: Release;
  readonly store: KvStore;
  readonly membership: Membership;
  readonly cluster: ClusterBooks;
  readonly alarms: Alarms;
  readonly lessor: Lessor;
  readonly quota: Quota;
  readonly auth: AuthStore;
  /** Members that the database listed as learners although they vote. The restored membership has them as voters. */
  repaired: readonly MemberRecord[] = [];
  /** Members that the database listed, but not the log. The restored membership lacks them. */
  forgotten: readonly MemberRecord[] = [];
  /** Whether an entry is half applied. What was written since the last mark must then not be committed before all of it is there. */
  isChanging = false;
  /** Called when the database has committed. */
  onCommitted: () => void = () => {};
  #current: Backend;
  #lastMark: AppliedMark = { index: 0, term: 0 };
  #raftMembers: ConfState = emptyConfState;
  #schema = '';

  /**
   * Creates a state over an empty database. `restore` must follow. If the membership of an earlier state is given, this state takes it
   * over.
   */
  constructor(backend: Backend, clusterId: bigint, localId: bigint, config: StateConfig, membership?: Membership) {
    const { maxLearners, quotaBackendBytes, compactionBatchLimit } = config;
    this.release = config.release;
    this.#current = backend;
    this.membership =
      membership ??
      new Membership({ clusterId, localId, members: [], removed: [], version: null, learnersMax: maxLearners });
    this.store = new KvStore(backend, { compactionBatchRecords: compactionBatchLimit || defaultCompactionBatch });
    this.cluster = new ClusterBooks(this.membership, backend);
    this.alarms = new Alarms(backend);
    this.lessor = new Lessor(
      backend,
      leaseSecondsMin(config),
      gateEnabled(config.featureGates, 'LeaseCheckpointPersist'),
    );
    this.store.leases = this.lessor;
    this.quota = new Quota(quotaBackendBytes, () => this.#current.size());
    this.auth = new AuthStore(backend, hashLoggedPassword);
  }

  get backend(): Backend {
    return this.#current;
  }

  /** The last entry that the state includes. */
  get applied(): AppliedMark {
    return this.#lastMark;
  }

  /** The configuration after that entry. */
  get confState(): ConfState {
    return this.#raftMembers;
  }

  /** The version of the schema, such as "3.6.0" once the cluster version allows it. Empty before. */
  get storageVersion(): string {
    return this.#schema;
  }

  /**
   * Replaces everything here by the contents of a database. The caller closes the database that was here before. This pauses after each
   * step of about ten milliseconds by awaiting `turn`. Nothing else may use the state meanwhile. Rejects with a ProtoError or JsonError if
   * the database holds data that no etcd wrote.
   *
   * `logged` are the members that the log names up to the database's last entry, or null if that is not known. Databases of etcd 3.4 and 3.5
   * may list members of earlier clusters as well (etcd-io/etcd#20967), and members that only a later entry adds. They must not vote.
   * `listed` returns the members in the snapshot of the log. They replace those that the database lacks: etcd 3.4 restores a backup without
   * writing the new members into it.
   */
  async restore(
    backend: Backend,
    turn: () => Promise<void>,
    logged: LoggedMembers | null = null,
    listed: () => readonly MemberRecord[] = () => [],
  ): Promise<void> {
    this.#current = backend;
    this.cluster.restore(backend);
    this.alarms.restore(backend);
    this.lessor.restore(backend);
    this.auth.restore(backend);
    this.#schema = readStorageVersion(backend) ?? '';
    this.#lastMark = readMark(backend);
    this.forgotten = logged === null ? [] : this.cluster.forgetUnlogged(logged);
    if (logged !== null) this.cluster.addLogged(logged, listed);
    const isEmpty = this.#lastMark.index === 0;
    this.#raftMembers = isEmpty ? emptyConfState : confStateFrom(readConfState(backend), this.membership);
    // Members of 3.5 may have lost a promotion in their list of members (etcd-io/etcd#19557), but never in Raft's configuration.
    this.repaired = this.cluster.promoteLost(this.#raftMembers.voters);
    const step = this.store.beginRestore(backend);
    while (!step()) await turn();
    initializeAuth(backend);
    if (this.#lastMark.index === 0) backend.mark(0, 0);
    backend.onCommitted = this.#committed.bind(this);
  }

  #committed(): void {
    this.store.committed();
    this.onCommitted();
  }

  /** Records that an entry and all before it are applied, so that their writes may be committed. */
  mark(index: number, term: number): void {
    // After a crash, the entry would be applied again on top of its first half.
    if (this.isChanging) invariant(false, `entry ${index} is not marked in the middle of the next one`);
    this.#lastMark = { index, term };
    this.#current.mark(index, term);
  }

  /** Allows writes since the last mark that do not come from an entry to be committed. */
  markAgain(): void {
    // They are committed with the entry that is being applied.
    if (this.isChanging) return;
    this.#current.mark(this.#lastMark.index, this.#lastMark.term);
  }

  /** Stores the configuration after a membership change. */
  setConfState(confState: ConfState): void {
    this.#raftMembers = confState;
    putConfState(this.#current, confStateJson(confState));
  }

  /**
   * Commits everything that is marked. Resolves to false if the database has failed or is closed. The backend reports a failure itself, and
   * the member then stops.
   */
  commit(): Promise<boolean> {
    return this.#current.commit().then(
      () => true,
      () => false,
    );
  }

  /**
   * Lowers the schema's version, or removes it for an empty one, as in databases before 3.6. `storageVersion` changes only when that is
   * committed, because it tells operators that the lower release can open the file. Must be called between entries. Resolves as `commit`.
   */
  async lowerStorageVersion(version: string): Promise<boolean> {
    if (version === '') deleteStorageVersion(this.#current);
    else putStorageVersion(this.#current, version);
    this.markAgain();
    const isCommitted = await this.commit();
    if (isCommitted) this.#schema = version;
    return isCommitted;
  }

  setStorageVersion(version: string): void {
    this.#schema = version;
    putStorageVersion(this.#current, version);
  }
}

/**
 * Returns the shortest time to live of a lease in seconds: one and a half election time-outs. This is etcd's minLeaseTTL. No lease ends
 * before a new leader can have been elected.
 */
function leaseSecondsMin(config: StateConfig): number {
  const ticks = Math.floor((3 * electionTicks(config)) / 2);
  return Math.ceil((ticks * config.heartbeatIntervalMs) / 1000);
}
