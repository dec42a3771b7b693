/**
 * Keeps the version of the database's schema in line with the cluster version (etcd server/storage/schema). 3.6 records the version in the
 * database, and removes it when the cluster is downgraded, so that members of 3.5 can open the database.
 */

import type { Timer } from '../../../base/ports.ts';
import { parseRelease, type Release } from '../../../etcd/releases.ts';
import { formatId } from '../../cluster/ids.ts';
import { isBefore, shortVersion } from '../../cluster/versions.ts';
import type { Environment } from '../ports.ts';
import type { CurrentState, MemberState } from '../state/state.ts';
import { minClusterVersion } from './version-monitor.ts';

/** The same interval as for decisions on the cluster version. */
const intervalMs = 4_000;

/** The first version that is recorded in the database. */
const firstNoted = '3.6.0';
/** The version of a database that records none. */
const unnoted = '3.5.0';

export interface StorageVersionPorts {
  readonly states: CurrentState;
  /** The newest version that an entry in the log after the last snapshot on disk requires, or null if all entries suit any version. */
  logVersion(): string | null;
  /** Whether a snapshot that members of a lower version need is not on disk yet. */
  awaitsSnapshot(): boolean;
}

export class StorageVersion {
  readonly #environment: Pick<Environment, 'clock' | 'logger'>;
  readonly #ports: StorageVersionPorts;
  #timer: Timer | null = null;
  #lastProblem: string | null = null;
  #isLowering = false;

  constructor(environment: Pick<Environment, 'clock' | 'logger'>, ports: StorageVersionPorts) {
    this.#environment = environment;
    this.#ports = ports;
  }

  start(): void {
    this.#timer = this.#environment.clock.every(intervalMs, () => this.update());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Updates the schema if it has to change. Must be called between entries, never while one is being applied. */
  update(): void {
    if (this.#isLowering) return;
    const state = this.#ports.states.current;
    const target = state.membership.version();
    const current = detectedVersion(state);
    if (target === null || target === minClusterVersion || current === '' || target === current) {
      this.#lastProblem = null;
      return;
    }
    const problem = this.#problem(current, target);
    if (problem !== null) {
      this.#report(target, current, problem);
      return;
    }
    const isLower = isBefore(target, current);
    if (isLower && (this.#ports.awaitsSnapshot() || state.isChanging)) return;
    this.#lastProblem = null;
    this.#announce(target, current);
    if (isLower) {
      void this.#lower(state, target);
      return;
    }
    state.setStorageVersion(target);
    state.markAgain();
    this.#logUpdate(state, target);
  }

  /** Operators replace the member as soon as they see the lower version or the lines in the log, so both wait for the commit. */
  async #lower(state: MemberState, target: string): Promise<void> {
    this.#isLowering = true;
    const isCommitted = await state.lowerStorageVersion(isBefore(target, firstNoted) ? '' : target);
    this.#isLowering = false;
    if (isCommitted && state === this.#ports.states.current) this.#logUpdate(state, target);
  }

  #logUpdate(state: MemberState, target: string): void {
    const { logger } = this.#environment;
    logger.info('updated storage version', { 'new-storage-version': target });
    const { enabled, targetVersion } = state.membership.downgrade();
    if (enabled)
      logger.info('The server is ready to downgrade', {
        'target-version': targetVersion,
        'server-version': state.release.version,
      });
  }

  #announce(target: string, current: string): void {
    this.#environment.logger.info('cluster version differs from storage version.', {
      'cluster-version': target,
      'storage-version': current,
    });
  }

  /** Returns why the schema cannot be changed, in etcd's words, or null. Nothing is known about schemas before 3.5. */
  #problem(current: string, target: string): string | null {
    if (isBefore(target, unnoted)) return `cannot create migration plan: version "${unnoted}" is not supported`;
    const needed = this.#ports.logVersion();
    if (!isBefore(target, current) || needed === null || !isBefore(target, needed)) return null;
    return `cannot downgrade storage, WAL contains newer entries, as the target version (${target}) is lower than the version (${needed}) detected from WAL logs`;
  }

  /** Logs a problem once. etcd repeats it every few seconds, but a cluster may stay in this state for years. */
  #report(target: string, current: string, problem: string): void {
    if (problem === this.#lastProblem) return;
    this.#lastProblem = problem;
    this.#announce(target, current);
    this.#environment.logger.error('failed to update storage version', { 'cluster-version': target, error: problem });
  }
}

/** Returns the schema version of the state's database. It is empty before the first entry is applied. */
export function detectedVersion(state: Pick<MemberState, 'storageVersion' | 'applied'>): string {
  if (state.storageVersion !== '') return state.storageVersion;
  return state.applied.term === 0 ? '' : unnoted;
}

/** Returns why a member of this version must not run with this state, in etcd's words, or null if it may. */
export function versionProblem(state: MemberState): string | null {
  const { membership, storageVersion, release } = state;
  if (isBefore(release.version, storageVersion))
    return `version "${storageVersion}" is not supported${advice(storageVersion, release)}`;
  const version = membership.version();
  if (version === null || !isBefore(release.version, version)) return null;
  return tooNew(version, membership.localId, release);
}

/** Returns the error for a cluster version that is newer than this member. The member then exits, as in etcd. */
export function tooNew(version: string, localId: bigint, release: Release): string {
  const versions = `member ${formatId(localId)} is of version ${release.version}, the cluster of ${shortVersion(version)}`;
  return `invalid downgrade; server version is lower than determined cluster version: ${versions}${advice(version, release)}`;
}

/** Says how to go on with data of a newer version, if this member can be of that version. */
function advice(version: string, own: Release): string {
  const newer = parseRelease(shortVersion(version));
  if (!newer.ok) return '';
  return `: start with --etcd-version ${newer.value.name}; to go back, first run etcdctl downgrade enable ${own.name} there`;
}
