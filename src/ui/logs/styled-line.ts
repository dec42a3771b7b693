/**
 * A text with styles that can be cut into rows of the screen by columns. Wide characters are never cut in half, and marks stay with their
 * character. Pure.
 */
import { characterAt, displayWidth, fitting } from '../../base/text/display-width.ts';
import type { StyleName, Theme } from '../theme.ts';
import type { LogSpan } from './line-text.ts';

/** A part of a text, in UTF-16 units. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** A range with another style than that of its spans. */
export interface Highlight extends Range {
  readonly style: StyleName;
}

export interface StyledLine {
  readonly text: string;
  /** In order. Each run ends at its `to`, and the last one at the end of the text. */
  readonly runs: readonly { readonly to: number; readonly style: StyleName; readonly sgr: string }[];
  /** The spaces in place of which a new row begins, in order. */
  readonly breaks: readonly number[];
  /** True if every character takes one column. */
  readonly isPlain: boolean;
}

const tabColumns = 8;
/** Matches text in which every character takes one column. */
export const oneColumnEach = /^[\x20-\x7e]*$/;

/** Joins spans. A tab becomes spaces up to the next tab stop. */
export function styledLine(spans: readonly LogSpan[]): StyledLine {
  const runs: { to: number; style: StyleName; sgr: string }[] = [];
  const breaks: number[] = [];
  let text = '';
  // The column is known only from tab to tab. What stands after the last tab is measured at the next one.
  let column = 0;
  let unmeasured = '';
  for (const span of spans) {
    if (span.startsRow) breaks.push(text.length);
    if (span.text.includes('\t')) {
      const parts = span.text.split('\t');
      const last = parts.pop() ?? '';
      for (const part of parts) {
        column += displayWidth(unmeasured + part);
        const blanks = tabColumns - (column % tabColumns);
        text += part + ' '.repeat(blanks);
        column += blanks;
        unmeasured = '';
      }
      text += last;
      unmeasured = last;
    } else {
      text += span.text;
      unmeasured += span.text;
    }
    runs.push({ to: text.length, style: span.style, sgr: span.sgr });
  }
  return { text, runs, breaks, isPlain: oneColumnEach.test(text) };
}

/** Returns how much of the text, beginning at `from`, fits into `columns` columns. */
export function columnsFrom(
  line: StyledLine,
  from: number,
  columns: number,
): { readonly to: number; readonly columns: number } {
  if (line.isPlain) {
    const to = Math.min(line.text.length, from + columns);
    return { to, columns: to - from };
  }
  return fitting(line.text, from, columns);
}

/** Returns the rows of the text, at least one. The first has `first` columns, and the others have `others`. */
export function wrapped(line: StyledLine, first: number, others: number): readonly Range[] {
  const rows: Range[] = [];
  for (const part of partsOf(line)) {
    let { from } = part;
    do {
      const { to } = columnsFrom(line, from, rows.length === 0 ? first : others);
      // A wide character in a row of one column gets the row to itself, but is not drawn there.
      const end = Math.min(part.to, to > from ? to : from + characterAt(line.text, from).length);
      rows.push({ from, to: end });
      from = end;
    } while (from < part.to);
  }
  return rows;
}

/** Returns the text between the breaks, at least one part. */
export function partsOf({ text, breaks }: StyledLine): readonly Range[] {
  return [...breaks, text.length].map((to, at) => ({ from: (breaks[at - 1] ?? -1) + 1, to }));
}

/** Paints a part of the text with its styles. */
export function paintRange(line: StyledLine, range: Range, highlights: readonly Highlight[], theme: Theme): string {
  let result = '';
  let at = range.from;
  let run = line.runs.findIndex(({ to }) => to > at);
  while (at < range.to && run >= 0) {
    const current = line.runs[run];
    if (current === undefined) break;
    const highlight = highlights.find(({ to }) => to > at);
    const isInside = highlight !== undefined && highlight.from <= at;
    const stop = highlight === undefined ? range.to : isInside ? highlight.to : highlight.from;
    const to = Math.min(range.to, current.to, stop);
    const text = line.text.slice(at, to);
    if (isInside) result += theme.paint(highlight.style, text);
    else if (current.sgr !== '' && theme.name !== 'mono') result += `\x1b[${current.sgr}m${text}\x1b[0m`;
    else result += theme.paint(current.style, text);
    at = to;
    if (current.to <= at) run++;
  }
  return result;
}

/** Returns where a pattern matches, in order and at most `matchesMax` times. Empty matches are left out. */
export function matchesIn(line: StyledLine, regex: RegExp, style: StyleName): readonly Highlight[] {
  const all = new RegExp(regex.source, `${regex.flags}g`);
  const found: Highlight[] = [];
  for (const match of line.text.matchAll(all)) {
    if (match[0] !== '') found.push({ from: match.index, to: match.index + match[0].length, style });
    if (found.length >= matchesMax) break;
  }
  return found;
}

/** The most matches on one line. Nobody sees more. */
const matchesMax = 500;
