/**
 * --auto-compaction-mode: the leader proposes compactions by itself (etcd server/etcdserver/api/v3compactor).
 * periodic: the first compaction comes after the retention time, the next ones at the same interval, but at least every hour. Each goes to
 * the revision that was current one retention time ago.
 * revision: every five minutes, to the revision that is `retention` revisions old.
 */

import type { Timer } from '../../../base/ports.ts';
import type { Result } from '../../../base/result.ts';
import { Duration } from '../../../base/text/duration.ts';
import type { CompactionPolicy } from '../../config/compaction.ts';
import type { Environment } from '../ports.ts';

const hourMs = 3_600_000;
/** How many times in an interval revisions are recorded and failed compactions tried again. */
const samplesPerInterval = 10;
const revisionCheckMs = 300_000;

export interface AutoCompactionPorts {
  isLeader(): boolean;
  revision(): number;
  /** Compacts to a revision. It is not an error if that was done before. */
  compact(revision: number): Promise<Result<void, string>>;
}

export class AutoCompaction {
  readonly #environment: Pick<Environment, 'clock' | 'logger'>;
  readonly #ports: AutoCompactionPorts;
  readonly #timer: Timer | null;

  constructor(
    environment: Pick<Environment, 'clock' | 'logger'>,
    policy: CompactionPolicy,
    ports: AutoCompactionPorts,
  ) {
    this.#environment = environment;
    this.#ports = ports;
    switch (policy.mode) {
      case 'off':
        this.#timer = null;
        break;
      case 'periodic':
        this.#timer = this.#startPeriodic(policy.retentionMs);
        break;
      case 'revision':
        this.#timer = this.#startByRevision(policy.retentionRevisions);
        break;
    }
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #startPeriodic(retentionMs: number): Timer {
    const { clock } = this.#environment;
    const intervalMs = Math.min(retentionMs, hourMs);
    const sampleMs = intervalMs / samplesPerInterval;
    const samplesMax = Math.floor(retentionMs / sampleMs) + 1;
    const samples = [this.#ports.revision()];
    let lastMs = clock.monotonicMs();
    let waitMs = retentionMs;
    let lastRevision = 0;
    const period = { 'compact-period': Duration.fromMs(retentionMs) };
    const failed = { ...period, 'retry-interval': Duration.fromMs(sampleMs) };
    return this.#every(sampleMs, async () => {
      // The oldest sample is one retention time old.
      const revision = samples[0] ?? 0;
      const isDue = clock.monotonicMs() - lastMs >= waitMs && revision !== lastRevision;
      if (this.#ports.isLeader() && isDue) {
        waitMs = intervalMs;
        if (await this.#compact('periodic', revision, period, failed)) {
          lastRevision = revision;
          lastMs = clock.monotonicMs();
        }
      }
      samples.push(this.#ports.revision());
      if (samples.length > samplesMax) samples.shift();
    });
  }

  #startByRevision(retention: number): Timer {
    let lastRevision = 0;
    const kept = { 'revision-compaction-retention': retention };
    const failed = { ...kept, 'retry-interval': Duration.fromMs(revisionCheckMs) };
    return this.#every(revisionCheckMs, async () => {
      const revision = this.#ports.revision() - retention;
      if (!this.#ports.isLeader() || revision <= 0 || revision === lastRevision) return;
      if (await this.#compact('revision', revision, kept, failed)) lastRevision = revision;
    });
  }

  /** Calls `check` at this interval. A call that would overlap with the previous one is skipped. */
  #every(intervalMs: number, check: () => Promise<void>): Timer {
    let busy = false;
    return this.#environment.clock.every(intervalMs, () => {
      if (busy) return;
      busy = true;
      void check().finally(() => {
        busy = false;
      });
    });
  }

  async #compact(mode: string, revision: number, about: object, aboutFailure: object): Promise<boolean> {
    const { clock, logger } = this.#environment;
    logger.info(`starting auto ${mode} compaction`, { revision, ...about });
    const startedMs = clock.monotonicMs();
    const compacted = await this.#ports.compact(revision);
    if (compacted.ok) {
      const took = Duration.fromMs(clock.monotonicMs() - startedMs);
      logger.info(`completed auto ${mode} compaction`, { revision, ...about, took });
      return true;
    }
    logger.warn(`failed auto ${mode} compaction`, { revision, ...aboutFailure, error: compacted.error });
    return false;
  }
}
