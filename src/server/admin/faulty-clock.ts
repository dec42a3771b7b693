/**
 * A clock that can be made to jump and to run too fast or too slow. The time of day jumps, as when an operator or NTP sets it. The
 * monotonic time never jumps. But it can run at a wrong rate, together with the time of day and all timers, as with a bad crystal.
 */

import type { Clock, Timer } from '../../base/ports.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { AdminClockRule } from '../../etcd/admin-protocol.ts';

/** The farthest jump: ten years. */
const jumpMaxMs = 10 * 365 * 24 * 3_600_000;
/** The time between two jumps of a strobe. */
export const strobeIntervalMs = 200;
const rates = { min: 0.1, max: 10 } as const;

interface Pending {
  /** When it is due, by this clock. */
  readonly dueMs: number;
  readonly callback: () => void;
  timer: Timer;
}

export class FaultyClock implements Clock {
  readonly #real: Clock;
  #rate = 1;
  /** The last moment at which the rate changed, by the real clock and by this one. */
  #origin: { readonly realMs: number; readonly ownMs: number };
  /** How far the time of day was ahead at that moment because of wrong rates. */
  #gainedMs = 0;
  #jumpMs = 0;
  /** The further jump of a strobe, or 0 while it is taken back. */
  #strobeMs = 0;
  #strobe: Timer | null = null;
  readonly #pending = new Set<Pending>();

  constructor(real: Clock) {
    this.#real = real;
    const nowMs = real.monotonicMs();
    this.#origin = { realMs: nowMs, ownMs: nowMs };
  }

  /** Sets the rule at once; null means a clock that is right. Then the time of day is the real one again. */
  set(rule: AdminClockRule | null): Result<void, string> {
    const { jumpMs, strobeMs, rate } = rule ?? { jumpMs: 0, strobeMs: 0, rate: 1 };
    const isNear = (ms: number) => Math.abs(ms) <= jumpMaxMs;
    if (!isNear(jumpMs) || !isNear(strobeMs)) return err('a clock offset must be at most ten years');
    if (!(rate >= rates.min && rate <= rates.max))
      return err(`a clock rate must be between ${rates.min} and ${rates.max}`);
    this.#strobe?.cancel();
    this.#strobe = null;
    this.#jumpMs = jumpMs;
    this.#strobeMs = strobeMs;
    if (strobeMs !== 0) {
      this.#strobe = this.#real.every(strobeIntervalMs, () => {
        this.#strobeMs = this.#strobeMs === 0 ? strobeMs : 0;
      });
    }
    if (rate !== this.#rate) this.#changeRate(rate);
    return ok(undefined);
  }

  now(): number {
    return this.#real.now() + this.#jumpMs + this.#strobeMs + Math.round(this.#gained());
  }

  monotonicMs(): number {
    const { realMs, ownMs } = this.#origin;
    return ownMs + (this.#real.monotonicMs() - realMs) * this.#rate;
  }

  after(delayMs: number, callback: () => void): Timer {
    const pending: Pending = {
      dueMs: this.monotonicMs() + delayMs,
      callback: () => {
        this.#pending.delete(pending);
        callback();
      },
      timer: { cancel: () => {} },
    };
    pending.timer = this.#real.after(delayMs / this.#rate, pending.callback);
    this.#pending.add(pending);
    return {
      cancel: () => {
        this.#pending.delete(pending);
        pending.timer.cancel();
      },
    };
  }

  every(intervalMs: number, callback: () => void): Timer {
    const tick = () => {
      next = this.after(intervalMs, tick);
      callback();
    };
    let next = this.after(intervalMs, tick);
    return { cancel: () => next.cancel() };
  }

  /** Returns how far the time of day is ahead because of wrong rates. */
  #gained(): number {
    return this.#gainedMs + (this.#real.monotonicMs() - this.#origin.realMs) * (this.#rate - 1);
  }

  #changeRate(rate: number): void {
    const ownMs = this.monotonicMs();
    this.#gainedMs = rate === 1 ? 0 : this.#gained();
    this.#origin = { realMs: this.#real.monotonicMs(), ownMs };
    this.#rate = rate;
    for (const pending of this.#pending) {
      pending.timer.cancel();
      pending.timer = this.#real.after(Math.max(0, pending.dueMs - ownMs) / rate, pending.callback);
    }
  }
}
