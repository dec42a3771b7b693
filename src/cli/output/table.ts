/** Formats tables for commands. Columns are as wide as their longest cell, and two blanks apart. Pure. */

import { displayWidth } from '../../base/text/display-width.ts';
import { plainText } from '../../base/text/plain-text.ts';

/** Returns one line for each row. All rows must have as many cells as the first. */
export function tableLines(cells: readonly (readonly string[])[]): string[] {
  const rows = cells.map((row) => row.map(plainText));
  const widths = rows[0]?.map((_, column) => Math.max(...rows.map((row) => displayWidth(row[column] ?? '')))) ?? [];
  return rows.map((row) =>
    row
      .map((cell, column) => cell + ' '.repeat((widths[column] ?? 0) - displayWidth(cell)))
      .join('  ')
      .trimEnd(),
  );
}
