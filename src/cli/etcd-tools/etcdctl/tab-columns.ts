/** Aligns columns with tabs, as Go's text/tabwriter does for the help of etcdctl. Pure. */

const tabWidth = 8;

/**
 * Replaces the tabs of a text by as many as align its columns. A column consists of the cells that stand at the same place in consecutive
 * lines. The last cell of a line belongs to none.
 */
export function alignColumns(text: string): string {
  const lines = text.split('\n').map((line) => line.split('\t'));
  const widths: number[][] = lines.map(() => []);
  measure(lines, widths, 0, lines.length, 0);
  return lines.map((cells, i) => cells.map((cell, j) => cell + tabsAfter(cell, widths[i]?.[j])).join('')).join('\n');
}

/** Sets the widths of this column and those after it in the lines from `start` to `end`. */
function measure(lines: readonly string[][], widths: number[][], start: number, end: number, column: number): void {
  for (let from = start; from < end; from++) {
    let to = from;
    let longest = 0;
    for (; to < end && (lines[to]?.length ?? 0) > column + 1; to++) {
      longest = Math.max(longest, [...(lines[to]?.[column] ?? '')].length);
    }
    if (to === from) continue;
    const width = Math.ceil((longest + 1) / tabWidth) * tabWidth;
    for (let i = from; i < to; i++) widths[i]?.push(width);
    measure(lines, widths, from, to, column + 1);
    from = to;
  }
}

function tabsAfter(cell: string, width: number | undefined): string {
  return width === undefined ? '' : '\t'.repeat(Math.ceil((width - [...cell].length) / tabWidth));
}
