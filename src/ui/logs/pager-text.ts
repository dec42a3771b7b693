/** Writes the log for a pager as `clusterctl logs` prints it. */
import { displayWidth } from '../../base/display-width.ts';
import { containedText, linePrefix } from '../../supervisor/output/line-format.ts';
import { writtenText } from './line-text.ts';
import type { MergedCursor } from './merged-lines.ts';
import { clock } from './row-view.ts';
import { factsOf, type ShownLines } from './shown-lines.ts';

/** The most lines that a pager gets. Half of them are before the screen. */
export const pagerLinesMax = 200_000;
/** How many lines are written at once. */
const pieceLines = 200;

/**
 * Yields the lines after the cursor in pieces, and moves the cursor. Lines are read as they are needed. Without `colour`, they lose their own
 * colours too.
 */
export function* pagerPieces(lines: ShownLines, cursor: MergedCursor, colour: boolean): Generator<string> {
  const names = lines.processes.map(({ history }) => history.name);
  const textOf = colour ? containedText : writtenText;
  const style = { colour, timestamps: true, nameWidth: Math.max(0, ...names.map(displayWidth)) };
  for (let left = pagerLinesMax; left > 0; left -= pieceLines) {
    let piece = '';
    for (let at = 0; at < pieceLines; at++) {
      const place = cursor.next();
      if (place === null) {
        yield piece;
        return;
      }
      const { process, line } = lines.placeOf(place);
      if (process === null) piece += `── mark ${clock(lines.marks.orderOf(line), false)} ──\n`;
      else {
        const { timeMs, name, colourIndex, bytes } = factsOf(process, line);
        const prefix = linePrefix(name, colourIndex, clock(timeMs, false), style);
        piece += `${prefix}${textOf(bytes.toString('utf8'))}\n`;
      }
    }
    yield piece;
  }
}
