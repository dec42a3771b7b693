/** Finds the longest time in which no write was acknowledged. */
import { Duration } from '../../base/text/duration.ts';
import type { CheckLimits, Verdict, WitnessEntry } from './verdict.ts';

export interface Writes<Write> {
  /** The period in which clients tried to write. */
  readonly fromMs: number;
  readonly toMs: number;
  /** In the order of their responses. */
  readonly acknowledged: Iterable<Write>;
  witnessOf(write: Write): readonly WitnessEntry[];
}

/** Shorter gaps are the ordinary time between two writes. */
const noticeableMs = 200;

/** Fails if a gap is longer than its limit. */
export function checkWriteGap<Write extends { readonly returnMs: number }>(
  { fromMs, toMs, acknowledged, witnessOf }: Writes<Write>,
  { writeGapMs: maxMs, excusedMs, onGap }: CheckLimits,
): Verdict {
  let longestMs = -Infinity;
  let hasExcuse = false;
  let ends: Write[] = [];
  let previous: Write | null = null;
  const gaps: (readonly [fromMs: number, toMs: number])[] = [];
  const measureUntil = (next: Write | null) => {
    const [startMs, endMs] = [previous?.returnMs ?? fromMs, next?.returnMs ?? toMs];
    const wholeMs = endMs - startMs;
    if (maxMs !== null && wholeMs >= noticeableMs) gaps.push([startMs, endMs]);
    const gapMs = maxMs !== null && wholeMs > longestMs ? wholeMs - (excusedMs?.(startMs, endMs) ?? 0) : wholeMs;
    hasExcuse ||= gapMs < wholeMs;
    if (gapMs > longestMs) {
      longestMs = gapMs;
      ends = [previous, next].filter((write) => write !== null);
    }
    previous = next;
  };
  for (const write of acknowledged) measureUntil(write);
  measureUntil(null);
  const text = `at most ${Duration.fromMs(Math.round(longestMs * 10) / 10)} without an acknowledged write${hasExcuse ? ', not counting the time that faults excuse' : ''}`;
  if (maxMs !== null && longestMs > maxMs)
    return {
      type: 'failed',
      code: 'write-gap',
      text,
      witness: ends.flatMap(witnessOf).sort((a, b) => a.callMs - b.callMs),
    };
  for (const gap of gaps) onGap?.(...gap);
  return ends.length > 0 ? { type: 'passed', text } : { type: 'undecided', text: 'no write was acknowledged' };
}
