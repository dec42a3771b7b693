/** The counters that the member updates itself. The caller owns the registry behind them. */
import type { InternalBody } from '../../etcd/proto/raft-internal.ts';

export interface EventCounter {
  inc(): void;
}

export interface LeaseCounters {
  readonly granted: EventCounter;
  /** Times to live of granted leases, in seconds. */
  readonly grantedSeconds: { observe(value: number): void };
  readonly revoked: EventCounter;
  readonly renewed: EventCounter;
  /** Leases that were revoked because they had ended. */
  readonly expired: EventCounter;
}

export interface Observed {
  observe(value: number): void;
}

/** A gauge that is 1 while something is going on, and 0 otherwise. */
export interface Shown {
  set(value: 0 | 1): void;
}

export interface MaintenanceMetrics {
  readonly defragmenting: Shown;
  /** 1 while the member replaces its database with one that the leader sent. */
  readonly applyingSnapshot: Shown;
  /** The duration of whole compactions, and of the parts that block everything else, in milliseconds. */
  readonly compactionMs: Observed;
  readonly compactionPauseMs: Observed;
  /** Records the end of the last compaction, in milliseconds of Unix time. */
  compacted(nowMs: number): void;
  readonly hashRevisionSeconds: Observed;
  /** The time to save .snap files. */
  readonly snapshotSaveSeconds: Observed;
  /** The time to save databases that arrived with snapshots. */
  readonly databaseSaveSeconds: Observed;
  /**
   * Records that the transfer of a database to or from a member begins. The member's id is as logs print it. The returned function must be
   * called once, with the outcome.
   */
  sendingSnapshot(to: string): (succeeded: boolean) => void;
  receivingSnapshot(from: string): (succeeded: boolean) => void;
}

export interface ApplyMetrics {
  applied(type: InternalBody['type'], succeeded: boolean, seconds: number): void;
  readonly slow: EventCounter;
}

/** Promotions of learners that this member decided on as leader. */
export interface PromotionCounters {
  readonly succeeded: EventCounter;
  /** `reason` is one of the few texts that etcd uses as a label. */
  failed(reason: string): void;
}

/** Is told of each request when it has its answer. `type` is its name in an InternalRaftRequest, or `readonlyTxn`. */
export type ObserveRequest = (type: string, tookMs: number, succeeded: boolean) => void;

export interface MemberMetrics {
  /** Missing in a release that does not time requests. */
  readonly requestEnded?: ObserveRequest | undefined;
  readonly apply: ApplyMetrics;
  readonly maintenance: MaintenanceMetrics;
  readonly leases: LeaseCounters;
  readonly proposalsFailed: EventCounter;
  readonly slowReadIndexes: EventCounter;
  readonly readIndexesFailed: EventCounter;
  readonly leaderChanges: EventCounter;
  /** Heartbeats that this member sent late as leader. */
  readonly lateHeartbeats: EventCounter;
  readonly learnerPromotions: PromotionCounters;
}
