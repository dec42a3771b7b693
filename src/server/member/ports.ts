/** What a member needs from its environment, both in a process and in the simulation. Whoever creates the member owns all of it. */
import type { Clock, Disk, Random } from '../../base/ports.ts';
import type { Result } from '../../base/result.ts';
import type { TokenProvider } from '../auth/token-provider.ts';
import type { Logger } from '../log/logger.ts';
import type { RaftLimits } from '../raft/state.ts';
import type { Backend } from '../storage/backend/backend.ts';
import type { BatchLimits } from '../watch/watcher-group.ts';
import type { MemberMetrics } from './member-metrics.ts';
import type { Peers } from './peers.ts';

/** The intervals of rare tasks, in milliseconds. */
export interface RareIntervals {
  /** The time between two searches for old files. */
  readonly purgeMs: number;
  /** The time between two checkpoints of the remaining time of long leases. */
  readonly leaseCheckpointMs: number;
}

/** How work on many keys is divided, so that nobody has to wait for it. */
export interface Slicing {
  /** The time for all long work together in one turn of the event loop. With 0, the work pauses wherever it can. */
  readonly sliceMs: number;
  /** The number of keys that are processed at once. */
  readonly keysAtOnce: number;
  /** Replaces the usual limits on what watchers are sent at once while they catch up. */
  readonly watchBatches?: BatchLimits;
  /** Runs the callback once, when long work may continue. */
  rest(callback: () => void): void;
}

/** What every part of a member uses of its process. It is passed around as one object. */
export interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly metrics: MemberMetrics;
  /** Replaces etcd's intervals. Short runs need short ones to reach these tasks. */
  readonly intervals?: RareIntervals | undefined;
  /** Replaces the usual slices of long work. With small slices, even work on few keys is divided. */
  readonly slicing?: Slicing | undefined;
  /**
   * Writes v2 requests within an InternalRaftRequest, as the first release did, whose logs must stay readable. The simulator's recorded seeds
   * depend on the size of these entries.
   */
  readonly wrapsV2Requests?: boolean;
  /** Runs the callback once, after the I/O of this turn of the event loop. */
  schedule(callback: () => void): void;
  /** Runs the callback once, as soon as the current code has returned. */
  soon(callback: () => void): void;
  /** Reports that the disk failed, so that the member cannot go on. */
  failed(error: Error): void;
}

export interface MemberPorts extends Environment {
  readonly peers: Peers;
  /** Replaces etcd's limits on the messages between members. With small limits, even few entries reach them. */
  readonly raftLimits?: RaftLimits | undefined;
  /** Replaces simple tokens (--auth-token). */
  readonly signedTokens?: TokenProvider | undefined;
  /** Opens the database at a path. */
  openDatabase(path: string): Promise<Result<Backend, string>>;
  /** Called when the cluster has removed this member permanently. */
  removed(): void;
  /** Called when the leader, the term or the role of this member has changed. */
  raftChanged?(): void;
}

/** Returns the same environment with a logger for one source file below src/server. Log lines name that file as their origin. */
export function at<E extends Pick<Environment, 'logger'>>(environment: E, file: string): E {
  return { ...environment, logger: environment.logger.at(file) };
}
