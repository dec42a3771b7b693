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

/** Breaks the text of a cell into lines, so that the differences from the full width, squared, have the smallest sum. */
function cellLines(text: string): readonly string[] {
  const words = text.replaceAll('\n', ' ').split(' ');
  const width = cellWidth(text);
  /** The best way to break the words from each on: its cost, and where its second line begins. */
  const best: { readonly cost: number; readonly next: number }[] = [];
  for (let from = words.length - 1; from >= 0; from--) {
    if (displayWidth(words.slice(from).join(' ')) <= width) {
      best[from] = { cost: 0, next: words.length };
      continue;
    }
    for (let next = from + 1; next < words.length; next++) {
      const length = displayWidth(words.slice(from, next).join(' '));
      if (length > width) break;
      const cost = (width - length) ** 2 + (best[next]?.cost ?? 0);
      if (cost < (best[from]?.cost ?? Number.POSITIVE_INFINITY)) best[from] = { cost, next };
    }
  }
  const lines: string[] = [];
  for (let from = 0; from < words.length; ) {
    const next = best[from]?.next ?? words.length;
    lines.push(words.slice(from, next).join(' '));
    from = next;
  }
  return lines;
}
