/** Measures how long entries take to apply, by operation, as etcd does. Hot path: the clock is read twice for each entry. */
import type { Clock } from '../../../base/ports.ts';
import type { InternalBody } from '../../../etcd/proto/raft-internal.ts';
import type { Logger } from '../../log/logger.ts';
import { logSlowApply } from '../../log/slow-apply.ts';
import type { ApplyMetrics } from '../member-metrics.ts';
import type { Environment } from '../ports.ts';

export class ApplyTimer {
  readonly #clock: Clock;
  readonly #metrics: ApplyMetrics;
  readonly #logger: Logger;
  readonly #slowMs: number;
  #begunMs = 0;

  /** Entries that take more than `slowMs` are logged (--warning-apply-duration). */
  constructor({ clock, metrics, logger }: Pick<Environment, 'clock' | 'metrics' | 'logger'>, slowMs: number) {
    this.#clock = clock;
    this.#metrics = metrics.apply;
    this.#logger = logger;
    this.#slowMs = slowMs;
  }

  readonly begin = (): void => {
    this.#begunMs = this.#clock.monotonicMs();
  };

  readonly end = (type: InternalBody['type'], succeeded: boolean): void => {
    const tookMs = this.#clock.monotonicMs() - this.#begunMs;
    this.#metrics.applied(type, succeeded, tookMs / 1000);
    if (tookMs <= this.#slowMs) return;
    this.#metrics.slow.inc();
    logSlowApply(this.#logger, { tookMs, expectedMs: this.#slowMs, prefix: '', request: type });
  };
}
