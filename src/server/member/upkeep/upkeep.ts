/**
 * What a member does by itself while it serves clients: it compacts, checks for corruption, agrees on versions with the other members and
 * publishes its name and URLs. Consensus and state wait for none of this, except compactions.
 */
import type { Result } from '../../../base/result.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import { alarmType } from '../../../etcd/proto/etcdserverpb-maintenance.ts';
import type { EtcdConfig } from '../../config/config.ts';
import { gateEnabled } from '../../config/feature-gates.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import { databasePath } from '../paths.ts';
import { at, type MemberPorts } from '../ports.ts';
import type { StateApi, StateListener } from '../state/api.ts';
import { compactTo, raiseAlarm } from '../state/own-requests.ts';
import { AutoCompaction } from './auto-compaction.ts';
import { ClusterVersion } from './cluster-version.ts';
import { CompactionRunner } from './compaction-runner.ts';
import { CorruptionMonitor } from './corruption-monitor.ts';
import { defragment } from './defragment.ts';
import type { Downgrade } from './downgrade.ts';
import { publish } from './publisher.ts';

export class Upkeep implements StateListener {
  readonly #config: EtcdConfig;
  readonly #ports: MemberPorts;
  readonly #consensus: ConsensusApi;
  readonly #state: StateApi;
  readonly #versions: ClusterVersion;
  readonly #compactions: CompactionRunner;
  readonly #autoCompaction: AutoCompaction;
  readonly #corruption: CorruptionMonitor;
  #stopped = false;

  constructor(config: EtcdConfig, ports: MemberPorts, consensus: ConsensusApi, state: StateApi) {
    const { peers } = ports;
    const from = (file: string): MemberPorts => at(ports, `member/upkeep/${file}`);
    this.#config = config;
    this.#ports = ports;
    this.#consensus = consensus;
    this.#state = state;
    this.#versions = new ClusterVersion(from('cluster-version.ts'), config.downgradeCheckTimeMs, {
      consensus,
      state,
      peers,
    });
    this.#compactions = new CompactionRunner(from('compaction-runner.ts'), config.compactionSleepIntervalMs, state);
    this.#autoCompaction = new AutoCompaction(from('auto-compaction.ts'), config.compaction, {
      isLeader: () => consensus.isLeader(),
      revision: () => state.current.store.revision,
      compact: (revision) => compactTo(state.requests, revision),
    });
    this.#corruption = this.#corruptionMonitor(from('corruption-monitor.ts'));
    state.listener = this;
  }

  #corruptionMonitor(ports: MemberPorts): CorruptionMonitor {
    const config = this.#config;
    const consensus = this.#consensus;
    const state = this.#state;
    const { memberId: localId, clusterId, connections } = consensus;
    const timeoutMs = consensus.timeouts.requestMs;
    const checksCompactions = gateEnabled(config.featureGates, 'CompactHashCheck');
    const settings = {
      periodMs: config.corruptCheckTimeMs,
      compactHashPeriodMs: checksCompactions ? config.compactHashCheckTimeMs : 0,
      timeoutMs,
    };
    return new CorruptionMonitor(ports, settings, {
      consensus,
      hashes: state.hashes,
      peerHashes: (revision) => ports.peers.hashes(connections.others(), { localId, clusterId, revision, timeoutMs }),
      compactionHashes: () => state.current.store.compactionHashes,
      // If this alarm is lost, the next check raises it again.
      raiseAlarm: (id) => raiseAlarm(state.requests, alarmType.corrupt, id, () => {}),
    });
  }

  /** The downgrades that clients ask for. */
  get downgrades(): Downgrade {
    return this.#versions.downgrades;
  }

  /** Compares the state on disk with that of the other members. Must be called before anything else. The error is etcd's text. */
  checkCorruption(): Promise<Result<void, string>> {
    return this.#corruption.checkInitially();
  }

  /** Called when the state includes everything that the log is known to have committed. */
  replayed(): void {
    this.#ports.logger.info('kvstore restored', { 'current-rev': this.#state.current.store.revision });
    this.#versions.updateSchema();
    this.#compactions.resume();
  }

  /** Called when the member takes part in its cluster. */
  start(): void {
    this.#versions.start();
    this.#corruption.start();
  }

  stop(): void {
    this.#stopped = true;
    this.#versions.stop();
    this.#corruption.stop();
    this.#autoCompaction.stop();
    this.#compactions.stop();
  }

  /** Publishes this member's name and client URLs to the cluster. Resolves when that is applied, or when the member stops. */
  publish(): Promise<void> {
    const config = this.#config;
    const ports = this.#ports;
    const consensus = this.#consensus;
    const state = this.#state;
    const { requests, membership } = state;
    return publish(
      at(ports, 'member/upkeep/publisher.ts'),
      config,
      { consensus, requests, membership },
      {
        serverVersions: () => this.#versions.serverVersions(),
        isStopped: () => this.#stopped,
      },
    );
  }

  defragment(): Promise<Result<void, RpcError>> {
    const ports = at(this.#ports, 'member/upkeep/defragment.ts');
    return defragment(ports, this.#state.current.backend, databasePath(this.#config));
  }

  committedInTerm(): void {
    this.#versions.decide();
  }

  clusterVersionChanged(version: string, previous: string | null): void {
    this.#versions.changed(version, previous);
  }

  scheduleCompaction(revision: number, isPhysical: boolean): Promise<void> {
    return this.#compactions.finish(revision, isPhysical);
  }

  replaced(): void {
    this.#compactions.replaced();
  }

  installed(): void {
    this.#versions.updateSchema();
  }
}
