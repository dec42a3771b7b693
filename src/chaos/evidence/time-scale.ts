/** Places moments on an axis, in percent of its width. Pure. */
import type { Span } from '../result/result.ts';

/** Shorter ones could not be seen. They are joined with those beside them. */
const percentMin = 0.1;
const stepsMs = [
  10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 15_000, 30_000, 60_000, 120_000, 300_000, 600_000,
];
const hourMs = 3_600_000;
const ticksMax = 8;

export class TimeScale {
  readonly fromMs: number;
  readonly toMs: number;

  constructor({ fromMs, toMs }: Span) {
    this.fromMs = fromMs;
    this.toMs = Math.max(toMs, fromMs + 1);
  }

  percentOf(ms: number): number {
    const share = (ms - this.fromMs) / (this.toMs - this.fromMs);
    return Math.round(Math.min(1, Math.max(0, share)) * 1e5) / 1e3;
  }

  /** Returns the spans that can be seen, in order, without those that would cover one another. */
  visible<T extends Span>(spans: readonly T[]): T[] {
    const shown: T[] = [];
    const minMs = ((this.toMs - this.fromMs) * percentMin) / 100;
    for (const span of spans) {
      if (span.toMs < this.fromMs || span.fromMs > this.toMs) continue;
      const last = shown.at(-1);
      const isTiny = span.toMs - span.fromMs < minMs;
      if (last !== undefined && isTiny && span.fromMs - last.toMs < minMs)
        shown[shown.length - 1] = { ...last, toMs: Math.max(last.toMs, span.toMs) };
      else shown.push(span);
    }
    return shown;
  }

  /** Returns the moments to write below the axis, in milliseconds from its start. */
  ticks(): number[] {
    const lengthMs = this.toMs - this.fromMs;
    const stepMs =
      stepsMs.find((step) => lengthMs / step <= ticksMax) ?? Math.ceil(lengthMs / ticksMax / hourMs) * hourMs;
    return Array.from({ length: Math.floor(lengthMs / stepMs) + 1 }, (_, at) => at * stepMs);
  }
}

/** Formats a time since the start of a run: `0.25 s`, `12 s`, `3:05` or `1:02:05`. */
export function clockText(ms: number): string {
  if (ms < 60_000) return `${Number((ms / 1_000).toFixed(ms < 10_000 ? 2 : 1))} s`;
  const seconds = Math.floor(ms / 1_000);
  const two = (value: number) => String(value).padStart(2, '0');
  const minutes = Math.floor(seconds / 60);
  const tail = two(seconds % 60);
  return minutes < 60 ? `${minutes}:${tail}` : `${Math.floor(minutes / 60)}:${two(minutes % 60)}:${tail}`;
}
