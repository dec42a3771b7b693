/** Follows the attempts of a probe while they run, so that a heal can wait for the probe. */

import type { Stalls } from '../context/stalls.ts';
import type { TimedAttempt } from '../context/timed-attempt.ts';
import { beyondLimitMs } from '../faults/heal-wait.ts';
import type { BoundProbe } from './bound-probe.ts';
import { comebackMs } from './probe-tally.ts';

/** A fault may take this long to reach the application, so an earlier good response does not show a failover. */
const reachMs = 1_000;
/** An attempt that hangs for this long makes the good response before it outdated. */
const hangMs = 200;

export class ProbeRecovery {
  /** When each good response that has ended the wait of a heal arrived. */
  readonly recoveriesMs: number[] = [];
  readonly #probe: Pick<BoundProbe, 'everyMs' | 'limits'>;
  readonly #stalls: Pick<Stalls, 'runningMs'>;
  /** Null if the last attempt has failed. */
  #lastGood: TimedAttempt | null = null;
  /** The start of the first attempt since the last good one. */
  #openSinceMs: number | null = null;

  constructor(probe: Pick<BoundProbe, 'everyMs' | 'limits'>, stalls: Pick<Stalls, 'runningMs'>) {
    this.#probe = probe;
    this.#stalls = stalls;
  }

  async follow(nowMs: number, running: Promise<TimedAttempt>): Promise<TimedAttempt> {
    this.#openSinceMs ??= nowMs;
    const attempt = await running;
    this.#lastGood = attempt.result.type === 'passed' ? attempt : null;
    if (this.#lastGood !== null) this.#openSinceMs = null;
    return attempt;
  }

  /** Whether the last attempt was good, and recent enough for a heal that was due at `dueMs`. */
  hasRecovered(lastFaultMs: number, dueMs: number): boolean {
    const sinceMs = Math.min(dueMs, Math.max(lastFaultMs + reachMs, dueMs - this.#probe.everyMs - hangMs));
    if (this.#lastGood === null || this.#lastGood.askedMs < sinceMs) return false;
    if (!this.recoveriesMs.includes(this.#lastGood.answeredMs)) this.recoveriesMs.push(this.#lastGood.answeredMs);
    return true;
  }

  get hasMissedLimit(): boolean {
    if (this.#openSinceMs === null) return false;
    const downMs = this.#stalls.runningMs() - this.#stalls.runningMs(this.#openSinceMs);
    return downMs > (this.#probe.limits.outageMs ?? comebackMs) + beyondLimitMs;
  }
}
