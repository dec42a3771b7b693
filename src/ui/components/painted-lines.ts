/**
 * Lines that are painted without Ink, which only lays out one character in place of each. Ink takes every text apart by characters and
 * styles, and that would cost more than everything else in a frame. Pure but for the lines that it holds.
 */
import { visibleWidth } from '../terminal/ansi.ts';

/** Marks come from the private use area. No text of ours that passes through Ink can contain one. */
const firstMark = 0xe000;
const marks = /([\ue000-\uf8ff])( *)/g;

export class PaintedLines {
  readonly #lines: string[] = [];

  /**
   * Returns a character, one column wide, that stands for the first column of `painted` until `fill`. The columns after it must be blank.
   */
  mark(painted: string): string {
    return String.fromCharCode(firstMark + this.#lines.push(painted) - 1);
  }

  /** Returns the row with the lines in place of their marks. */
  fill(row: string): string {
    return row.replace(marks, (_, mark: string, blanks: string) => {
      const painted = this.#lines[mark.charCodeAt(0) - firstMark] ?? '';
      if (blanks === '') return painted || ' ';
      const width = visibleWidth(painted);
      return width === 0 ? ` ${blanks}` : painted + blanks.slice(width - 1);
    });
  }
}
