/** Lays out one log line as rows of the pane, with time, name, level and message, cut or wrapped. Pure. */

import { characterAt, displayWidth } from '../../base/text/display-width.ts';
import { exactTimeOfDay, timeOfDay } from '../../base/text/time-of-day.ts';
import { processStyle, type StyleName, type Theme } from '../theme.ts';
import { padTo, shortName } from '../view-model/line.ts';
import type { StoredLine } from './file-index.ts';
import type { Level } from './level.ts';
import { lineSpans } from './line-text.ts';
import { type MemberNames, withNames } from './member-names.ts';
import {
  columnsFrom,
  type Highlight,
  oneColumnEach,
  paintRange,
  partsOf,
  type Range,
  type StyledLine,
  styledLine,
  wrapped,
} from './styled-line.ts';

/** How lines are laid out. */
export interface RowOptions {
  readonly width: number;
  /** Whether all lines are wrapped in full. */
  readonly wrap: boolean;
  /** Otherwise, how many rows a line may take before it is cut. The default is 1. */
  readonly rowsMax?: number;
  /** The same for a JSON record with a stack trace. The default is `rowsMax`. */
  readonly traceRowsMax?: number;
  /** Whether routine lines are left out. If not, JSON records below the level `error` keep to one row. */
  readonly isBrief?: boolean;
  /** Whether JSON records are shown as they were written. */
  readonly raw: boolean;
  /** How many columns of the message are left out on the left. Only for lines that are not wrapped. */
  readonly offset: number;
  /** The columns for names. */
  readonly nameWidth: number;
  /** Members whose names stand in for their ids, unless lines are shown as they were written. */
  readonly members: MemberNames;
}

/** What is known about a line and its process. */
export interface LineFacts extends StoredLine {
  readonly name: string;
  readonly colourIndex: number;
  /** The default is `none`. */
  readonly level?: Level;
  /** etcd adds a stack trace to every error, which is not worth a row. */
  readonly isEtcd?: boolean;
  /** How many identical lines it stands for. The default is 1. */
  readonly count?: number;
}

export interface LineRows {
  readonly facts: LineFacts;
  readonly level: Level;
  readonly body: StyledLine;
  /** The parts of the body, one for each row. */
  readonly ranges: readonly Range[];
}

/** How a row stands out. */
export interface RowMarks {
  readonly highlights: readonly Highlight[];
  /** True if the line matches, even if only in a part that is not shown. */
  readonly matches: boolean;
  readonly selected: boolean;
}

/** If there are fewer columns than this, the time is left out … */
const timeWidthMin = 50;
/** … and from this many on it has milliseconds. */
const millisecondsWidthMin = 110;
const nameColumnsMax = 16;
/** The message has at least this many columns. If necessary, everything else is left out. */
const bodyWidthMin = 20;

/** Returns how many columns names take. */
export function nameColumns(names: readonly string[], width: number): number {
  const widest = Math.max(0, ...names.map(displayWidth));
  return Math.min(widest, nameColumnsMax, Math.max(0, Math.floor(width / 4)));
}

export function lineRows(facts: LineFacts, options: RowOptions): LineRows {
  const { bytes, length, stream, count = 1 } = facts;
  const level = stream === 'n' ? 'note' : (facts.level ?? 'none');
  const written = bytes.toString('utf8');
  // An etcd gets a PORT like any process, but listens where its flags say.
  const hasIdlePort = stream === 'n' && facts.isEtcd === true && !options.raw;
  const text = hasIdlePort ? written.replace(/^(Starting .+) on port \d+$/, '$1') : written;
  const cut = length > bytes.length ? [{ text: ` … ${length} bytes`, style: 'dim' as const, sgr: '' }] : [];
  const spans = lineSpans(text, options.raw || stream === 'n').map((span) => ({
    ...span,
    text: options.raw ? span.text : withNames(span.text, options.members),
    style: span.style === 'text' && span.sgr === '' ? (messageStyles[level] ?? 'text') : span.style,
  }));
  // The count comes first, because the end of a line is often cut off.
  const repeats = count > 1 ? [{ text: `×${count} `, style: 'accent' as const, sgr: '' }] : [];
  const body = styledLine([...repeats, ...spans, ...cut]);
  const bodyWidth = options.width - prefixWidth(options);
  const isRoutine = options.isBrief !== true && text.startsWith('{') && level !== 'error';
  const { wrap, offset } = options;
  // A note ends with its remedy, so it is never cut off.
  const { rowsMax = 1, traceRowsMax = rowsMax } = stream === 'n' ? { rowsMax: Infinity } : options;
  if (wrap) return { facts, level, body, ranges: wrapped(body, bodyWidth, bodyWidth) };
  if (isRoutine || offset > 0) return { facts, level, body, ranges: [visible(body, offset, bodyWidth)] };
  const [start = { from: 0, to: 0 }, ...trace] = partsOf(body);
  const traceRows = facts.isEtcd === true ? 0 : Math.min(trace.length, traceRowsMax - 1);
  // The fields leave at least half of the rows to the stack trace.
  const startRows = Math.min(rowsMax, Math.max(1, traceRowsMax - Math.min(traceRows, Math.floor(traceRowsMax / 2))));
  const ranges = firstRows(body, start, bodyWidth, startRows);
  for (const part of trace.slice(0, traceRows))
    if (ranges.length < traceRowsMax)
      ranges.push(...firstRows(body, part, bodyWidth, Math.min(rowsMax, traceRowsMax - ranges.length)));
  return { facts, level, body, ranges };
}

/** Returns at most `count` rows of a part. They end after a space or a slash in their second half, so that a file's name stays whole. */
function firstRows(body: StyledLine, part: Range, width: number, count: number): Range[] {
  const rows: Range[] = [];
  const end = part.from + body.text.slice(part.from, part.to).trimEnd().length;
  for (let { from } = part; ;) {
    const to = Math.min(part.to, columnsFrom(body, from, width).to);
    if (to >= end || to === from || rows.length + 1 >= count) return [...rows, { from, to }];
    const row = body.text.slice(from, to);
    const length = Math.max(row.lastIndexOf(' '), row.lastIndexOf('/')) + 1;
    const next = length > row.length / 2 ? from + length : to;
    rows.push({ from, to: next });
    from = next;
  }
}

function visible(body: StyledLine, offset: number, width: number): Range {
  const from = offset === 0 ? 0 : columnsFrom(body, 0, offset).to;
  return { from, to: columnsFrom(body, from, width).to };
}

/** Returns how many columns there are before the message. */
export function prefixWidth(options: RowOptions): number {
  const width = timeText(0, options.width).length + (options.nameWidth > 0 ? options.nameWidth + 1 : 0) + 2;
  return options.width - width >= bodyWidthMin ? width : 0;
}

/** Paints row number `row` of a line. */
export function paintRow(rows: LineRows, row: number, options: RowOptions, marks: RowMarks, theme: Theme): string {
  const range = rows.ranges[row] ?? { from: 0, to: 0 };
  const prefix = prefixWidth(options);
  const paint = marks.selected ? selecting(theme) : theme;
  // Before the next line of a stack trace is a space, which no row has.
  const isWrapped = options.wrap || (rows.ranges[row + 1]?.from ?? Infinity) <= range.to + 1;
  const cut = isWrapped ? null : cutRange(rows.body, range, options.width - prefix, row);
  const body =
    cut === null
      ? wrappedBody(rows.body, range, options.width - prefix, marks, paint)
      : cutBody(rows.body, cut, marks, paint);
  if (prefix === 0) return body;
  if (row > 0) return paint.paint('text', ' '.repeat(prefix)) + body;
  const { timeMs, name, colourIndex } = rows.facts;
  const time = timeText(timeMs, options.width);
  const isSeen = marks.highlights.some(
    ({ from, to }) => to > (cut ?? range).from && from < (cut ?? rows.ranges.at(-1) ?? range).to,
  );
  const timeStyle = marks.matches && !isSeen ? (marks.highlights[0]?.style ?? 'match') : 'dim';
  return (
    (time === '' ? '' : paint.paint(timeStyle, time.trimEnd()) + paint.paint('text', ' ')) +
    (options.nameWidth === 0 ? '' : paint.paint(processStyle(colourIndex), `${padded(name, options.nameWidth)} `)) +
    paint.paint(levelStyles[rows.level], `${levelLetters[rows.level]} `) +
    body
  );
}

function wrappedBody(body: StyledLine, range: Range, width: number, { highlights }: RowMarks, theme: Theme): string {
  const isWhole = columnsFrom(body, range.from, width).to >= range.to;
  return isWhole ? paintRange(body, range, highlights, theme) : theme.paint('dim', '…');
}

/** The part of a message that is drawn, and where an ellipsis stands for the rest. */
interface CutRange extends Range {
  readonly cutLeft: boolean;
  readonly cutRight: boolean;
}

function cutRange(body: StyledLine, range: Range, width: number, row: number): CutRange {
  const cutLeft = row === 0 && range.from > 0 && range.to > range.from && width > 2;
  const cutRight = range.to < body.text.length;
  let from = cutLeft ? columnsFrom(body, range.from, 1).to : range.from;
  // At the end of a line, a wide character makes room for the ellipsis only as a whole.
  if (cutLeft && !cutRight && from === range.from) from += characterAt(body.text, from).length;
  const fitting = cutRight ? columnsFrom(body, from, Math.max(0, width - 1 - (cutLeft ? 1 : 0))).to : range.to;
  const to = Math.min(range.to, fitting);
  return { from, to: Math.max(from, to), cutLeft, cutRight };
}

function cutBody(body: StyledLine, cut: CutRange, { highlights }: RowMarks, theme: Theme): string {
  const ellipsis = theme.paint('dim', '…');
  return (cut.cutLeft ? ellipsis : '') + paintRange(body, cut, highlights, theme) + (cut.cutRight ? ellipsis : '');
}

/** Returns a theme in which everything but matches looks selected. */
function selecting(theme: Theme): Theme {
  return {
    name: 'mono', // so that a process's own colours do not hide it
    paint: (style, text) => theme.paint(style === 'match' || style === 'current-match' ? style : 'selected', text),
  };
}

/** Returns a mark across the pane. */
export function markRow(timeMs: number, width: number, theme: Theme): string {
  const text = `── mark ${timeOfDay(timeMs)} `;
  return theme.paint('accent', (text + '─'.repeat(Math.max(0, width - text.length))).slice(0, width));
}

const levelLetters: Readonly<Record<Level, string>> = {
  debug: 'D',
  info: ' ',
  none: ' ',
  warn: 'W',
  error: 'E',
  unknown: '?',
  note: '*',
};

const levelStyles: Readonly<Record<Level, StyleName>> = {
  debug: 'dim',
  info: 'dim',
  none: 'dim',
  warn: 'warn',
  error: 'bad',
  unknown: 'dim',
  note: 'accent',
};

/** The style of a message that has no colours of its own. */
const messageStyles: Readonly<Partial<Record<Level, StyleName>>> = { error: 'bad', note: 'accent' };

/** Returns the time with a space after it, or an empty text if there is no room. */
function timeText(timeMs: number, width: number): string {
  return width < timeWidthMin ? '' : `${width >= millisecondsWidthMin ? exactTimeOfDay(timeMs) : timeOfDay(timeMs)} `;
}

function padded(name: string, columns: number): string {
  if (oneColumnEach.test(name) && name.length <= columns) return name.padEnd(columns);
  return padTo(shortName(name, columns), columns);
}
