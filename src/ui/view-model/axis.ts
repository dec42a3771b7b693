/** The time axis that all rows of the timeline share: which column stands for which time. Pure. */
import type { StyleName } from '../theme.ts';
import type { Interval } from './lanes.ts';
import type { Span } from './line.ts';

/** Each column stands for a slot of time whose ends never move, so that the past looks the same from one frame to the next. */
export interface Axis extends Interval {
  readonly columns: number;
  readonly slotMs: number;
  readonly startedMs: number;
}

/** While the whole run is shown, slots have one of these lengths, times a power of ten. They therefore change only now and then. */
const slotSteps = [1, 1.25, 1.6, 2, 2.5, 3.2, 4, 5, 6.3, 8];

export function axisOf({ fromMs, toMs }: Interval, columns: number, startedMs: number, isWholeRun: boolean): Axis {
  const least = Math.max(1, Math.ceil((toMs - fromMs) / columns));
  const slotMs = isWholeRun ? roundedUp(least) : least;
  const endMs = Math.ceil(toMs / slotMs) * slotMs;
  return { fromMs: endMs - columns * slotMs, toMs: endMs, columns, slotMs, startedMs };
}

function roundedUp(ms: number): number {
  const power = 10 ** Math.floor(Math.log10(ms));
  return Math.ceil((slotSteps.find((one) => one * power >= ms) ?? 10) * power);
}

export function columnOf(atMs: number, axis: Axis): number {
  return Math.floor((atMs - axis.fromMs) / axis.slotMs);
}

/** Returns true for each column that one of the intervals touches, however short the interval is. */
export function covered(intervals: readonly Interval[], axis: Axis): boolean[] {
  const columns = new Array<boolean>(axis.columns).fill(false);
  for (const { fromMs, toMs } of intervals) {
    if (toMs < axis.fromMs || fromMs >= axis.toMs) continue;
    const first = Math.max(0, columnOf(fromMs, axis));
    const last = toMs === Number.POSITIVE_INFINITY ? axis.columns - 1 : columnOf(Math.max(fromMs, toMs - 1), axis);
    columns.fill(true, first, Math.max(first, Math.min(last, axis.columns - 1)) + 1);
  }
  return columns;
}

/** What a row shows in one column. */
export type Cell = readonly [text: string, style: StyleName];

/** Joins neighbours of the same style. */
export function joined(cells: readonly Cell[]): Span[] {
  const spans: { text: string; style: StyleName }[] = [];
  for (const [text, style] of cells) {
    const last = spans.at(-1);
    if (last !== undefined && last.style === style) last.text += text;
    else spans.push({ text, style });
  }
  return spans;
}
