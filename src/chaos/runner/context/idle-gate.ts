/** Holds back the probes during a step with `idle`, so that they do not use up stale connections. */
import type { Clock } from '../../../base/ports.ts';
import type { Span } from '../../result/result.ts';

export class IdleGate {
  /** The idle periods that have ended. */
  readonly periods: Span[] = [];
  readonly #attempts = new Set<Promise<unknown>>();
  readonly #steps = new Set<Promise<unknown>>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs an attempt as soon as no step is idle. */
  async attempt<T>(run: () => Promise<T>): Promise<T> {
    while (this.#steps.size > 0) await Promise.allSettled(this.#steps);
    return tracked(this.#attempts, run());
  }

  /** Runs a step once the current attempts have ended. No attempt begins until it is done. */
  idle<T>(run: () => Promise<T>): Promise<T> {
    const fromMs = this.#clock.monotonicMs();
    const step = Promise.allSettled(this.#attempts)
      .then(run)
      .finally(() => this.periods.push({ fromMs, toMs: this.#clock.monotonicMs() }));
    return tracked(this.#steps, step);
  }
}

function tracked<T>(pending: Set<Promise<unknown>>, promise: Promise<T>): Promise<T> {
  pending.add(promise);
  return promise.finally(() => pending.delete(promise));
}
