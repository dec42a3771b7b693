/** The current line, and the lines that are selected from there. */
import { writtenText } from './line-text.ts';
import type { MergedLines } from './merged-lines.ts';
import type { LinePlace, ShownLines } from './shown-lines.ts';

/** The most that is copied of a selection. */
const copyBytesMax = 256 * 1024;

interface SelectedRange {
  readonly from: LinePlace;
  /** The number of lines, including marks. */
  readonly count: number;
  has(place: LinePlace): boolean;
}

export class LineSelection {
  readonly #lines: ShownLines;
  #current: LinePlace | null = null;
  /** The other end of the selection. Null if nothing is selected. */
  #anchor: LinePlace | null = null;

  constructor(lines: ShownLines) {
    this.#lines = lines;
  }

  /** The match that was reached last, or the end of the selection that moves. */
  get current(): LinePlace | null {
    return this.#current;
  }

  get isActive(): boolean {
    return this.#anchor !== null;
  }

  /** Makes a line the current one, and selects nothing. */
  point(place: LinePlace): void {
    this.#current = place;
    this.#anchor = null;
  }

  /** Selects this line alone, or nothing if it is null. */
  begin(place: LinePlace | null): void {
    this.#current = place;
    this.#anchor = place;
  }

  extendTo(place: LinePlace): void {
    this.#current = place;
  }

  /** Selects nothing, but keeps the current line. */
  drop(): void {
    this.#anchor = null;
  }

  /** Returns the selected range, or null if nothing is selected. `shown` are all lines that are shown. */
  range(shown: MergedLines): SelectedRange | null {
    if (this.#current === null || this.#anchor === null) return null;
    const numberOf = (place: LinePlace) => shown.countBefore(this.#lines.cursorAt(shown, place));
    const [a, b] = [numberOf(this.#anchor), numberOf(this.#current)];
    return {
      from: a <= b ? this.#anchor : this.#current,
      count: Math.abs(b - a) + 1,
      has: (place) => {
        const number = numberOf(place);
        return number >= Math.min(a, b) && number <= Math.max(a, b);
      },
    };
  }

  /**
   * Returns the selected lines as they were written, joined by newlines and without escape sequences, up to `copyBytesMax`. If the first one is
   * longer than that, this is its beginning.
   */
  text(): { readonly text: string; readonly lines: number; readonly isCut: boolean } | null {
    const shown = this.#lines.shown();
    const range = this.range(shown);
    if (range === null) return null;
    const texts: string[] = [];
    let bytes = 0;
    const cursor = this.#lines.cursorAt(shown, range.from);
    for (let left = range.count; left > 0; left--) {
      const place = cursor.next();
      if (place === null) break;
      const { process, line } = this.#lines.placeOf(place);
      if (process === null) continue;
      const stored = process.history.read(line, copyBytesMax);
      bytes += stored.length + 1;
      if (bytes <= copyBytesMax || texts.length === 0) texts.push(writtenText(stored.bytes.toString('utf8')));
      if (bytes > copyBytesMax) return { text: texts.join('\n'), lines: texts.length, isCut: true };
    }
    return { text: texts.join('\n'), lines: texts.length, isCut: false };
  }
}
