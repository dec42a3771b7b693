/**
 * Records the times in which a probe had no good response, so that these times can be compared with the heals. Pure.
 */
import type { Span } from '../../result/result.ts';
import type { TimedAttempt } from '../context/timed-attempt.ts';

/** Lasts from the start of the first failed or delayed attempt, or from the end of the last attempt, until a good response. */
export interface ProbeGap extends Span {
  /** Present if an attempt has failed: when the last good attempt before the gap began. */
  readonly lastGoodMs?: number;
  /** Whether the probe has only waited for its `interval`. */
  readonly isInterval?: boolean;
}

/** A good response is delayed if it takes twice as long as the fastest one, or a second longer, and this much more. */
const delayMinMs = 200;
const variationMaxMs = 1_000;
/** An interval of this length can contain a whole failover. */
const intervalMinMs = 1_000;

export class ProbeGaps {
  readonly #gaps: ProbeGap[] = [];
  #lastGoodMs = Number.NEGATIVE_INFINITY;
  #lastResponseMs = Number.POSITIVE_INFINITY;
  #downSinceMs: number | null = null;
  #fastestMs = Number.POSITIVE_INFINITY;

  /** The gaps that have ended. */
  get all(): readonly ProbeGap[] {
    return this.#gaps;
  }

  add({ askedMs, answeredMs, result }: TimedAttempt): void {
    if (result.type !== 'passed') {
      this.#downSinceMs ??= askedMs;
      return;
    }

    const tookMs = answeredMs - askedMs;
    if (this.#downSinceMs !== null)
      this.#gaps.push({ fromMs: this.#downSinceMs, toMs: answeredMs, lastGoodMs: this.#lastGoodMs });
    // A request to a paused server does not fail if the heal comes before the request's timeout.
    else if (tookMs >= this.#fastestMs + Math.min(this.#fastestMs, variationMaxMs) + delayMinMs)
      this.#gaps.push({ fromMs: askedMs, toMs: answeredMs });
    else if (askedMs - this.#lastResponseMs >= intervalMinMs)
      this.#gaps.push({ fromMs: this.#lastResponseMs, toMs: answeredMs, isInterval: true });
    this.#lastResponseMs = answeredMs;
    this.#downSinceMs = null;
    this.#lastGoodMs = askedMs;
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
  }
}
