/** The panel with the sentences of a scenario that plays in the dashboard. Pure. */
import { plainText } from '../../base/plain-text.ts';
import type { Narration } from '../source.ts';
import type { PanelView } from '../tour/panel.ts';
import { wrapLine } from '../tour/wrap.ts';
import { titleLine } from './chrome.ts';
import { span } from './line.ts';

/** Steps may follow faster than anybody reads, so the earlier sentences stay above the newest for as long as they fit. */
export function narrationView(
  { title, sentences }: Narration,
  { width, height }: { readonly width: number; readonly height: number },
): PanelView {
  const lines = sentences.flatMap((sentence, at) => {
    const isNewest = at === sentences.length - 1;
    const wrapped = wrapLine([span(plainText(sentence), isNewest ? 'title' : 'dim')], Math.max(1, width - 2));
    return wrapped.map((line, row) => [span(isNewest && row === 0 ? '▸ ' : '  ', 'accent'), ...line]);
  });
  return {
    title: titleLine(plainText(title), [], width, false),
    lines: lines.slice(Math.max(0, lines.length - (height - 1))),
  };
}
