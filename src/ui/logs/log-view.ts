/**
 * Draws the log, with what is searched for and selected. It decides everything that the pane draws, and knows no keys, no clock and no
 * terminal.
 */

import { displayWidth } from '../../base/text/display-width.ts';
import { timeOfDay } from '../../base/text/time-of-day.ts';
import { containedText, linePrefix } from '../../supervisor/output/line-format.ts';
import type { Theme } from '../theme.ts';
import { LineLayout, type Row } from './line-layout.ts';
import { writtenText } from './line-text.ts';
import type { MergedCursor, MergedLines } from './merged-lines.ts';
import { type LineFacts, type LineRows, lineRows, markRow, paintRow } from './row-view.ts';
import { LineSelection } from './selection.ts';
import { factsOf, type LinePlace, ShownLines, samePlace } from './shown-lines.ts';
import { type Highlight, matchesIn } from './styled-line.ts';
import { Viewport } from './viewport.ts';

export class LogView {
  readonly lines = new ShownLines();
  readonly layout = new LineLayout(this.lines);
  readonly selection = new LineSelection(this.lines);
  readonly viewport = new Viewport(this.lines, this.layout, () => this.selection.drop());
  /** Lines that have not ended yet. While the view follows the end, they are below all others. */
  unfinished: readonly LineFacts[] = [];
  /** Why no new lines arrive, if the history cannot be written. */
  historyError: string | undefined;
  /** Whether the mouse has extended the selection beyond the screen since the last frame. */
  #isBeyond = false;

  toggleWrap(): void {
    this.layout.toggleWrap();
    this.viewport.toLineStart();
  }

  toggleRaw(): void {
    this.layout.toggleRaw();
    this.lines.foldsRepeats = !this.layout.options.raw;
    this.viewport.toLineStart();
  }

  /** Draws at most `height` rows. `highlight` says whether to look for matches in them. */
  frame(width: number, height: number, theme: Theme, highlight: boolean): readonly string[] {
    const unfinished = this.#unfinishedIn(Math.floor(height / 2));
    this.layout.setSize(width, height);
    this.#isBeyond = false;
    const rows = this.viewport.fill(height - unfinished.length);
    const selected = this.selection.range(this.lines.shown());
    const { options } = this.layout;
    const whole = rows.map(({ place, rows, row }) => {
      if (rows === null) return markRow(this.lines.marks.orderOf(place.line), width, theme);
      const matches = this.#isFound(place);
      const highlights = highlight ? this.#highlights(place, rows, matches) : [];
      return paintRow(rows, row, options, { highlights, matches, selected: selected?.has(place) ?? false }, theme);
    });
    const plain = { highlights: [], matches: false, selected: false };
    const oneRow = { ...options, wrap: false, rowsMax: 1, traceRowsMax: 1 };
    return [...whole, ...unfinished.map((facts) => paintRow(lineRows(facts, oneRow), 0, oneRow, plain, theme))];
  }

  #unfinishedIn(rows: number): readonly LineFacts[] {
    const { hidden, filter } = this.lines;
    if (!this.viewport.isFollowing || filter !== null || rows === 0) return [];
    return this.unfinished.filter(({ name }) => !hidden.has(name)).slice(-rows);
  }

  #highlights(place: LinePlace, { body }: LineRows, isFound: boolean): readonly Highlight[] {
    const { search, filter } = this.lines;
    if (search !== null) {
      const style = samePlace(place, this.selection.current) ? 'current-match' : 'match';
      return isFound ? matchesIn(body, search.regex, style) : [];
    }
    return filter === null ? [] : matchesIn(body, filter.regex, 'match');
  }

  #isFound({ process, line }: LinePlace): boolean {
    return process !== null && this.lines.isFound(process, line);
  }

  /** Puts a mark after all lines up to this time. */
  mark(timeMs: number): void {
    this.lines.endFolds();
    this.lines.marks.add(Math.floor(timeMs));
  }

  /**
   * Goes to the next match in a direction, from the current one or else from the screen. After the last one it goes on from the other end.
   * Returns null if there is no match.
   */
  toMatch(direction: 1 | -1): { readonly wrapped: boolean } | null {
    const found = this.lines.found();
    const start = this.#searchStart(found, direction);
    let place = direction === 1 ? start.next() : start.previous();
    const wrapped = place === null;
    if (place === null) place = direction === 1 ? found.atStart().next() : found.atEnd().previous();
    if (place === null) return null;
    const match = this.lines.placeOf(place);
    this.selection.point(match);
    this.viewport.reveal(match);
    return { wrapped };
  }

  #searchStart(found: MergedLines, direction: 1 | -1): MergedCursor {
    const { rows } = this.viewport;
    const current = this.#currentOnScreen();
    const edge = direction === 1 ? rows[0] : rows.at(-1);
    const from = current ?? edge?.place;
    if (from === undefined) return direction === 1 ? found.atStart() : found.atEnd();
    const cursor = this.lines.cursorAt(found, from);
    // A search forwards leaves the current match behind, and one backwards may find the last line of the screen.
    const isPassed = current === null ? direction === -1 : direction === 1;
    if (isPassed && this.#isFound(from)) cursor.next();
    return cursor;
  }

  #currentOnScreen(): LinePlace | null {
    const { current } = this.selection;
    return current !== null && this.viewport.shows(current) ? current : null;
  }

  /** Returns the number of the match that the current line is, from 1, or 0 if it is none. */
  matchNumber(): { readonly number: number; readonly count: number } {
    const found = this.lines.found();
    const { count } = found;
    const { current } = this.selection;
    if (current === null || !this.#isFound(current)) return { number: 0, count };
    return { number: found.countBefore(this.lines.cursorAt(found, current)) + 1, count };
  }

  /** Starts a selection with the current line, or else with the last line on the screen. */
  select(): void {
    this.viewport.pause();
    const last = this.viewport.rows.findLast(({ rows }) => rows !== null);
    this.selection.begin(this.#currentOnScreen() ?? last?.place ?? null);
  }

  /** Returns the line in a row of the screen, or null if there is none. */
  lineAt(row: number): LinePlace | null {
    const pointed = this.viewport.rows[row];
    return pointed === undefined || pointed.rows === null ? null : pointed.place;
  }

  /** Starts a selection with this line. Returns false if it is null. */
  selectFrom(place: LinePlace | null): boolean {
    if (place === null) return false;
    this.viewport.pause();
    this.selection.begin(place);
    return true;
  }

  /**
   * Extends the selection to the line in a row. If the row is beyond the screen, extends it by one more line than there is to see, once for
   * each frame: several reports of the mouse can come before the next one.
   */
  extendTo(row: number): void {
    const { rows, height } = this.viewport;
    const isBeyond = row < 0 || row >= height;
    if (!this.selection.isActive || (isBeyond && this.#isBeyond)) return;
    this.#isBeyond = isBeyond;
    const pointed: Row | undefined = rows[Math.min(Math.max(0, row), rows.length - 1)];
    if (pointed !== undefined) this.selection.extendTo(pointed.place);
    if (isBeyond) this.extend(row < 0 ? -1 : 1);
  }

  /** Extends the selection by one line, down if positive. */
  extend(direction: 1 | -1): void {
    const { current, isActive } = this.selection;
    if (current === null || !isActive) return;
    const cursor = this.lines.cursorAt(this.lines.shown(), current);
    if (direction === 1) cursor.next();
    const place = direction === 1 ? cursor.next() : cursor.previous();
    if (place === null) return;
    const reached = this.lines.placeOf(place);
    this.selection.extendTo(reached);
    if (!this.viewport.shows(reached)) this.viewport.scroll(direction * this.layout.heightOf(reached));
  }

  /** Forgets the selection and the current line. Returns false if nothing was selected. */
  unselect(): boolean {
    const { isActive } = this.selection;
    this.selection.begin(null);
    return isActive;
  }

  /** Returns the lines for a pager in pieces, at most `pagerLinesMax`, and which of them is the first on the screen. */
  pagerText(colour: boolean): { readonly line: number; readonly pieces: Iterable<string> } {
    const shown = this.lines.unfolded();
    const first = this.viewport.rows[0];
    const cursor = first === undefined ? shown.atStart() : this.lines.cursorAt(shown, first.place);
    let line = 0;
    while (line < pagerLinesMax / 2 && cursor.previous() !== null) line++;
    return { line, pieces: pagerPieces(this.lines, cursor, colour) };
  }
}

/** The most lines that a pager gets. Half of them are before the screen. */
const pagerLinesMax = 200_000;
/** How many lines are written at once. */
const pieceLines = 200;

/**
 * Yields the lines after the cursor in pieces, and moves the cursor. Lines are read as they are needed. Without `colour`, they lose their own
 * colours too.
 */
function* pagerPieces(lines: ShownLines, cursor: MergedCursor, colour: boolean): Generator<string> {
  const names = lines.processes.map(({ history }) => history.name);
  const textOf = colour ? containedText : writtenText;
  const style = { colour, timestamps: true, nameWidth: Math.max(0, ...names.map(displayWidth)) };
  for (let left = pagerLinesMax; left > 0; left -= pieceLines) {
    let piece = '';
    for (let at = 0; at < pieceLines; at++) {
      const place = cursor.next();
      if (place === null) {
        yield piece;
        return;
      }
      const { process, line } = lines.placeOf(place);
      if (process === null) piece += `── mark ${timeOfDay(lines.marks.orderOf(line))} ──\n`;
      else {
        const { timeMs, name, colourIndex, bytes } = factsOf(process, line);
        const prefix = linePrefix(name, colourIndex, timeOfDay(timeMs), style);
        piece += `${prefix}${textOf(bytes.toString('utf8'))}\n`;
      }
    }
    yield piece;
  }
}
