/** The screen of a process with a terminal, which is drawn in place of its log lines. Pure. */
import { characterAt } from '../../base/text/display-width.ts';
import type { Observation, ProcessFacts } from '../../supervisor/observe/model.ts';
import type { ScreenSnapshot } from '../../supervisor/process/leader.ts';
import { lineSpans } from '../logs/line-text.ts';
import { columnsFrom, type Highlight, paintRange, styledLine } from '../logs/styled-line.ts';
import type { Theme } from '../theme.ts';
import type { Size } from './layout.ts';
import type { UiState } from './ui-state.ts';

export interface ProcessScreen extends ScreenSnapshot {
  readonly name: string;
}

/** Returns the process whose screen is shown. A focused log pane shows lines instead, to scroll and search. */
export function processOnScreen({ typing, focus, logsOf }: UiState, { processes }: Observation): ProcessFacts | null {
  const name = typing ?? (focus === 'logs' ? null : logsOf);
  return processes.find((process) => process.name === name && process.tty) ?? null;
}

/** Paints the screen. If another viewer has made it larger than `size`, it is cropped, keeping the cursor's row. */
export function screenRows({ rows, cursor }: ScreenSnapshot, size: Size, isTyping: boolean, theme: Theme): string[] {
  const firstRow = Math.max(0, cursor.row + 1 - size.height);
  return rows.slice(firstRow, firstRow + size.height).map((row, index) => {
    const hasCursor = isTyping && cursor.isVisible && firstRow + index === cursor.row;
    const line = styledLine(lineSpans(hasCursor ? row + ' '.repeat(cursor.column + 1) : row, true));
    const highlights: Highlight[] = [];
    if (hasCursor) {
      const from = columnsFrom(line, 0, cursor.column).to;
      highlights.push({ from, to: from + characterAt(line.text, from).length, style: 'match' });
    }
    return paintRange(line, { from: 0, to: columnsFrom(line, 0, size.width).to }, highlights, theme);
  });
}
