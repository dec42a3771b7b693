/**
 * Moves databases between members. The leader sends its database to a follower that its log no longer reaches, and the follower replaces
 * its own by it (etcd server/etcdserver/server.go, applySnapshot).
 *
 * On the leader, Raft asks for that with a MsgSnap:
 *   Consensus → sendDatabase → Snapshots.outgoing → PeerTransport
 * On the follower, the database is stored first. Only then Raft gets the message, and asks for the snapshot to be installed:
 *   peer port → Snapshots.receive → Consensus.step → RaftDriver → install → Snapshots.store → replace
 */
import { dirname } from 'node:path';
import type { HardState, Message, Snapshot } from '../../../etcd/proto/raftpb.ts';
import { formatId } from '../../cluster/ids.ts';
import { loggedMembers } from '../../cluster/logged-members.ts';
import type { EtcdConfig } from '../../config/config.ts';
import { adoptSnapshotDatabase } from '../../storage/snapshot/snapshot-databases.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import { databasePath } from '../paths.ts';
import type { MemberPorts } from '../ports.ts';
import type { Snapshots } from './snapshots.ts';
import { type CurrentState, MemberState } from './state.ts';

type ExchangeEnvironment = Pick<MemberPorts, 'disk' | 'logger' | 'metrics' | 'schedule' | 'openDatabase'>;

export interface SnapshotExchangePorts {
  readonly consensus: Pick<ConsensusApi, 'connections' | 'reportSnapshot'>;
  readonly snapshots: Snapshots;
  readonly states: CurrentState & {
    /** Switches to a new state. All later reads and writes use it. */
    replace(state: MemberState): void;
    /** Called when the new state is in place, and with it everything through that index. */
    installed(index: number): void;
  };
}

export class SnapshotExchange {
  readonly #environment: ExchangeEnvironment;
  readonly #config: EtcdConfig;
  readonly #ports: SnapshotExchangePorts;
  #installing: Promise<void> = Promise.resolve();
  /** The members that have received the last database that was sent to them. */
  readonly #arrived = new Set<bigint>();
  #stopped = false;

  constructor(environment: ExchangeEnvironment, config: EtcdConfig, ports: SnapshotExchangePorts) {
    this.#environment = environment;
    this.#config = config;
    this.#ports = ports;
  }

  /** Sends the database as it is at that moment, with a message that describes it. */
  async sendDatabase(message: Message): Promise<void> {
    const { logger, metrics } = this.#environment;
    const { consensus, snapshots } = this.#ports;
    const ended = metrics.maintenance.sendingSnapshot(formatId(message.to));
    this.#arrived.delete(message.to);
    try {
      const outgoing = await snapshots.outgoing(message);
      const hasArrived = () => this.#arrived.has(message.to);
      await consensus.connections.transport?.sendSnapshot(outgoing).finally(() => outgoing.sent(hasArrived()));
      ended(hasArrived());
    } catch (error) {
      const to = formatId(message.to);
      ended(false);
      logger.warn('failed to make a snapshot for a follower', { 'remote-peer-id': to, error: String(error) });
      consensus.reportSnapshot(message.to, false);
    }
  }

  /** Called when the transport reports the outcome of a snapshot that it was given. */
  reported(id: bigint, success: boolean): void {
    if (success) this.#arrived.add(id);
    this.#ports.consensus.reportSnapshot(id, success);
  }

  /** Installs a snapshot from the leader. Rejects if the disk fails. */
  install(snapshot: Snapshot, hardState: HardState | null): Promise<void> {
    this.#installing = this.#putInPlace(snapshot, hardState);
    return this.#installing;
  }

  /** Replaces the state. Reads are answered from the old one until the new one is complete. */
  async #putInPlace(snapshot: Snapshot, hardState: HardState | null): Promise<void> {
    const { disk, logger, metrics } = this.#environment;
    const { consensus, snapshots, states } = this.#ports;
    const { index, term } = snapshot.metadata;
    const old = states.current;
    const fields = (state: MemberState) => ({
      'current-snapshot-index': snapshots.index,
      'current-applied-index': state.applied.index,
      'incoming-leader-snapshot-index': index,
      'incoming-leader-snapshot-term': term,
    });
    metrics.maintenance.applyingSnapshot.set(1);
    logger.info('applying snapshot', fields(old));
    await snapshots.store(snapshot, hardState);
    logger.info('applied incoming Raft snapshot', { 'snapshot-index': index });
    const path = databasePath(this.#config);
    await old.backend.leaveFile();
    await adoptSnapshotDatabase(disk, dirname(path), index, path);
    const backend = await this.#environment.openDatabase(path);
    if (!backend.ok) throw new Error(`cannot open the database of the snapshot at index ${index}: ${backend.error}`);
    const { clusterId, localId } = old.membership;
    const state = new MemberState(backend.value, clusterId, localId, this.#config, old.membership);
    logger.info('applySnapshot: opened snapshot backend');
    const turn = () => new Promise<void>((done) => this.#environment.schedule(done));
    await state.restore(backend.value, turn, loggedMembers(snapshot.metadata.confState, []));
    logger.info('kvstore restored', { 'current-rev': state.store.revision });
    logger.info('restored mvcc store', { 'consistent-index': state.applied.index });
    // Nobody may read the old database while it is being closed.
    old.onCommitted = () => {};
    states.replace(state);
    await old.backend.close();
    if (this.#stopped) return;
    consensus.connections.follow();
    await snapshots.installed();
    states.installed(index);
    logger.info('applied snapshot', fields(state));
    metrics.maintenance.applyingSnapshot.set(0);
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Resolves when no snapshot is being installed. */
  settled(): Promise<void> {
    return this.#installing.catch(() => undefined);
  }
}
