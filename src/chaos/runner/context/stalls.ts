/**
 * Measures when the machine stood still, by how late a timer of this process fires. A time limit that was missed then says nothing about the
 * application. A wait for a private server counts in the same way.
 */
import type { Clock, Timer } from '../../../base/ports.ts';
import type { Span } from '../../result/result.ts';

const tickMs = 20;
/** A timer may be this late on any machine. */
const lateMs = 50;
/**
 * Nobody knows how much longer a wait that has run out would have taken. The wait proves nothing if stalls took this
 * share of its time.
 */
const spoilingShare = 0.25;

export class Stalls {
  readonly #spans: Span[] = [];
  #totalMs = 0;
  #tickedMs = 0;
  /** Null while nothing is measured. */
  #timer: Timer | null = null;
  readonly #clock: Clock;
  readonly #awaitsCopy: () => boolean;
  /** Whether some of the stalls were waits for a private server. */
  hasAwaitedCopy = false;

  constructor(clock: Clock, awaitsCopy: () => boolean = () => false) {
    this.#awaitsCopy = awaitsCopy;
    this.#clock = clock;
  }

  start(): void {
    this.#tickedMs = this.#clock.monotonicMs();
    this.#timer = this.#clock.every(tickMs, () => this.#tick());
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** Returns how long the machine stood still within this time, in milliseconds. */
  within({ fromMs, toMs }: Span): number {
    // After a stall, the timer of the caller may fire before ours.
    this.#tick();
    const recent = this.#spans.slice(this.#spans.findLastIndex((span) => span.toMs <= fromMs) + 1);
    return recent.reduce(
      (sum, span) => sum + Math.max(0, Math.min(toMs, span.toMs) - Math.max(fromMs, span.fromMs)),
      0,
    );
  }

  /** Returns a past moment, or the present moment, on a clock that stops during stalls. */
  runningMs(atMs = this.#clock.monotonicMs()): number {
    const laterMs = this.within({ fromMs: atMs, toMs: Number.POSITIVE_INFINITY });
    return atMs - (this.#totalMs - laterMs);
  }

  /**
   * Returns when a wait of `limitMs` ends if each stall within the wait adds to the limit. A future stall may extend
   * the wait further.
   */
  extendedEndMs(fromMs: number, limitMs: number): number {
    this.#tick();
    let endMs = fromMs + limitMs;
    for (const stall of this.#spans)
      if (stall.toMs > fromMs && stall.fromMs < endMs) endMs += stall.toMs - Math.max(fromMs, stall.fromMs);
    return endMs;
  }

  /**
   * Whether stalls explain that this time was longer than `limitMs`. The default limit is for a wait that has run out.
   */
  explain(span: Span, limitMs = (1 - spoilingShare) * (span.toMs - span.fromMs)): boolean {
    const stalledMs = this.within(span);
    return stalledMs > 0 && span.toMs - span.fromMs - stalledMs <= limitMs;
  }

  #tick(): void {
    if (this.#timer === null) return;
    const [awaitsCopy, nowMs] = [this.#awaitsCopy(), this.#clock.monotonicMs()];
    const fromMs = awaitsCopy ? this.#tickedMs : this.#tickedMs + tickMs;
    this.#tickedMs = nowMs;
    if (!awaitsCopy && nowMs - fromMs <= lateMs) return;
    this.hasAwaitedCopy ||= awaitsCopy;
    const continued = this.#spans.at(-1)?.toMs === fromMs ? this.#spans.pop() : undefined;
    this.#spans.push({ fromMs: continued?.fromMs ?? fromMs, toMs: nowMs });
    this.#totalMs += nowMs - fromMs;
  }
}
