/**
 * Works out what to send to the terminal so that it shows a frame: only the rows that differ from those on the screen. Pure but for its
 * memory of the screen.
 */
import { visibleWidth } from './ansi.ts';

/** Synchronized output (DEC mode 2026). A terminal that supports it shows the frame all at once, and others ignore it. */
const beginUpdate = '\x1b[?2026h';
const endUpdate = '\x1b[?2026l';

export class Painter {
  #shown: readonly string[] = [];
  #width = 0;

  /** Returns what to send, or an empty text if the terminal shows the frame already. Rows must have at most `width` columns. */
  paint(rows: readonly string[], width: number): string {
    const isOther = width !== this.#width || rows.length !== this.#shown.length;
    const changes: string[] = isOther ? ['\x1b[0m\x1b[2J'] : [];
    for (const [index, row] of rows.entries()) {
      if (!isOther && row === this.#shown[index]) continue;
      // The cursor still stands on the last character of a full row, so erasing would remove that character.
      const erase = !isOther && visibleWidth(row) < width ? '\x1b[K' : '';
      changes.push(`\x1b[${index + 1};1H\x1b[0m${row}\x1b[0m${erase}`);
    }
    this.#shown = rows;
    this.#width = width;
    return changes.length === 0 ? '' : beginUpdate + changes.join('') + endUpdate;
  }

  /** Call this when the terminal may show anything. The next frame is then sent completely. */
  forget(): void {
    this.#shown = [];
    this.#width = 0;
  }
}
