/**
 * Measures and cuts rows of painted text (text with SGR sequences) by what is visible of them. slice-ansi would take 8 µs for a column, and
 * so a frame with the help open would take 60 ms instead of 4. Pure.
 */
import { characterAt, displayWidth } from '../../base/text/display-width.ts';

// biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
const sgr = /\x1b\[[\d;:]*m/g;
// biome-ignore lint/suspicious/noControlCharactersInRegex: sequences begin with one.
const pieces = /(\x1b\[[\d;:]*m)/;

export function plainText(row: string): string {
  return row.includes('\x1b') ? row.replace(sgr, '') : row;
}

export function visibleWidth(row: string): number {
  return displayWidth(plainText(row));
}

export function padRow(row: string, width: number): string {
  const missing = width - visibleWidth(row);
  return missing > 0 ? `${row}\x1b[0m${' '.repeat(missing)}` : row;
}

/** Returns the columns from `from` up to but not including `to`, in their styles. A wide character that is cut in half becomes a space. */
export function sliceRow(row: string, from: number, to: number): string {
  let style = '';
  let column = 0;
  let taken = '';
  let opened = false;
  for (const piece of row.split(pieces)) {
    if (piece.startsWith('\x1b[')) {
      style = /^.\[0*m$/s.test(piece) ? '' : style + piece;
      if (opened) taken += piece;
      continue;
    }
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the whole of ASCII is meant.
    if (/^[\x00-\x7f]*$/.test(piece)) {
      const part = piece.slice(Math.max(0, from - column), Math.max(0, to - column));
      if (part !== '' && !opened) taken += style;
      opened ||= part !== '';
      taken += part;
      column += piece.length;
      continue;
    }
    for (let at = 0, character = ''; at < piece.length; at += character.length) {
      character = characterAt(piece, at);
      const width = displayWidth(character);
      const next = column + width;
      if (next > from && column < to) {
        if (!opened) {
          taken += style;
          opened = true;
        }
        taken += column < from || next > to ? ' '.repeat(Math.min(next, to) - Math.max(column, from)) : character;
      }
      column = next;
    }
  }
  return taken === '' ? '' : `${taken}\x1b[0m`;
}

/** Replaces `width` columns of the row, from `column` on, with `over`. */
export function overlayRow(row: string, over: string, column: number, width: number, rowWidth: number): string {
  const under = padRow(row, rowWidth);
  return `${sliceRow(under, 0, column)}${padRow(over, width)}\x1b[0m${sliceRow(under, column + width, rowWidth)}`;
}
