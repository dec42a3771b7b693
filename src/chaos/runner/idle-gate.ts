/** Holds back the probes during a step with `idle`, so that they do not use up stale connections. */
import type { Span } from '../evidence/result.ts';
import { clockMs } from '../recording/recorder.ts';

export class IdleGate {
  /** The idle periods that have ended. */
  readonly periods: Span[] = [];
  readonly #attempts = new Set<Promise<unknown>>();
  readonly #steps = new Set<Promise<unknown>>();

  /** Runs an attempt as soon as no step is idle. */
  async attempt<T>(run: () => Promise<T>): Promise<T> {
    while (this.#steps.size > 0) await Promise.allSettled(this.#steps);
    return tracked(this.#attempts, run());
  }

  /** Runs a step once the current attempts have ended. No attempt begins until it is done. */
  idle<T>(run: () => Promise<T>): Promise<T> {
    const fromMs = clockMs();
    const step = Promise.allSettled(this.#attempts)
      .then(run)
      .finally(() => this.periods.push({ fromMs, toMs: clockMs() }));
    return tracked(this.#steps, step);
  }
}

function tracked<T>(pending: Set<Promise<unknown>>, promise: Promise<T>): Promise<T> {
  pending.add(promise);
  return promise.finally(() => pending.delete(promise));
}
