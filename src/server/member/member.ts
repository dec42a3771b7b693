/**
 * One etcd member, as its services and peers see it. It joins three parts and decides nothing itself. Consensus agrees on a log, the state
 * is what the log leads to, and upkeep is what the member does without being asked.
 */

import type { Caller } from '../../base/async/caller.ts';
import { err, type Result } from '../../base/result.ts';
import type { RpcError } from '../../etcd/grpc/status.ts';
import type { AuthInfo } from '../../etcd/proto/raft-internal.ts';
import type { Entry, Message } from '../../etcd/proto/raftpb.ts';
import type { Release } from '../../etcd/releases.ts';
import type { AlarmEntry, ApplyResponse } from '../apply/response.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import { requireAdminWith } from '../auth/token-owner.ts';
import type { TokenProvider } from '../auth/token-provider.ts';
import type { MemberRecord } from '../cluster/member.ts';
import type { DowngradeInfo, Membership } from '../cluster/membership.ts';
import type { EtcdConfig } from '../config/config.ts';
import type { KvStore } from '../mvcc/store.ts';
import type { BackendSnapshot } from '../storage/backend/backend.ts';
import type { WatchableStore } from '../watch/watchable-store.ts';
import type { AddedMember, BackendHash, DatabaseSize, KvHashReport, MemberApi } from './api.ts';
import type { ConsensusApi } from './consensus/api.ts';
import { Consensus } from './consensus/consensus.ts';
import type { ElectionTimer, RaftView } from './consensus/raft-view.ts';
import type { OpenedMember } from './opened-member.ts';
import { at, type MemberPorts } from './ports.ts';
import type { Leases } from './state/leases.ts';
import type { ReadWork } from './state/long-reads.ts';
import type { MemberState } from './state/state.ts';
import { StateMachine } from './state/state-machine.ts';
import { detectedVersion } from './upkeep/storage-version.ts';
import { Upkeep } from './upkeep/upkeep.ts';

/** The member that runs here. Whatever the cluster has on record about a member is a `Member` (cluster/member.ts). */
export class LocalMember implements MemberApi {
  readonly release: Release;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  readonly membership: Membership;
  readonly leases: Leases;
  readonly #ports: MemberPorts;
  readonly #quotaBytes: number;
  readonly #consensus: Consensus<StateMachine>;
  readonly #state: StateMachine;
  readonly #upkeep: Upkeep;
  #stopped = false;

  constructor(config: EtcdConfig, opened: OpenedMember, ports: MemberPorts) {
    this.release = config.release;
    this.memberId = opened.memberId;
    this.clusterId = opened.clusterId;
    this.maxRequestBytes = config.maxRequestBytes;
    this.maxTxnOps = config.maxTxnOps;
    this.#quotaBytes = config.quotaBackendBytes;
    this.#ports = ports;
    const agreeing = at(ports, 'member/consensus/consensus.ts');
    const stateOf = (consensus: ConsensusApi) => new StateMachine(config, opened, ports, consensus);
    this.#consensus = new Consensus(config, opened, opened.state, agreeing, stateOf);
    this.#state = this.#consensus.state;
    this.#upkeep = new Upkeep(config, at(ports, 'member/upkeep/upkeep.ts'), this.#consensus, this.#state);
    this.membership = this.#state.membership;
    this.leases = this.#state.leases;
  }

  /** Compares the state on disk with that of the other members. Must be called before `start`. The error is etcd's text. */
  checkCorruption(): Promise<Result<void, string>> {
    return this.#upkeep.checkCorruption();
  }

  /**
   * Applies the entries of the log that are not in the database yet, connects to the peers and starts Raft's clock. Rejects if the disk
   * fails.
   */
  async start(): Promise<void> {
    await this.#consensus.replay();
    if (this.#stopped) return;
    this.#state.replayed();
    this.#upkeep.replayed();
    if (this.membership.isRemoved(this.memberId)) {
      this.#ports.removed();
      return;
    }
    this.#consensus.start(this.#ports.peers.connect());
    this.#upkeep.start();
  }

  /** Publishes this member's name and client URLs to the cluster. Resolves when that is applied, or when the member stops. */
  publish(): Promise<void> {
    return this.#upkeep.publish();
  }

  /** Stops Raft and answers every waiting client. The owners of the transport and of the WAL close those. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#upkeep.stop();
    this.#consensus.stop();
    this.#state.stop();
  }

  /** Closes the database. Must be called after everything else has stopped. */
  closeState(): Promise<void> {
    return this.#state.close();
  }

  /** The state that all applied entries have led to. A snapshot replaces it by another object. */
  get appliedState(): MemberState {
    return this.#state.current;
  }

  get store(): KvStore {
    return this.#state.current.store;
  }

  get watchable(): WatchableStore {
    return this.#state.watchable;
  }

  get auth(): AuthStore {
    return this.#state.current.auth;
  }

  get tokens(): TokenProvider {
    return this.#state.tokens;
  }

  /** The time limit of a request, in milliseconds. */
  get requestTimeoutMs(): number {
    return this.#consensus.timeouts.requestMs;
  }

  whenApplied(index: number, done: () => void): void {
    this.#state.appliedWait.waitFor(index, this.requestTimeoutMs, done);
  }

  propose(
    field: number,
    raw: Uint8Array,
    done: (outcome: Result<ApplyResponse, RpcError>) => void,
    caller?: Caller,
    requester?: AuthInfo,
  ): void {
    this.#state.requests.propose(field, raw, done, caller, requester);
  }

  refuseForSpace(costBytes: number, refuse: (error: RpcError) => void): boolean {
    return this.#state.requests.refuseForSpace(costBytes, refuse);
  }

  pendingProposals(): number {
    return this.#state.requests.pending;
  }

  blockingCommit(): Promise<void> | null {
    return this.#state.blockingCommit();
  }

  linearizableRead(done: (error: RpcError | null) => void): void {
    this.#consensus.linearizableRead(done);
  }

  read<T>(begin: ReadWork<T>, caller: Caller | null, done: (outcome: Result<T, RpcError>) => void): void {
    this.#state.reads.read(begin, caller, done);
  }

  /** Handles a message from a peer. */
  step(message: Message): void {
    this.#consensus.step(message);
  }

  /** Stores a database that the leader sends. Raft gets the message after that. */
  receiveSnapshot(message: Message, database: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#state.snapshots.receive(message, database);
  }

  /** Returns whether a client still waits for an entry that this member is proposing to its leader. */
  isAwaited(entry: Entry): boolean {
    return this.#state.isAwaited(entry);
  }

  /** Reports that the process of a peer has ended: see Elections. */
  peerProcessGone(id: bigint): void {
    this.#consensus.elections.peerProcessGone(id);
  }

  /** Reports that messages can be sent to a peer again: see Elections. */
  peerConnected(): void {
    this.#consensus.elections.peerConnected();
  }

  reportUnreachable(id: bigint): void {
    this.#consensus.reportUnreachable(id);
  }

  reportSnapshot(id: bigint, success: boolean): void {
    this.#state.reportSnapshot(id, success);
  }

  /** Returns whether this member is connected to enough voters to form a quorum with them. */
  isQuorumConnected(): boolean {
    return this.#consensus.connections.quorumConnectedSince(Number.POSITIVE_INFINITY);
  }

  /** Returns the voters that Raft counts. */
  raftVoters(): readonly bigint[] {
    return this.#consensus.voters();
  }

  raftView(): RaftView {
    return this.#consensus.view();
  }

  electionTimer(): ElectionTimer | null {
    return this.#consensus.electionTimer();
  }

  isLeader(): boolean {
    return this.#consensus.isLeader();
  }

  leaderId(): bigint {
    return this.#consensus.leaderId();
  }

  hadLeader(): boolean {
    return this.#consensus.hadLeader();
  }

  isLogStalled(forMs?: number): boolean {
    return this.#consensus.isLogStalled(forMs);
  }

  raftTerm(): number {
    return this.#consensus.raftTerm();
  }

  committedIndex(): number {
    return this.#consensus.committedIndex();
  }

  appliedIndex(): number {
    return this.#state.appliedIndex();
  }

  isLearner(): boolean {
    return this.membership.isLocalLearner();
  }

  members(): readonly MemberRecord[] {
    return this.membership.members();
  }

  addMember(peerUrls: readonly string[], isLearner: boolean, caller?: Caller): Promise<Result<AddedMember, RpcError>> {
    return this.#consensus.reconfiguration.add(peerUrls, isLearner, caller);
  }

  /** As in etcd, the removal is in the database when it is reported. */
  async removeMember(id: bigint, caller?: Caller): Promise<Result<readonly MemberRecord[], RpcError>> {
    const removed = await this.#consensus.reconfiguration.remove(id, caller);
    // The cluster has removed the member even if this one stops meanwhile.
    if (removed.ok) await this.#state.current.commit();
    return removed;
  }

  updateMember(
    id: bigint,
    peerUrls: readonly string[],
    caller?: Caller,
  ): Promise<Result<readonly MemberRecord[], RpcError>> {
    return this.#consensus.reconfiguration.update(id, peerUrls, caller);
  }

  promoteMember(
    id: bigint,
    caller?: Caller,
    token?: string | null,
  ): Promise<Result<readonly MemberRecord[], RpcError>> {
    return this.#consensus.promotions.promote(id, caller, token);
  }

  /**
   * Promotes a learner if this member leads. Otherwise the error is `notLeader`. `token` is that of another member's client, or empty.
   * `caller` is that member.
   */
  async promoteHere(id: bigint, token: string, caller: Caller): Promise<Result<readonly MemberRecord[], RpcError>> {
    const refusal = requireAdminWith(token, this.auth, this.tokens);
    return refusal === null ? this.#consensus.reconfiguration.promote(id, caller) : err(refusal);
  }

  moveLeader(to: bigint, caller?: Caller): Promise<Result<void, RpcError>> {
    return this.#consensus.transfers.moveLeader(to, caller);
  }

  /** Transfers leadership, if this member has it. Resolves after an election time-out at the latest. */
  transferLeadership(): Promise<void> {
    return this.#consensus.transfers.beforeStop();
  }

  clusterVersion(): string | null {
    return this.membership.version();
  }

  storageVersion(): string {
    return detectedVersion(this.#state.current);
  }

  notedStorageVersion(): string {
    return this.#state.current.storageVersion;
  }

  downgrade(): DowngradeInfo {
    return this.membership.downgrade();
  }

  validateDowngrade(version: string): Promise<Result<string, RpcError>> {
    return this.#upkeep.downgrades.validate(version);
  }

  enableDowngrade(version: string, caller?: Caller): Promise<Result<string, RpcError>> {
    return this.#upkeep.downgrades.enable(version, caller);
  }

  cancelDowngrade(caller?: Caller): Promise<Result<string, RpcError>> {
    return this.#upkeep.downgrades.cancel(caller);
  }

  alarms(): readonly AlarmEntry[] {
    return this.#state.current.alarms.list();
  }

  databaseSize(): DatabaseSize {
    const { backend } = this.#state.current;
    return { total: backend.size(), inUse: backend.inUse(), quota: this.#quotaBytes };
  }

  hash(done: (outcome: Result<BackendHash, RpcError>) => void): void {
    this.#state.hashes.ofDatabase(done);
  }

  hashKv(revision: number, done: (outcome: Result<KvHashReport, RpcError>) => void): void {
    this.#state.hashes.ofKeys(revision, done);
  }

  snapshot(): Promise<BackendSnapshot> {
    return this.#state.current.backend.snapshot();
  }

  defragment(): Promise<Result<void, RpcError>> {
    return this.#upkeep.defragment();
  }
}
