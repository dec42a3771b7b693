/** What a failed test prints about its cluster, in `summary()` and in `clusterctl test`. Pure. */

import { counted } from '../base/text/english.ts';
import { plainText } from '../base/text/plain-text.ts';
import { maskPasswords } from '../base/text/shown-url.ts';
import { exactTimeOfDay } from '../base/text/time-of-day.ts';
import type { ProcessOutput } from '../chaos/result/result.ts';
import { crashErrorOf } from '../chaos/runner/logs/crash-error.ts';
import { readableLine } from '../supervisor/output/readable-line.ts';

export interface SummaryEvent {
  /** Unix time. */
  readonly atMs: number;
  readonly text: string;
  readonly isCrash?: boolean;
}

export interface SummaryOutput extends ProcessOutput {
  readonly isEtcd: boolean;
  readonly hasCrashed: boolean;
}

export interface SummaryForm {
  readonly linesMax: number;
  /** What has the output that the summary leaves out. */
  readonly logs: string;
}

const ofLibrary: SummaryForm = { linesMax: 30, logs: 'log()' };
/** The events leave this many lines to the output, if there is any. */
const outputLinesMin = 15;
const outputsMax = 7;

/** Returns the latest events and then the last lines of each output, crashes first, in about `linesMax` lines. */
export function summaryText(
  events: readonly SummaryEvent[],
  outputs: readonly SummaryOutput[],
  { linesMax, logs } = ofLibrary,
): string {
  const written = outputs
    .filter(({ lines }) => lines.length > 0)
    .toSorted((a, b) => Number(b.hasCrashed) - Number(a.hasCrashed));
  const timeline = eventLines(events, written.length === 0 ? linesMax : linesMax - outputLinesMin);

  const shown = written.slice(0, outputsMax);
  const omitted = written.slice(outputsMax).map(({ name }) => name);
  const linesEach = Math.floor((linesMax - timeline.length) / shown.length);
  const lines = [
    ...timeline,
    ...shown.flatMap((output) => outputLines(output, linesEach)),
    ...(omitted.length === 0 ? [] : [`… ${logs} has the output of ${omitted.join(', ')}`]),
  ];
  return plainText(lines.join('\n'));
}

/** The last crash is kept, even if many events follow it. */
function eventLines(events: readonly SummaryEvent[], count: number): readonly string[] {
  const lineOf = ({ atMs, text }: SummaryEvent) => `${exactTimeOfDay(atMs)}  ${maskPasswords(text)}`;
  const sorted = events.toSorted((a, b) => a.atMs - b.atMs);
  if (sorted.length <= count) return sorted.map(lineOf);

  const latest = sorted.slice(1 - count);
  const crash = sorted.findLast(({ isCrash }) => isCrash);
  const chosen = crash === undefined || latest.includes(crash) ? latest : [crash, ...latest.slice(1)];
  return [`… ${counted(sorted.length - chosen.length, 'earlier event')}`, ...chosen.map(lineOf)];
}

/** The error of a crash is kept, even if a long stack trace follows it. */
function outputLines({ name, lines, isEtcd, hasCrashed }: SummaryOutput, count: number): readonly string[] {
  const last = lines.slice(-count);
  const error = hasCrashed && lines.length > count ? crashErrorOf(lines) : undefined;
  const chosen = error === undefined || last.includes(error) ? last : [error, ...last.slice(1)];
  return chosen.map((line) => `${name} | ${readableLine(maskPasswords(line), isEtcd)}`);
}
