/** Draws tables as the Go package tablewriter does for etcd's tools. Pure. */

import { displayWidth } from '../../../base/text/display-width.ts';
import type { Release } from '../../../etcd/releases.ts';

interface Look {
  /** The left end, the crossing and the right end of the lines above the header, below it, and at the end. */
  readonly rules: readonly [string, string, string];
  readonly across: string;
  readonly down: string;
  /** Cells are broken between words if they are wider than this. */
  readonly cellWidthMax: number;
}

const looks: Readonly<Record<Release['tableLines'], Look>> = {
  ascii: { rules: ['+++', '+++', '+++'], across: '-', down: '|', cellWidthMax: 30 },
  box: { rules: ['┌┬┐', '├┼┤', '└┴┘'], across: '─', down: '│', cellWidthMax: Number.POSITIVE_INFINITY },
};

/** Returns the table, with its header in capitals and its cells aligned to the right. */
export function tableText(
  header: readonly string[],
  rows: readonly (readonly string[])[],
  { tableLines }: Release,
): string {
  const { rules, across, down, cellWidthMax } = looks[tableLines];
  const linesOf = (text: string) => cellLines(text, cellWidth(text, cellWidthMax));
  const widths = header.map((_, column) =>
    Math.max(...[header, ...rows].map((row) => cellWidth(row[column] ?? '', cellWidthMax))),
  );
  const [top, middle, bottom] = rules.map(
    ([left, crossing, right]) => `${left}${widths.map((width) => across.repeat(width + 2)).join(crossing)}${right}\n`,
  );
  const head = rowText(header.map(linesOf), widths, down, (text, gap) => {
    const left = Math.floor(gap / 2);
    return ' '.repeat(left) + text.replaceAll('_', ' ').toUpperCase() + ' '.repeat(gap - left);
  });
  const body = rows.map((row) => rowText(row.map(linesOf), widths, down, (text, gap) => ' '.repeat(gap) + text));
  return [top, head, middle, ...body, bottom].join('');
}

function rowText(
  row: readonly (readonly string[])[],
  widths: readonly number[],
  down: string,
  align: (text: string, gap: number) => string,
): string {
  const height = Math.max(...row.map((lines) => lines.length));
  let text = '';
  for (let line = 0; line < height; line++) {
    const parts = widths.map((width, column) => {
      const part = row[column]?.[line] ?? '';
      return ` ${align(part, width - displayWidth(part))} ${down}`;
    });
    text += `${down}${parts.join('')}\n`;
  }
  return text;
}

/** Returns how wide the lines of a cell may be. The cell has this width, even if all its lines are shorter. */
function cellWidth(text: string, cellWidthMax: number): number {
  return Math.max(Math.min(displayWidth(text), cellWidthMax), ...text.split(/[ \n]/).map(displayWidth));
}

/** Breaks the text of a cell into even lines: the squared gaps of all lines but the last have the smallest sum. */
function cellLines(text: string, width: number): readonly string[] {
  const words = text.split(/[ \n]/);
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
