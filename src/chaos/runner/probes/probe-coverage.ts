/** Counts what a probe has observed before, during and after the faults. Pure. */
import { bisect } from '../../../base/algorithms/bisect.ts';
import type { Coverage, Requirement } from '../../history/coverage.ts';
import type { FaultPeriod, Span } from '../../result/result.ts';
import type { TimedAttempt } from '../context/timed-attempt.ts';
import type { BoundProbe } from './bound-probe.ts';

/** A shorter fault can fall between two attempts at the default interval. */
const visibleFaultMs = { http: 400, port: 400, exec: 900 };
/** The start of a fault is known only in whole milliseconds. */
const roundingMs = 2;

type Probe = Pick<BoundProbe, 'check' | 'everyMs' | 'limits' | 'isInvariant'>;

/** Keeps the times of all attempts, because a fault is announced only some time after its start. */
export class ProbeCoverage {
  readonly #probe: Probe;
  readonly #attempts = new Spans();
  readonly #good = new Spans();
  #fastestMs = Number.POSITIVE_INFINITY;

  constructor(probe: Probe) {
    this.#probe = probe;
  }

  add({ askedMs, answeredMs, result }: TimedAttempt): void {
    // The attempt that the first step has waited for must not seem to reach into its fault.
    this.#attempts.add(askedMs, answeredMs - roundingMs);
    if (result.type !== 'passed') return;
    this.#good.add(askedMs, answeredMs);
    this.#fastestMs = Math.min(this.#fastestMs, answeredMs - askedMs);
  }

  /** `startMs` is when the probe began. Faults of the setup may be older. No attempt is required while `idle`. */
  coverage(allFaults: readonly FaultPeriod[], startMs: number, idle: readonly Span[] = []): Coverage {
    const faults = allFaults.filter(({ toMs }) => toMs > startMs);
    const firstMs = faults.reduce((ms, { fromMs }) => Math.min(ms, fromMs + roundingMs), Number.POSITIVE_INFINITY);
    const healMs = faults.reduce((ms, { toMs }) => Math.max(ms, toMs), startMs);
    const before = {
      what: 'good answers',
      required: firstMs < startMs ? 0 : 1,
      seen: this.#good.within({ fromMs: startMs, toMs: firstMs }),
      advice: 'give its process a ready check, or prepare its data in setup',
    };
    if (faults.length === 0) return [{ ...before, phase: 'run' }];
    const after = this.#good.within({ fromMs: healMs, toMs: Number.POSITIVE_INFINITY });
    const probed = faults.filter(
      (fault) => !idle.some(({ fromMs, toMs }) => fromMs < fault.toMs && fault.toMs <= toMs),
    );
    return [
      { ...before, phase: 'before' },
      { what: 'good answers', phase: 'after', required: 1, seen: after, advice: 'end the steps with wait: recovered' },
      ...[...Map.groupBy(probed, ({ command }) => command)].map(([command, periods]) => this.#during(command, periods)),
    ];
  }

  /** A fault that is repeated must be observed in one of its periods. */
  #during(fault: string, periods: readonly Span[]): Requirement {
    const { check, everyMs, limits, isInvariant } = this.#probe;
    const isVisible = periods.some(({ fromMs, toMs }) => toMs - fromMs >= visibleFaultMs[check.type]);
    // An outage between two such attempts would be within the limit.
    const isSampled = limits.latency === null && everyMs <= (limits.outageMs ?? 0) && !isInvariant;
    return {
      what: 'attempts',
      phase: 'during',
      fault,
      required: isVisible && !isSampled ? 1 : 0,
      seen: periods.reduce((sum, period) => sum + this.#attemptsIn(period), 0),
      advice: `shorten \`interval\`${check.type === 'exec' ? ' or the command' : ''}, or let the fault last longer`,
    };
  }

  /** A command that began earlier and succeeded may have looked only then. It counts if the fault has held it up. */
  #attemptsIn(fault: Span): number {
    const all = this.#attempts.within(fault);
    const earlier = this.#probe.check.type === 'exec' ? this.#good.at(fault.fromMs + roundingMs) : null;
    if (earlier === null) return all;
    const delayMs = earlier.toMs - earlier.fromMs - this.#fastestMs;
    return delayMs >= (fault.toMs - fault.fromMs) / 2 ? all : all - 1;
  }
}

/** Spans that follow each other without overlap. */
class Spans {
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];

  add(fromMs: number, toMs: number): void {
    this.#starts.push(fromMs);
    this.#ends.push(toMs);
  }

  /** Returns the span that contains this moment, or null. */
  at(ms: number): Span | null {
    const found = bisect(0, this.#ends.length, (index) => (this.#ends[index] ?? 0) < ms);
    const [fromMs, toMs] = [this.#starts[found], this.#ends[found]];
    return fromMs !== undefined && toMs !== undefined && fromMs <= ms ? { fromMs, toMs } : null;
  }

  /** Counts those that overlap with this time. */
  within({ fromMs, toMs }: Span): number {
    const { length } = this.#starts;
    const first = bisect(0, length, (index) => (this.#ends[index] ?? 0) < fromMs);
    return bisect(first, length, (index) => (this.#starts[index] ?? 0) <= toMs) - first;
  }
}
