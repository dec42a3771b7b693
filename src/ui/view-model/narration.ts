/** The panel with the sentence of a scenario that plays in the dashboard. Pure. */
import { plainText } from '../../base/plain-text.ts';
import type { Narration } from '../source.ts';
import type { PanelView } from '../tour/panel.ts';
import { wrapLine } from '../tour/wrap.ts';
import { titleLine } from './chrome.ts';
import { span } from './line.ts';

export function narrationView(
  { title, sentence, notes, position }: Narration,
  { width, height }: { readonly width: number; readonly height: number },
): PanelView {
  const lines = [sentence, ...notes].flatMap((text, at) => {
    const wrapped = wrapLine([span(plainText(text), at === 0 ? 'title' : 'dim')], Math.max(1, width - 2));
    return wrapped.map((line, row) => [span(at === 0 && row === 0 ? '▸ ' : '  ', 'accent'), ...line]);
  });
  const isPaused = position !== undefined && !position.isPlaying && position.at + 1 < position.count;
  const right = position
    ? [span(`step ${position.at + 1} of ${position.count}${isPaused ? ', paused' : ''}`, 'warn')]
    : [];
  return { title: titleLine(plainText(title), right, width, false), lines: lines.slice(0, height - 1) };
}
