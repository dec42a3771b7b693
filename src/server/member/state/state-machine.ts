/**
 * The state that the log leads to, and everything that depends on it: requests on their way into the log, committed entries, leases, and
 * the snapshots that save members from replaying the log.
 */

import { dirname } from 'node:path';
import { revisionHeader } from '../../../etcd/proto/etcdserverpb-kv.ts';
import { encodeHeaderField, encodeHeaderIds } from '../../../etcd/proto/etcdserverpb-kv-responses.ts';
import { type Entry, entryType, type HardState, type Message, type Snapshot } from '../../../etcd/proto/raftpb.ts';
import { SimpleTokens } from '../../auth/simple-tokens.ts';
import type { TokenProvider } from '../../auth/token-provider.ts';
import { memberJson } from '../../cluster/member.ts';
import type { Membership } from '../../cluster/membership.ts';
import type { EtcdConfig } from '../../config/config.ts';
import type { BackendFailure } from '../../storage/backend/backend.ts';
import { WatchableStore } from '../../watch/watchable-store.ts';
import type { ConsensusApi, ReplicatedState } from '../consensus/api.ts';
import type { OpenedLog } from '../consensus/opened-log.ts';
import { databasePath } from '../paths.ts';
import { at, type MemberPorts } from '../ports.ts';
import type { StateApi, StateListener } from './api.ts';
import { AppliedWait } from './applied-wait.ts';
import { ClientRequests } from './client-requests.ts';
import { ClusterChanges } from './cluster-changes.ts';
import { CommittedEntries } from './committed-entries.ts';
import { Hashes } from './hashes.ts';
import { Leases, leaseSettings } from './leases.ts';
import { logSynced } from './log-lines.ts';
import { LongReads } from './long-reads.ts';
import { Slices } from './slices.ts';
import { SnapshotExchange } from './snapshot-exchange.ts';
import { Snapshots } from './snapshots.ts';
import type { MemberState } from './state.ts';

export class StateMachine implements ReplicatedState, StateApi {
  readonly requests: ClientRequests;
  readonly leases: Leases;
  readonly hashes: Hashes;
  readonly snapshots: Snapshots;
  readonly reads: LongReads;
  readonly watchable: WatchableStore;
  readonly tokens: TokenProvider;
  /** For requests that depend on entries which this member has yet to apply. */
  readonly appliedWait: AppliedWait;
  listener: StateListener | null = null;
  #state: MemberState;
  readonly #ports: MemberPorts;
  readonly #consensus: ConsensusApi;
  readonly #committed: CommittedEntries;
  readonly #exchange: SnapshotExchange;
  readonly #runsDuringCommits: boolean;

  constructor(
    config: EtcdConfig,
    { wal, snapshot, state }: OpenedLog & { readonly state: MemberState },
    ports: MemberPorts,
    consensus: ConsensusApi,
  ) {
    const { membership, lessor } = state;
    const from = (file: string): MemberPorts => at(ports, `member/state/${file}`);
    this.#state = state;
    this.#ports = from('state-machine.ts');
    this.#consensus = consensus;
    this.#runsDuringCommits = config.shortcuts.runsDuringCommits;
    const requests = new ClientRequests(from('client-requests.ts'), config, { consensus, states: this });
    const times = leaseSettings(config, consensus.timeouts.requestMs, this.#ports.intervals);
    const slices = new Slices(ports);
    const leases = new Leases(from('leases.ts'), times, lessor, {
      consensus,
      requests,
      membership,
      state: this,
      atLeader: ports.peers.leases,
      slices,
    });
    const changes = new ClusterChanges(from('cluster-changes.ts'), consensus);
    const directory = dirname(databasePath(config));
    const lastIndex = snapshot?.metadata.index ?? 0;
    const snapshots = new Snapshots(from('snapshots.ts'), config, lastIndex, {
      wal,
      directory,
      consensus,
      states: this,
    });
    this.tokens = ports.signedTokens ?? new SimpleTokens(ports, config.authTokenTtlS);
    this.appliedWait = new AppliedWait(ports, { consensus, state: this });
    this.requests = requests;
    this.leases = leases;
    this.snapshots = snapshots;
    this.#exchange = new SnapshotExchange(from('snapshot-exchange.ts'), config, { consensus, snapshots, states: this });
    this.reads = new LongReads(slices, this);
    const ids = encodeHeaderIds(membership.clusterId, membership.localId);
    this.watchable = new WatchableStore(state.store, {
      clock: ports.clock,
      run: (work, done) => slices.run(work, done),
      // Answers are written until the current code returns, and sent before whatever is scheduled then.
      schedule: (callback) => ports.soon(() => ports.schedule(callback)),
      limits: ports.slicing?.watchBatches,
      header: (revision) => encodeHeaderField(revisionHeader(revision), { ids, raftTerm: consensus.raftTerm() }),
    });
    this.#committed = new CommittedEntries(from('committed-entries.ts'), state, {
      slices,
      slowApplyMs: config.warningApplyDurationMs,
      resume: () => consensus.driver.resumeApplying(),
      consensus,
      requests,
      leases,
      changes,
      tokens: this.tokens,
      upkeep: this,
    });
    this.hashes = new Hashes(ports, this);
    this.#listen();
  }

  /** Listens to the current state, which is another object after a snapshot. */
  #listen(): void {
    const { logger } = this.#ports;
    for (const member of this.#state.forgotten)
      logger.warn('Removing zombie member from v3store', { member: memberJson(member) });
    // The next snapshot for a follower must have the corrected members too.
    if (this.#state.forgotten.length > 0 || this.#state.repaired.length > 0) this.#state.markAgain();
    const { slicing } = this.#ports;
    if (slicing !== undefined) this.#state.store.keysAtOnce = slicing.keysAtOnce;
    this.#state.onCommitted = this.#resumeApplying.bind(this);
    this.#state.auth.watcher = {
      switched: () => this.tokens.forgetAll(),
      passwordChanged: (username) => this.tokens.forgetUser(username),
      note: (message, fields) => logger.info(message, fields),
    };
    this.#state.backend.onFailed = this.#databaseFailed.bind(this);
  }

  #resumeApplying(): void {
    this.#consensus.driver.resumeApplying();
  }

  #databaseFailed({ message, cause }: BackendFailure): void {
    this.#ports.failed(new Error(message, { cause }));
  }

  get current(): MemberState {
    return this.#state;
  }

  get membership(): Membership {
    return this.#state.membership;
  }

  get testedVersion(): StateApi['testedVersion'] {
    return this.#committed.applier.testedVersion;
  }

  appliedIndex(): number {
    return this.#committed.applier.appliedIndex;
  }

  mayApply(): boolean {
    const { long, pace } = this.#committed;
    // A finished entry must still be marked. Otherwise the database never catches up with what the entry wrote.
    if (long.isPending) return !long.isRunning;
    if (pace.isResting) return false;
    if (this.blockingCommit() !== null) return false;
    return !this.#state.backend.isFull;
  }

  /** See MemberApi. */
  blockingCommit(): Promise<void> | null {
    return this.#runsDuringCommits ? null : this.#state.backend.pendingCommit;
  }

  apply(entries: readonly Entry[]): number {
    const count = this.#committed.apply(entries);
    if (count > 0) {
      this.snapshots.applied();
      this.leases.applied(this.#state.applied.index);
      this.appliedWait.applied(this.#state.applied.index);
    }
    return count;
  }

  whenCaughtUp(timeoutMs: number, done: (isCaughtUp: boolean) => void): void {
    this.appliedWait.wait(timeoutMs, done);
  }

  async persist(): Promise<void> {
    await this.#committed.long.settled();
    return this.#state.backend.commit();
  }

  /** Called when everything that the log held at the start is applied, before the member serves anybody. */
  replayed(): void {
    this.#committed.pace.isServing = true;
  }

  asArrived(message: Message): Message {
    return this.snapshots.asArrived(message);
  }

  install(snapshot: Snapshot, hardState: HardState | null): Promise<void> {
    this.#committed.abandon();
    return this.#exchange.install(snapshot, hardState);
  }

  /** See SnapshotExchange. */
  replace(state: MemberState): void {
    Object.assign(state.store.totals, this.#state.store.totals); // counters since the start go on
    this.#state = state;
    this.#committed.replace(state);
    this.leases.replace(state.lessor);
    this.watchable.replace(state.store);
    // The entries that the snapshot stands for may have made tokens invalid.
    this.tokens.forgetAll();
    for (const member of state.repaired) logSynced(this.#ports.logger, member);
    this.#listen();
    this.listener?.replaced();
  }

  /** See SnapshotExchange. */
  installed(index: number): void {
    this.listener?.installed();
    this.leases.applied(index);
    this.appliedWait.applied(index);
  }

  sendDatabase(message: Message): void {
    void this.#exchange.sendDatabase(message);
  }

  /** Called when the transport reports the outcome of a database that it was given for a follower. */
  reportSnapshot(id: bigint, success: boolean): void {
    this.#exchange.reported(id, success);
  }

  committedInTerm(): void {
    this.listener?.committedInTerm();
  }

  leaderChanged(): void {
    this.leases.leaderChanged();
  }

  ticked(): void {
    this.leases.ticked();
  }

  /** Returns whether a client still waits for an entry that this member is proposing to its leader. */
  isAwaited({ type, data }: Entry): boolean {
    if (data === null) return false;
    return type === entryType.normal ? this.requests.isAwaited(data) : this.#consensus.reconfiguration.isAwaited(data);
  }

  /** Answers every waiting client. */
  stop(): void {
    this.#committed.abandon();
    this.reads.stop();
    this.watchable.stop();
    this.leases.stop();
    this.appliedWait.stop();
    this.requests.stop();
    this.hashes.stop();
    this.#exchange.stop();
  }

  /** Closes the database. Must be called after everything else has stopped. */
  async close(): Promise<void> {
    await this.#exchange.settled();
    await this.snapshots.stop();
    await this.#state.backend.close();
  }
}
