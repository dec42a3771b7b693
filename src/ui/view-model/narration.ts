/** The panel with the sentence of a scenario that plays in the dashboard. Pure. */
import { plainText } from '../../base/text/plain-text.ts';
import type { Narration } from '../source.ts';
import type { PanelView } from '../tour/panel.ts';
import { wrapLine } from '../tour/wrap.ts';
import { titleLine } from './chrome.ts';
import type { Size } from './layout.ts';
import { clip, type Line, printable, span } from './line.ts';

const indent = '  ';

export function narrationView(narration: Narration, { width, height }: Size): PanelView {
  const title = titleLine(plainText(narration.title), counterOf(narration), width, false);
  const room = height - 1;
  const lines = linesOf(narration, width);

  if (lines.length > room && narration.evidence !== undefined && room > 1) {
    const more = `${indent}… ${lines.length - room + 1} more lines: enlarge the terminal, or quit to read them`;
    return { title, lines: [...lines.slice(0, room - 1), [span(clip(more, width), 'dim')]] };
  }
  return { title, lines: lines.slice(0, room) };
}

/** Returns the height at which the panel shows all of a failure, or 0 for any other slide. */
export function evidenceRows(narration: Narration, width: number): number {
  return narration.evidence === undefined ? 0 : 1 + linesOf(narration, width).length;
}

function counterOf({ position, progress }: Narration): Line {
  if (progress !== undefined) return [span(`recording step ${progress.at + 1} of ${progress.count}`, 'warn')];
  if (position === undefined) return [];

  const isPaused = !position.isPlaying && position.at + 1 < position.count;
  return [span(`step ${position.at + 1} of ${position.count}${isPaused ? ', paused' : ''}`, 'warn')];
}

/** The evidence is clipped and not wrapped, so that its columns stay aligned. */
function linesOf({ sentence, notes, evidence = [] }: Narration, width: number): readonly Line[] {
  return [
    ...wrapped(sentence, 'title', width).map((line, row) => [span(row === 0 ? '▸ ' : indent, 'accent'), ...line]),
    ...evidence.map((text) => [span(clip(indent + printable(text), width))]),
    ...notes.flatMap((note) => wrapped(note, 'dim', width)).map((line) => [span(indent), ...line]),
  ];
}

function wrapped(text: string, style: 'title' | 'dim', width: number): readonly Line[] {
  return wrapLine([span(plainText(text), style)], Math.max(1, width - indent.length));
}
