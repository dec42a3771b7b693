/**
 * Agrees with the other members on one log: who leads, who belongs to the cluster, what is committed and what is current. What the entries
 * mean is up to the state, which applies them.
 */
import type { Timer } from '../../../base/ports.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import { type ConfChange, type ConfState, type Entry, type Message, messageType } from '../../../etcd/proto/raftpb.ts';
import { formatId } from '../../cluster/ids.ts';
import type { Membership } from '../../cluster/membership.ts';
import { shortVersion } from '../../cluster/versions.ts';
import type { EtcdConfig } from '../../config/config.ts';
import type { LogView } from '../../raft/raft.ts';
import type { PeerLinks } from '../peers.ts';
import { at, type MemberPorts } from '../ports.ts';
import type { ConsensusApi, ReplicatedState } from './api.ts';
import { Connections } from './connections.ts';
import { type DriverPorts, type LeaderChange, RaftDriver } from './driver.ts';
import { Elections } from './elections.ts';
import { LateHeartbeats } from './late-heartbeats.ts';
import { LeadershipTransfer } from './leadership-transfer.ts';
import type { OpenedLog } from './opened-log.ts';
import { Promotions } from './promotions.ts';
import { type AppliedBefore, defaultLimits, electionTicks, storedState } from './raft-config.ts';
import { logLeaderChange, raftLogger } from './raft-logger.ts';
import { type ElectionTimer, type RaftView, raftView } from './raft-view.ts';
import { ReadBarrier } from './read-barrier.ts';
import { Reconfiguration } from './reconfiguration.ts';
import { RequestIds } from './request-id.ts';
import { RequestTimeouts } from './request-timeouts.ts';

/** The contents of the database at the start. */
export interface Restored extends AppliedBefore {
  readonly membership: Membership;
}

export class Consensus<State extends ReplicatedState> implements ConsensusApi {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly state: State;
  readonly log: LogView;
  readonly driver: RaftDriver;
  readonly requestIds: RequestIds;
  readonly connections: Connections;
  readonly timeouts: RequestTimeouts;
  readonly elections: Elections;
  readonly transfers: LeadershipTransfer;
  readonly reconfiguration: Reconfiguration;
  readonly promotions: Promotions;
  readonly #opened: OpenedLog;
  readonly #membership: Membership;
  readonly #ports: MemberPorts;
  readonly #heartbeatIntervalMs: number;
  /** How much sooner than etcd this member may forget a leader. */
  readonly #leaderGraceMs: number;
  readonly #barrier: ReadBarrier;
  readonly #lateHeartbeats: LateHeartbeats;
  #firstCommitTerm = 0;
  readonly #serverVersion: string;
  /** The term of the last applied entry. */
  #appliedTerm: number;
  /** When this member last noticed that its leader was gone. */
  #leaderLostMs = Number.NEGATIVE_INFINITY;
  #ticker: Timer | null = null;
  #stopped = false;

  /** `stateOf` creates the state that the log leads to. It may keep the consensus object that it receives, but must not call it yet. */
  constructor(
    config: EtcdConfig,
    log: OpenedLog,
    restored: Restored,
    ports: MemberPorts,
    stateOf: (consensus: ConsensusApi) => State,
  ) {
    const localId = log.memberId;
    const { membership, applied } = restored;
    const { electionTimeoutMs } = config;
    const { logger, random, raftLimits = defaultLimits } = ports;
    const settings = {
      ...raftLimits,
      id: localId,
      electionTicks: electionTicks(config),
      preVote: config.preVote,
      shortcuts: config.shortcuts,
      random,
      report: raftLogger(logger, localId),
    };
    const driver = new RaftDriver(settings, storedState(log, restored), this.#driverPorts(log, ports));
    const requestIds = new RequestIds(localId, random);
    const connections = new Connections(localId, membership, log.joining);
    const timeouts = new RequestTimeouts(ports, electionTimeoutMs, { localId, connections, driver });
    const parts = { localId, membership, driver, requestIds, connections, timeouts };
    const elections = new Elections(at(ports, 'member/consensus/elections.ts'), config, parts);
    const transferring = at(ports, 'member/consensus/leadership-transfer.ts');
    const reconfiguring = at(ports, 'member/consensus/reconfiguration.ts');
    this.#serverVersion = config.release.version;
    this.memberId = localId;
    this.clusterId = log.clusterId;
    this.log = driver.raft.log;
    this.driver = driver;
    this.requestIds = requestIds;
    this.connections = connections;
    this.timeouts = timeouts;
    this.elections = elections;
    this.transfers = new LeadershipTransfer(transferring, electionTimeoutMs, { ...parts, elections });
    this.reconfiguration = new Reconfiguration(reconfiguring, config, {
      ...parts,
      hasAppliedInTerm: () => this.#appliedTerm === this.raftTerm(),
      whenCaughtUp: (timeoutMs, done) => this.state.whenCaughtUp(timeoutMs, done),
    });
    const { reconfiguration } = this;
    this.promotions = new Promotions(ports, { ...parts, reconfiguration, peers: ports.peers });
    this.#barrier = new ReadBarrier(ports, timeouts.requestMs, {
      requestIds,
      requestReadIndex: (context) => driver.update((raft) => raft.readIndex(context)),
      appliedIndex: () => this.state.appliedIndex(),
    });
    const beating = at(ports, 'member/consensus/late-heartbeats.ts');
    this.#lateHeartbeats = new LateHeartbeats(beating, config.heartbeatIntervalMs);
    this.#appliedTerm = this.log.termAt(applied.index) ?? 0;
    this.#opened = log;
    this.#membership = membership;
    this.#ports = ports;
    this.#heartbeatIntervalMs = config.heartbeatIntervalMs;
    this.#leaderGraceMs = config.shortcuts.campaignsEarly ? electionTimeoutMs : 0;
    this.state = stateOf(this);
  }

  /** Returns the driver's ports. Each call covers everything that happened in a turn, never a single request. */
  #driverPorts({ wal }: OpenedLog, ports: MemberPorts): DriverPorts {
    return {
      wal,
      schedule: ports.schedule,
      soon: ports.soon,
      send: (messages) => this.#send(messages),
      reaches: (id) => this.connections.reaches(id),
      mayApply: () => this.state.mayApply(),
      apply: (entries) => this.#apply(entries),
      install: async (snapshot, hardState) => {
        await this.state.install(snapshot, hardState);
        this.#barrier.applied(snapshot.metadata.index);
        this.#appliedIn(snapshot.metadata.term);
      },
      readConfirmed: ({ context, index }) => this.#barrier.confirmed(context, index),
      leaderChanged: (change) => this.#leaderChanged(change),
      raftChanged: () => ports.raftChanged?.(),
      diskFailed: (error) => ports.failed(error),
    };
  }

  /** Passes messages to the transport. A message with a snapshot is sent with the database as it is at that moment. */
  #send(messages: readonly Message[]): void {
    const { transport } = this.connections;
    if (transport === null) return;
    this.#lateHeartbeats.sending(messages);
    if (!messages.some(isSnapshot)) {
      transport.send(messages);
      return;
    }
    transport.send(messages.filter((message) => !isSnapshot(message)));
    for (const message of messages) if (isSnapshot(message)) this.state.sendDatabase(message);
  }

  #apply(entries: readonly Entry[]): number {
    const count = this.state.apply(entries);
    const last = entries[count - 1];
    if (last === undefined) return count;
    this.#barrier.applied(last.index);
    this.#appliedIn(last.term);
    const term = this.raftTerm();
    if (this.#firstCommitTerm < term && last.term === term && this.isLeader()) {
      this.#firstCommitTerm = term;
      this.state.committedInTerm();
    }
    return count;
  }

  #appliedIn(term: number): void {
    if (term === this.#appliedTerm) return;
    this.#appliedTerm = term;
    // Raft hears that the entry is applied when this turn of the driver is over.
    this.#ports.soon(() => this.reconfiguration.retry());
  }

  #leaderChanged(change: LeaderChange): void {
    const { leader } = change;
    logLeaderChange(this.#ports.logger, this.memberId, change);
    if (leader === 0n) this.#leaderLostMs = this.#ports.clock.monotonicMs();
    if (leader !== 0n) {
      if (this.isLeader()) this.timeouts.elected();
      this.#ports.metrics.leaderChanges.inc();
      this.#barrier.leaderChanged();
      this.reconfiguration.retry();
    }
    this.#lateHeartbeats.leaderChanged();
    this.elections.leaderChanged(leader);
    this.state.leaderChanged();
  }

  /** Applies all entries that the log is known to have committed. */
  async replay(): Promise<void> {
    this.driver.runNow();
    while (!this.#stopped && this.state.appliedIndex() < this.#opened.hardState.commit) {
      await this.state.persist();
      this.driver.runNow();
    }
  }

  /** Connects to the other members and starts Raft's clock. */
  start(transport: PeerLinks): void {
    const { clock, logger } = this.#ports;
    this.connections.open(transport);
    const version = this.#membership.version();
    logger.info('starting etcd server', {
      'local-member-id': formatId(this.memberId),
      'local-server-version': this.#serverVersion,
      'cluster-id': formatId(this.clusterId),
      'cluster-version': version === null ? 'to_be_decided' : shortVersion(version),
    });
    this.#ticker = clock.every(this.#heartbeatIntervalMs, () => {
      const wasStalled = this.isLogStalled();
      this.driver.tick();
      if (!wasStalled && this.isLogStalled()) this.#logStalled();
      this.reconfiguration.retry();
      this.state.ticked();
    });
    this.elections.start(this.#opened.restarted);
  }

  #logStalled(): void {
    this.#ports.logger.warn('WAL write is stalled; suspending heartbeats until it completes', {
      'local-member-id': formatId(this.memberId),
      'last-index': this.log.lastIndex,
      'saved-index': this.log.durable,
    });
    this.driver.update((raft) => raft.releaseFollowers());
  }

  /** Stops Raft and answers every waiting client. The owners of the transport and of the WAL close those. */
  stop(): void {
    this.#stopped = true;
    this.#ticker?.cancel();
    this.elections.stop();
    this.driver.stop();
    this.reconfiguration.stop();
    this.promotions.stop();
    this.transfers.stop();
    this.#barrier.stop();
  }

  /** Handles a message from a peer. */
  step(message: Message): void {
    this.driver.step(isSnapshot(message) ? this.state.asArrived(message) : message);
    this.elections.received(message);
  }

  isLeader(): boolean {
    return this.driver.leaderId === this.memberId;
  }

  leaderId(): bigint {
    return this.driver.leaderId;
  }

  /** See MemberApi. */
  hadLeader(): boolean {
    const { clock } = this.#ports;
    return this.leaderId() !== 0n || clock.monotonicMs() - this.#leaderLostMs < this.#leaderGraceMs;
  }

  /** See MemberApi. */
  isLogStalled(forMs = 0): boolean {
    const { isStalled, savingTicks } = this.driver.raft;
    return isStalled && savingTicks * this.#heartbeatIntervalMs >= forMs;
  }

  raftTerm(): number {
    return this.driver.raftTerm;
  }

  committedIndex(): number {
    return this.log.committed;
  }

  entriesFrom(index: number): readonly Entry[] {
    return this.log.slice(Math.max(index, this.log.start.index + 1));
  }

  /** Returns the voters as Raft counts them. */
  voters(): readonly bigint[] {
    return this.driver.raft.configuration.voters;
  }

  view(): RaftView {
    return raftView(this.driver.raft);
  }

  /** Returns how long ago a leader was heard of, and how soon this member campaigns. Null if it will not. */
  electionTimer(): ElectionTimer | null {
    const ticks = this.driver.raft.electionTimer;
    const tickMs = this.#heartbeatIntervalMs;
    return ticks === null ? null : { heardMs: ticks.elapsed * tickMs, campaignInMs: ticks.left * tickMs };
  }

  linearizableRead(done: (error: RpcError | null) => void): void {
    this.#barrier.wait(done);
  }

  confirmLeader(done: (error: RpcError | null) => void): void {
    this.#barrier.waitForQuorum(done);
  }

  probeQuorum(confirmed: () => void): void {
    this.#barrier.probe(confirmed);
  }

  missedTicks(): number {
    return this.driver.missedTicks;
  }

  isDeposed(): boolean {
    return this.driver.raft.role !== 'leader';
  }

  applyConfChange(change: ConfChange): ConfState {
    const { raft } = this.driver;
    raft.applyConfChange(change);
    this.driver.wake();
    return raft.configuration.confState;
  }

  reportUnreachable(id: bigint): void {
    this.driver.update((raft) => raft.reportUnreachable(id));
  }

  reportSnapshot(id: bigint, success: boolean): void {
    this.driver.update((raft) => raft.reportSnapshot(id, success));
  }
}

function isSnapshot(message: Message): boolean {
  return message.type === messageType.snap;
}
