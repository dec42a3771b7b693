/** Draws tables as the Go package tablewriter does for etcd's tools. Pure. */
import { displayWidth } from '../../../base/display-width.ts';

/** Cells are broken between words if they are wider than this. */
const cellWidthMax = 30;

/** Returns the table, with its header in capitals and its cells aligned to the right. */
export function asciiTable(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const titles = header.map(cellLines);
  const cells = rows.map((row) => row.map(cellLines));
  const widths = header.map((_, column) => Math.max(...[header, ...rows].map((row) => cellWidth(row[column] ?? ''))));
  const border = `+${widths.map((width) => `${'-'.repeat(width + 2)}+`).join('')}\n`;
  const head = rowText(titles, widths, (text, gap) => {
    const left = Math.floor(gap / 2);
    return ' '.repeat(left) + text.replaceAll('_', ' ').toUpperCase() + ' '.repeat(gap - left);
  });
  const body = cells.map((row) => rowText(row, widths, (text, gap) => ' '.repeat(gap) + text));
  return [border, head, border, ...body, border].join('');
}

function rowText(
  row: readonly (readonly string[])[],
  widths: readonly number[],
  align: (text: string, gap: number) => string,
): string {
  const height = Math.max(...row.map((lines) => lines.length));
  let text = '';
  for (let line = 0; line < height; line++) {
    const parts = widths.map((width, column) => {
      const part = row[column]?.[line] ?? '';
      return ` ${align(part, width - displayWidth(part))} |`;
    });
    text += `|${parts.join('')}\n`;
  }
  return text;
}

/** Returns how wide the lines of a cell may be. The cell has this width, even if all its lines are shorter. */
function cellWidth(text: string): number {
  return Math.max(Math.min(displayWidth(text), cellWidthMax), ...text.split(/[ \n]/).map(displayWidth));
}

/** Breaks the text of a cell into even lines: the squared gaps of all lines but the last have the smallest sum. */
function cellLines(text: string): readonly string[] {
  const words = text.split(/[ \n]/);
  const width = cellWidth(text);
  // While a word is laid out, layouts[n] is the best layout of what remains if n more words share its line.
  const layouts: { readonly lines: readonly string[]; readonly cost: number }[] = [{ lines: [], cost: 0 }];
  for (const start of [...words.keys()].reverse()) {
    const choices = layouts.slice(0, width + 1).flatMap(({ lines, cost }, more) => {
      const line = words.slice(start, start + more + 1).join(' ');
      const gap = width - displayWidth(line);
      return gap < 0 ? [] : { lines: [line, ...lines], cost: lines.length === 0 ? 0 : cost + gap ** 2 };
    });
    layouts.unshift(choices.reduce((best, choice) => (choice.cost < best.cost ? choice : best)));
  }
  return layouts[0]?.lines ?? [];
}
