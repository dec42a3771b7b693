/**
 * The version that the cluster speaks, and its consequences (etcd server/etcdserver/version). The leader decides it (VersionMonitor), a
 * client may have it lowered (Downgrade), and the database's schema follows it (StorageVersion).
 */

import { invariant } from '../../../base/assert.ts';
import { err, ok } from '../../../base/result.ts';
import { isBefore } from '../../cluster/versions.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { Peers } from '../peers.ts';
import type { Environment } from '../ports.ts';
import type { StateApi } from '../state/api.ts';
import { Downgrade } from './downgrade.ts';
import { proposeClusterVersion } from './publisher.ts';
import { StorageVersion, tooNew } from './storage-version.ts';
import { VersionMonitor } from './version-monitor.ts';

/** The first version whose log may have entries that require a certain version. */
const testEntryVersion = '3.6.0';

export interface ClusterVersionPorts {
  readonly consensus: ConsensusApi;
  readonly state: StateApi;
  readonly peers: Pick<Peers, 'versions'>;
}

type VersionEnvironment = Pick<Environment, 'clock' | 'logger' | 'soon'>;

export class ClusterVersion {
  /** The downgrades that clients ask for. */
  readonly downgrades: Downgrade;
  readonly #environment: VersionEnvironment;
  readonly #ports: ClusterVersionPorts;
  readonly #monitor: VersionMonitor;
  readonly #schema: StorageVersion;
  #stopped = false;

  /** `downgradeCheckMs` is --downgrade-check-time; 0 means never. */
  constructor(environment: VersionEnvironment, downgradeCheckMs: number, ports: ClusterVersionPorts) {
    const { consensus, state } = ports;
    const { requests, membership, snapshots } = state;
    const member = { consensus, requests, membership };
    this.#environment = environment;
    this.#ports = ports;
    this.downgrades = new Downgrade(environment, member);
    this.#monitor = new VersionMonitor(environment, downgradeCheckMs, {
      consensus,
      membership,
      serverVersions: () => this.serverVersions(),
      propose: (version) => proposeClusterVersion(environment, member, version, state.current.release),
      endDowngrade: async () => {
        const error = await this.downgrades.end();
        return error === null ? ok(undefined) : err(error.message);
      },
    });
    this.#schema = new StorageVersion(environment, {
      states: state,
      logVersion: () => this.#logVersion(),
      awaitsSnapshot: () => snapshots.isForced(),
    });
  }

  start(): void {
    this.#monitor.start();
    this.#schema.start();
  }

  stop(): void {
    this.#stopped = true;
    this.#monitor.stop();
    this.#schema.stop();
  }

  /** Decides on the version now, if this member leads. Called when it has committed for the first time in its term. */
  decide(): void {
    this.#monitor.check();
  }

  /** Updates the schema. Called when the state was replaced or is complete again, never while an entry is being applied. */
  updateSchema(): void {
    this.#schema.update();
  }

  /** Called when an entry sets the cluster version, while it is being applied. */
  changed(version: string, previous: string | null): void {
    const { logger, soon } = this.#environment;
    const { consensus, state } = this.#ports;
    const { release } = state.current;
    invariant(!isBefore(release.version, version), tooNew(version, consensus.memberId, release));
    if (previous !== null && isBefore(version, previous)) {
      logger.info('Cluster version downgrade detected, forcing snapshot', {
        'prev-cluster-version': previous,
        'new-cluster-version': version,
      });
      // Members of the lower version read the cluster version from a snapshot.
      state.snapshots.force(() => this.#schema.update());
    }
    // The schema must not be updated now: the entry is only half applied.
    soon(() => {
      if (!this.#stopped) this.#schema.update();
    });
  }

  /** Returns the version of each member, this one first, or null for one that does not answer. */
  async serverVersions(): Promise<readonly (string | null)[]> {
    const { consensus, peers, state } = this.#ports;
    return [state.current.release.version, ...(await peers.versions(consensus.connections.others()))];
  }

  #logVersion(): string | null {
    const { testedVersion: tested, snapshots } = this.#ports.state;
    if (tested === null || tested.index <= snapshots.index) return null;
    // That kind of entry exists only since 3.6.
    return isBefore(tested.version, testEntryVersion) ? testEntryVersion : tested.version;
  }
}
