/** The part of the log that is on the screen. It follows the end, or stands still at a line while more lines arrive. */
import type { LineLayout, Row } from './line-layout.ts';
import type { MergedCursor, MergedLines } from './merged-lines.ts';
import { type LinePlace, type LogProcess, type ShownLines, samePlace } from './shown-lines.ts';

/** Where the screen begins if it does not follow the end: at this row of this line. */
interface Top {
  readonly place: LinePlace;
  readonly row: number;
}

export class Viewport {
  readonly #lines: ShownLines;
  readonly #layout: LineLayout;
  readonly #onFollow: () => void;
  /** Null while the screen follows the end. */
  #top: Top | null = null;
  /** Where the lines of each process ended when the screen stopped following. */
  #seen: ReadonlyMap<LogProcess, number> = new Map();
  /** Whether `home` was the last move, and a running scan may still find an older line. */
  #isHomePending = false;
  #height = 1;
  #rows: readonly Row[] = [];

  /** `onFollow` is called whenever the screen goes to the end. */
  constructor(lines: ShownLines, layout: LineLayout, onFollow: () => void) {
    this.#lines = lines;
    this.#layout = layout;
    this.#onFollow = onFollow;
  }

  get isFollowing(): boolean {
    return this.#top === null;
  }

  get height(): number {
    return this.#height;
  }

  /** The rows of the last frame. */
  get rows(): readonly Row[] {
    return this.#rows;
  }

  /** Whether the last frame had a row of this line. */
  shows(place: LinePlace): boolean {
    return this.#rows.some((row) => samePlace(row.place, place));
  }

  /** Fills a frame of this height with rows, as far as there are any, and returns them. */
  fill(height: number): readonly Row[] {
    this.#height = height;
    if (this.#isHomePending) this.home();
    const merged = this.#lines.shown();
    this.#rows = this.#top === null ? this.#rowsBefore(merged.atEnd(), height) : this.#rowsFrom(merged, this.#top);
    const first = this.#rows[0];
    if (this.#top !== null && first !== undefined) this.#top = { place: first.place, row: first.row };
    return this.#rows;
  }

  /** Returns the last `count` rows before the cursor. */
  #rowsBefore(cursor: MergedCursor, count: number): readonly Row[] {
    const lines: (readonly Row[])[] = [];
    let found = 0;
    while (found < count) {
      const place = cursor.previous();
      if (place === null) break;
      const rows = this.#layout.rowsOf(this.#lines.placeOf(place));
      lines.push(rows);
      found += rows.length;
    }
    return lines
      .reverse()
      .flat()
      .slice(Math.max(0, found - count));
  }

  #rowsFrom(merged: MergedLines, top: Top): readonly Row[] {
    const cursor = this.#lines.cursorAt(merged, top.place);
    const before = cursor.copy();
    const rows: Row[] = [];
    let skip = top.row;
    while (rows.length < this.#height) {
      const place = cursor.next();
      if (place === null) break;
      const linePlace = this.#lines.placeOf(place);
      const own = this.#layout.rowsOf(linePlace);
      // The line at the top may not be shown any more.
      rows.push(...own.slice(samePlace(linePlace, top.place) ? Math.min(skip, own.length - 1) : 0));
      skip = 0;
    }
    if (rows.length >= this.#height) return rows.slice(0, this.#height);
    const first = rows[0];
    const hidden = first !== undefined && first.row > 0 ? this.#layout.rowsOf(first.place).slice(0, first.row) : [];
    const missing = this.#height - rows.length;
    const above = [...this.#rowsBefore(before, Math.max(0, missing - hidden.length)), ...hidden];
    return [...above.slice(Math.max(0, above.length - missing)), ...rows];
  }

  /** Returns how many lines have arrived since the screen stopped following. */
  newLines(): number {
    if (this.#top === null) return 0;
    const merged = this.#lines.unfolded();
    const seen = this.#lines.processes.map((process) => this.#seen.get(process) ?? 0);
    return merged.count - merged.countBefore(merged.atPositions([...seen, this.#lines.marks.end]));
  }

  /** Returns how many lines there are, including folded ones, and how many of them are above the screen. */
  extent(): { readonly above: number; readonly count: number } {
    const merged = this.#lines.unfolded();
    const first = this.#rows[0];
    return {
      above: first === undefined ? 0 : merged.countBefore(this.#lines.cursorAt(merged, first.place)),
      count: merged.count,
    };
  }

  follow(): void {
    this.#isHomePending = false;
    this.#top = null;
    this.#onFollow();
  }

  /** Stops following and stands still at this place. */
  pause(): void {
    const first = this.#rows[0];
    if (this.#top !== null || first === undefined) return;
    this.#stand({ place: first.place, row: first.row });
  }

  #stand(top: Top): void {
    this.#isHomePending = false;
    if (this.#top === null) {
      this.#seen = new Map(this.#lines.processes.map((process) => [process, process.history.end]));
    }
    this.#top = top;
  }

  /** Shows the line at the top from its first row on. Call this when lines have got other rows. */
  toLineStart(): void {
    if (this.#top !== null) this.#top = { place: this.#top.place, row: 0 };
  }

  /** Scrolls by rows, down if positive. Beyond the last row it follows the end. */
  scroll(rows: number): void {
    this.#isHomePending = false;
    if (rows === 0 || (this.#top === null && rows > 0)) return;
    this.pause();
    const top = this.#top;
    if (top === null) return;
    const merged = this.#lines.shown();
    const cursor = this.#lines.cursorAt(merged, top.place);
    if (rows < 0) this.#scrollUp(cursor, top, -rows);
    else this.#scrollDown(merged, cursor, top, rows);
  }

  #scrollUp(cursor: MergedCursor, top: Top, rows: number): void {
    if (top.row >= rows) {
      this.#top = { place: top.place, row: top.row - rows };
      return;
    }
    let left = rows - top.row;
    let reached: Top = { place: top.place, row: 0 };
    for (let place = cursor.previous(); place !== null; place = cursor.previous()) {
      const linePlace = this.#lines.placeOf(place);
      const height = this.#layout.heightOf(linePlace);
      reached = { place: linePlace, row: Math.max(0, height - left) };
      if (height >= left) break;
      left -= height;
    }
    this.#top = reached;
  }

  #scrollDown(merged: MergedLines, cursor: MergedCursor, top: Top, rows: number): void {
    const below = cursor.copy();
    let left = rows + top.row;
    for (let place = cursor.next(); place !== null; place = cursor.next()) {
      const linePlace = this.#lines.placeOf(place);
      const height = this.#layout.heightOf(linePlace);
      if (height > left) {
        this.#top = { place: linePlace, row: left };
        if (this.#reachesEnd(merged.at(place), left)) this.follow();
        return;
      }
      left -= height;
    }
    if (below.next() !== null) this.follow();
  }

  /** Whether fewer rows follow than there is room for. */
  #reachesEnd(cursor: MergedCursor, hiddenRows: number): boolean {
    let rows = -hiddenRows;
    for (let place = cursor.next(); place !== null; place = cursor.next()) {
      rows += this.#layout.heightOf(this.#lines.placeOf(place));
      if (rows >= this.#height) return false;
    }
    return true;
  }

  /** Scrolls by pages, which have a row in common. */
  page(pages: number): void {
    this.scroll(pages * Math.max(1, this.#height - 1));
  }

  /** Goes to the oldest line. */
  home(): void {
    this.#standAfter(this.#lines.shown().atStart());
    this.#isHomePending = this.#lines.isBehind;
  }

  /** Goes to the first line of this time or later. Returns false if there is none. */
  jumpToTime(timeMs: number): boolean {
    return this.#standAfter(this.#lines.shown().atTime(timeMs));
  }

  /** Stands still at the line after the cursor, or where it is if there is none. */
  #standAfter(cursor: MergedCursor): boolean {
    this.pause();
    const place = cursor.next();
    if (place !== null) this.#stand({ place: this.#lines.placeOf(place), row: 0 });
    return place !== null;
  }

  /** Goes to the mark before or after the first line of the screen. Returns false if there is none. */
  jumpToMark(direction: 1 | -1): boolean {
    const first = this.#rows[0];
    if (first === undefined) return false;
    const cursor = this.#lines.cursorAt(this.#lines.onlyMarks(), first.place);
    let place = direction === 1 ? cursor.next() : cursor.previous();
    if (place !== null && direction === 1 && samePlace(this.#lines.placeOf(place), first.place)) place = cursor.next();
    if (place === null) return false;
    this.pause();
    this.#stand({ place: this.#lines.placeOf(place), row: 0 });
    return true;
  }

  /** Scrolls no more than needed. A visible line stays where it is, and any other comes to a third of the screen. */
  reveal(place: LinePlace): void {
    this.pause();
    if (this.shows(place)) return;
    const cursor = this.#lines.cursorAt(this.#lines.shown(), place);
    this.#scrollUp(cursor, { place, row: 0 }, Math.floor(this.#height / 3));
  }
}
