/**
 * Decides the cluster version. It is the lowest version among the members' servers, or one
 * minor version lower during a downgrade. Only the leader acts: when it first commits in its term, and then periodically. It also ends a
 * downgrade once all members have completed it.
 */

import { unreachable } from '../../../base/assert.ts';
import type { Timer } from '../../../base/ports.ts';
import type { Result } from '../../../base/result.ts';
import type { DowngradeInfo, Membership } from '../../cluster/membership.ts';
import { downgradeTarget, isBefore, minorVersion } from '../../cluster/versions.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { Environment } from '../ports.ts';

/** The lowest version that a cluster may have. It is used if a member does not answer at the first decision. */
export const minClusterVersion = '3.0.0';

/** The interval between two decisions. It is etcd's: its write time-out less one second. */
const monitorIntervalMs = 4_000;

export interface VersionMonitorPorts {
  readonly consensus: Pick<ConsensusApi, 'isLeader'>;
  readonly membership: Pick<Membership, 'version' | 'downgrade'>;
  /** Returns the `etcdserver` version of each member, including this one, or null for a member that does not answer. */
  serverVersions(): Promise<readonly (string | null)[]>;
  /** Proposes the cluster version through Raft. */
  propose(version: string): void;
  /** Proposes that the downgrade is over. The error is the text of etcd's API. */
  endDowngrade(): Promise<Result<void, string>>;
}

export class VersionMonitor {
  readonly #environment: Pick<Environment, 'clock' | 'logger'>;
  readonly #ports: VersionMonitorPorts;
  readonly #downgradeCheckMs: number;
  #timers: readonly Timer[] = [];
  #deciding = false;
  #ending = false;
  #stopped = false;

  /** `downgradeCheckMs` is --downgrade-check-time; 0 means never. */
  constructor(
    environment: Pick<Environment, 'clock' | 'logger'>,
    downgradeCheckMs: number,
    ports: VersionMonitorPorts,
  ) {
    this.#environment = environment;
    this.#downgradeCheckMs = downgradeCheckMs;
    this.#ports = ports;
  }

  start(): void {
    const { clock } = this.#environment;
    this.#timers = [clock.every(monitorIntervalMs, () => this.check())];
    if (this.#downgradeCheckMs > 0)
      this.#timers = [...this.#timers, clock.every(this.#downgradeCheckMs, () => void this.#checkDowngrade())];
  }

  /**
   * Decides on the version now. Also called when this leader commits for the first time in its term. After a failure, the next check tries
   * again.
   */
  check(): void {
    if (this.#deciding || this.#stopped || !this.#ports.consensus.isLeader()) return;
    this.#deciding = true;
    this.#ports.serverVersions().then(
      (versions) => {
        this.#deciding = false;
        if (!this.#stopped && this.#ports.consensus.isLeader()) this.#decide(versions);
      },
      () => {
        this.#deciding = false;
      },
    );
  }

  #decide(versions: readonly (string | null)[]): void {
    const { logger } = this.#environment;
    const { membership, propose } = this.#ports;
    const decision = nextClusterVersion(membership.version(), versions, membership.downgrade());
    switch (decision.type) {
      case 'keep':
        return;
      case 'set':
        propose(decision.version);
        return;
      case 'invalidDowngrade':
        logger.error(`Cannot downgrade from ${decision.of} to downgrade-target`, {
          'downgrade-target': membership.downgrade().targetVersion,
          [decision.of]: decision.version,
        });
        logger.error('Failed to monitor cluster version', { error: 'invalid downgrade target' });
        return;
      default:
        unreachable(decision);
    }
  }

  async #checkDowngrade(): Promise<void> {
    const { logger } = this.#environment;
    const { consensus, membership, serverVersions, endDowngrade } = this.#ports;
    const { enabled, targetVersion } = membership.downgrade();
    if (!enabled || this.#ending || !consensus.isLeader()) return;
    this.#ending = true;
    try {
      const running = runningVersions(await serverVersions());
      const isComplete = running.length === 1 && running[0] === targetVersion;
      if (!isComplete || this.#stopped || !consensus.isLeader()) return;
      logger.info('the cluster has been downgraded', { 'cluster-version': targetVersion });
      const ended = await endDowngrade();
      if (!ended.ok) logger.warn('failed to cancel downgrade', { error: ended.error });
    } catch {
      // A member that does not answer now is asked again later.
    } finally {
      this.#ending = false;
    }
  }

  stop(): void {
    this.#stopped = true;
    for (const timer of this.#timers) timer.cancel();
  }
}

export type VersionDecision =
  | { readonly type: 'keep' }
  | { readonly type: 'set'; readonly version: string }
  /** The downgrade in progress would skip a minor version, counted from this version. */
  | {
      readonly type: 'invalidDowngrade';
      readonly of: 'cluster-version' | 'minimal-server-version';
      readonly version: string;
    };

/**
 * Decides the next cluster version. It follows the oldest server upwards, and only a downgrade lowers it. While the version of a server is
 * unknown, a cluster keeps the version that it has, or begins with the lowest.
 */
export function nextClusterVersion(
  current: string | null,
  serverVersions: readonly (string | null)[],
  downgrade: DowngradeInfo,
): VersionDecision {
  const [oldest] = runningVersions(serverVersions);
  const isDowngrade = downgrade.enabled && current !== null && oldest !== undefined;
  const highest = ascending([current ?? minClusterVersion, oldest ?? minClusterVersion]).at(-1) ?? minClusterVersion;
  const wanted = isDowngrade ? downgrade.targetVersion : highest;
  if (wanted === current) return { type: 'keep' };
  // A downgrade is one step down, both for the cluster and for its oldest server.
  const origins = isDowngrade
    ? ([
        { of: 'cluster-version', version: current },
        { of: 'minimal-server-version', version: oldest },
      ] as const)
    : [];
  const obstacle = origins.find(({ version }) => downgradeTarget(version) !== wanted);
  return obstacle === undefined ? { type: 'set', version: wanted } : { type: 'invalidDowngrade', ...obstacle };
}

/** Returns the different minor versions that the servers run, the oldest first. Returns none if any is unknown. */
function runningVersions(serverVersions: readonly (string | null)[]): string[] {
  const known = serverVersions.flatMap((version) => minorVersion(version ?? '') ?? []);
  return known.length === serverVersions.length ? ascending(known) : [];
}

function ascending(versions: readonly string[]): string[] {
  return [...new Set(versions)].sort((a, b) => (isBefore(a, b) ? -1 : 1));
}
