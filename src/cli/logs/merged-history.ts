/** Merges the log histories of several processes in order of time, and prints the lines. */

import { qualifier } from '../../base/notices/qualifier.ts';
import { displayWidth } from '../../base/text/display-width.ts';
import { timeOfDay } from '../../base/text/time-of-day.ts';
import { ClockSteps, orderAfter } from '../../supervisor/history/clock-steps.ts';
import { requestedExitNote } from '../../supervisor/history/exit-notes.ts';
import type { HistoryRecord, HistoryStream } from '../../supervisor/history/format.ts';
import { HistoryReader } from '../../supervisor/history/reader.ts';
import { readUnfinished } from '../../supervisor/history/unfinished.ts';
import {
  linePrefix,
  type OutputStyle,
  prefixLines,
  prefixLinesForTerminal,
} from '../../supervisor/output/line-format.ts';
import { LinePattern } from '../../supervisor/output/line-pattern.ts';
import { eventRecord, lineRecords } from '../../supervisor/output/ndjson-format.ts';
import { restsAfterMs } from '../../supervisor/output/pending-line.ts';
import type { Values } from '../command-line/flags.ts';
import type { lineFlags } from '../command-line/shared-flags.ts';
import { complain } from '../output/complain.ts';
import { lineStyle, outputTaken, type StyleValues } from '../output/output.ts';
import { warn } from '../output/warn.ts';

export type LineValues = Values<typeof lineFlags>;

/** How many lines are printed at once. */
const batchLines = 4096;
const batchBytes = 1024 * 1024;

export interface HistoryLine {
  readonly timeMs: number;
  readonly name: string;
  readonly stream: HistoryStream;
  /** The line with its newline. */
  readonly bytes: Buffer;
  /** The process has not printed that newline yet. The whole line follows when the process has printed the newline. */
  readonly isUnfinished?: true;
}

/** Returns the wanted lines, in their order. It gets many at once, because the time limit of a pattern costs a thread. */
export type LineFilter = (lines: readonly HistoryLine[]) => readonly HistoryLine[];

export class MergedHistory {
  readonly #folder: string;
  readonly #readers = new Map<string, HistoryReader>();
  #hasBegun = false;
  /**
   * The unfinished lines that have been yielded, as the time at which each line last changed, keyed by stream and name.
   */
  readonly #unfinished = new Map<string, number>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Adds a process, beginning with its oldest line. */
  add(name: string): void {
    if (!this.#readers.has(name)) this.#readers.set(name, new HistoryReader(this.#folder, name));
  }

  get names(): string[] {
    return [...this.#readers.keys()];
  }

  /** Skips what is before the last `count` lines that are `wanted`, or before `sinceMs`. Call this before the first read. */
  seekBack(count: number, sinceMs: number, wanted: LineFilter): void {
    for (const reader of this.#readers.values()) {
      reader.seekBack(count, sinceMs, (record) => wanted(linesOf(reader.name, record)).length);
    }
  }

  /**
   * Yields the new lines of all processes, a piece at a time, and then the unfinished lines. The first call yields
   * everything that is kept. Later calls leave out unfinished lines that still grow, such as progress bars.
   */
  *lines(): Generator<HistoryLine, void> {
    const untilMs = this.#hasBegun ? Date.now() - restsAfterMs : Number.POSITIVE_INFINITY;
    yield* this.#wholeLines();
    for (const name of this.#readers.keys()) {
      for (const { timeMs, stream, block } of readUnfinished(this.#folder, name)) {
        if (timeMs > untilMs || this.#unfinished.get(stream + name) === timeMs) continue;
        this.#unfinished.set(stream + name, timeMs);
        yield { timeMs, name, stream, bytes: block, isUnfinished: true };
      }
    }
  }

  *#wholeLines(): Generator<HistoryLine, void> {
    const heads: Head[] = [];
    for (const reader of this.#readers.values()) {
      // What is new later on comes a moment after it was written, and needs no second look.
      const steps = this.#hasBegun ? new ClockSteps() : reader.stepsAhead();
      const head = headOf(reader.name, reader.records(), steps);
      if (head !== null) heads.push(head);
    }
    this.#hasBegun = true;
    for (;;) {
      const [first, ...others] = heads;
      if (first === undefined) return;
      const head = others.reduce((earliest, one) => (one.orderMs < earliest.orderMs ? one : earliest), first);
      yield* linesOf(head.name, head.record);
      if (!advance(head)) heads.splice(heads.indexOf(head), 1);
    }
  }
}

/** The next record of one process. */
interface Head {
  readonly name: string;
  readonly records: Iterator<HistoryRecord, void>;
  record: HistoryRecord;
  /** The number of the record, counted from 0. */
  at: number;
  /** The order of the record, before the steps of the clock that follow the record. */
  reachedMs: number;
  readonly steps: ClockSteps;
  orderMs: number;
}

/** Returns the first of the records, or null if there is none. */
function headOf(name: string, records: Iterator<HistoryRecord, void>, steps: ClockSteps): Head | null {
  const first = records.next();
  if (first.done) return null;
  const { timeMs } = first.value;
  return { name, records, record: first.value, at: 0, reachedMs: timeMs, steps, orderMs: steps.limited(0, timeMs) };
}

/** Goes on to the next record. Returns false if there is none. */
function advance(head: Head): boolean {
  const next = head.records.next();
  if (next.done) return false;
  head.record = next.value;
  head.at++;
  head.reachedMs = orderAfter(head.reachedMs, next.value.timeMs);
  head.orderMs = head.steps.limited(head.at, head.reachedMs);
  return true;
}

/**
 * Prints the last `count` lines, or all if `count` is null. Holds at most twice as many, or a batch, at a time, and
 * waits for slow readers.
 */
export async function showLines(
  lines: Iterable<HistoryLine>,
  wanted: LineFilter,
  count: number | null,
  print: (lines: readonly HistoryLine[]) => void,
): Promise<void> {
  let kept: HistoryLine[] = [];
  const keptMax = count === null ? batchLines : Math.max(batchLines, 2 * count);
  for (const batch of batchesOf(lines)) {
    kept.push(...wanted(batch));
    if (kept.length < keptMax) continue;
    if (count !== null) kept = last(kept, count);
    else {
      print(kept);
      kept = [];
      await outputTaken();
    }
  }
  print(count === null ? kept : last(kept, count));
}

/** A batch is decoded at once, so it is limited in bytes too. */
function* batchesOf(lines: Iterable<HistoryLine>): Generator<readonly HistoryLine[], void> {
  let batch: HistoryLine[] = [];
  let bytes = 0;
  for (const line of lines) {
    bytes += line.bytes.length;
    if (batch.push(line) < batchLines && bytes < batchBytes) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  yield batch;
}

function last(lines: HistoryLine[], count: number): HistoryLine[] {
  return lines.slice(Math.max(0, lines.length - count));
}

function linesOf(name: string, { timeMs, stream, block }: HistoryRecord): HistoryLine[] {
  // The supervisor does not print this note, which only the dashboard's filter needs.
  if (stream === 'n' && block.toString() === `${requestedExitNote}\n`) return [];
  const lines: HistoryLine[] = [];
  for (let from = 0; from < block.length;) {
    const end = block.indexOf(0x0a, from);
    const to = end < 0 ? block.length : end + 1;
    lines.push({ timeMs, name, stream, bytes: block.subarray(from, to) });
    from = to;
  }
  return lines;
}

/** Returns the filter of `--grep` and `sinceMs` (since the Unix epoch). */
export function wantedLines(sinceMs: number, { grep }: Pick<LineValues, 'grep'>): LineFilter {
  const recent: LineFilter = (lines) => lines.filter(({ timeMs }) => timeMs >= sinceMs);
  if (grep === null) return recent;
  const pattern = new LinePattern(grep);
  let hasWarned = false;
  return (all) => {
    const lines = recent(all);
    const texts = lines.map(({ bytes }) => bytes.toString('utf8', 0, bytes.length - 1));
    const results = texts.every((text) => pattern.isQuickOn(text)) ? [] : pattern.testAll(texts);
    return lines.filter(({ name }, at) => {
      const [text = '', result = 'undecided'] = [texts[at], results[at]];
      // Hard lines may have used up the time of the whole batch.
      const found = result === 'undecided' ? pattern.test(text) : result;
      if (found === 'undecided' && !hasWarned) {
        hasWarned = true;
        warn(qualifier('other-command', `lines of ${name} are left out, because ${pattern.tooSlowOn(text)}`));
      }
      return found === 'match';
    });
  };
}

/** Returns the style of the output. The position of a name in `names` decides its colour. */
export function styleOf(names: readonly string[], flags: StyleValues): OutputStyle | 'ndjson' {
  const style = lineStyle(flags);
  return style === 'ndjson' ? style : { ...style, nameWidth: Math.max(...names.map(displayWidth)) };
}

export function printLines(
  lines: readonly HistoryLine[],
  names: readonly string[],
  style: OutputStyle | 'ndjson',
): void {
  if (style === 'ndjson') {
    if (lines.length > 0) process.stdout.write(Buffer.concat([...blocksOf(lines).map(recordsOf)]));
    return;
  }
  const format = style.contained ? prefixLinesForTerminal : prefixLines;
  let prefix = '';
  const text = lines.map(({ timeMs, name, stream, bytes }, at) => {
    if (style.isBare === true && stream === 'n') {
      complain(`${name}: ${bytes.toString().trimEnd()}`);
      return '';
    }
    const before = lines[at - 1];
    if (before?.timeMs !== timeMs || before.name !== name) {
      prefix = linePrefix(name, names.indexOf(name), timeOfDay(timeMs), style);
    }
    return format(bytes, prefix);
  });
  if (text.length > 0) process.stdout.write(text.join(''), 'latin1');
}

/** Joins the lines of output that have one time, process and stream, because their records share those fields. */
function* blocksOf(lines: readonly HistoryLine[]): Generator<HistoryLine, void> {
  let from = 0;
  for (const [at, line] of lines.entries()) {
    const next = lines[at + 1];
    const isAlike = next?.timeMs === line.timeMs && next.name === line.name && next.stream === line.stream;
    if (isAlike && line.stream !== 'n' && !line.isUnfinished && !next.isUnfinished) continue;
    yield { ...line, bytes: Buffer.concat(lines.slice(from, at + 1).map(({ bytes }) => bytes)) };
    from = at + 1;
  }
}

/** Returns the records that `start --output ndjson` would print, without what the files do not keep. */
function recordsOf({ timeMs, name, stream, bytes, isUnfinished }: HistoryLine): Buffer {
  const head = { time: new Date(timeMs), monotonicMs: null, process: name };
  const kind = stream === 'e' ? 'stderr' : 'stdout';
  if (stream !== 'n' && isUnfinished !== true) return lineRecords(bytes, head, null, kind);
  const text = bytes.toString('utf8', 0, bytes.length - 1);
  return eventRecord(text, head, stream === 'n' ? { type: 'note' } : { type: 'unfinished-line', stream: kind });
}
