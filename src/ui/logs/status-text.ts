/** Writes what the border of the pane says about it. Pure. */
import { displayWidth } from '../../base/text/display-width.ts';
import type { Theme } from '../theme.ts';
import { clip, printable, type Span } from '../view-model/line.ts';
import type { LogView } from './log-view.ts';
import type { Progress, ShownLines } from './shown-lines.ts';

export interface StatusNotes {
  /** The result of the last key, or an empty text if there is nothing to say. */
  readonly note: string;
  /** True if the view goes to a match as soon as the search is done. */
  readonly isWanted: boolean;
}

const separator = ' · ';

/** Returns the parts that there is room for, the most important first. */
export function statusText(view: LogView, notes: StatusNotes, width: number, theme: Theme): string {
  let text = '';
  let used = 0;
  for (const part of parts(view, notes)) {
    const gap = used === 0 ? 0 : separator.length;
    const room = width - used - gap;
    if (room < 1 || (used > 0 && displayWidth(part.text) > room)) continue;
    const shown = clip(part.text, room);
    text += (gap === 0 ? '' : theme.paint('dim', separator)) + theme.paint(part.style, shown);
    used += gap + displayWidth(shown);
  }
  return text;
}

function parts(view: LogView, { note, isWanted }: StatusNotes): readonly Span[] {
  const { lines } = view;
  const unread = Math.ceil(lines.unread() / 2 ** 20);
  const unranked = lines.hiddenWithoutLevel;
  const unrankedLines = `${grouped(unranked)} ${unranked === 1 ? 'line' : 'lines'}`;
  return [
    followPart(view),
    ...(unread > 1 ? [{ text: `reading, ${grouped(unread)} MB to go`, style: 'warn' as const }] : []),
    ...(note === '' ? [] : [{ text: note, style: 'warn' as const }]),
    ...searchParts(view, isWanted),
    ...(lines.filter === null
      ? []
      : [
          {
            text: `&${lines.filter.pattern}${caseMark(lines.filter)}${percent(lines.filterProgress())}`,
            style: 'accent' as const,
          },
        ]),
    ...processParts(lines),
    ...(lines.isBrief ? [{ text: 'routine etcd lines hidden', style: 'dim' as const }] : []),
    ...(lines.level === 'all'
      ? []
      : [{ text: lines.level === 'error' ? 'errors' : `${lines.level} and up`, style: 'accent' as const }]),
    ...(unranked === 0 ? [] : [{ text: `${unrankedLines} without a level hidden`, style: 'warn' as const }]),
    ...(lines.isCleared ? [{ text: 'cleared', style: 'accent' as const }] : []),
    ...(view.layout.options.wrap ? [{ text: 'wrapped', style: 'dim' as const }] : []),
    ...(view.layout.options.raw ? [{ text: 'JSON', style: 'dim' as const }] : []),
    ...(view.layout.options.offset > 0
      ? [{ text: `from column ${view.layout.options.offset + 1}`, style: 'dim' as const }]
      : []),
    extentPart(view),
  ];
}

function followPart(view: LogView): Span {
  if (view.historyError !== undefined) return { text: `stalled: ${printable(view.historyError)}`, style: 'bad' };
  if (view.viewport.isFollowing) return { text: 'following', style: 'good' };
  const count = view.viewport.newLines();
  if (count === 0) return { text: 'paused', style: 'warn' };
  return { text: `paused, ${grouped(count)} new ${count === 1 ? 'line' : 'lines'}`, style: 'warn' };
}

function searchParts(view: LogView, isWanted: boolean): readonly Span[] {
  const { lines } = view;
  if (lines.search === null) return [];
  const { number, count } = view.matchNumber();
  const progress = percent(lines.searchProgress());
  const of =
    number > 0 ? `${grouped(number)} of ${grouped(count)}` : count === 1 ? '1 match' : `${grouped(count)} matches`;
  const state = isWanted && progress !== '' ? `searching${progress}` : `${of}${progress}`;
  return [{ text: `/${lines.search.pattern}${caseMark(lines.search)} ${state}`, style: 'accent' }];
}

function processParts(lines: ShownLines): readonly Span[] {
  if (lines.hidden.size === 0) return [];
  const names = lines.processes.map(({ history }) => history.name).filter((name) => !lines.hidden.has(name));
  const text =
    names.length === 0
      ? 'no process'
      : names.length <= 2
        ? names.join(', ')
        : `${names.length} of ${lines.processes.length}`;
  return [{ text, style: 'accent' }];
}

function extentPart(view: LogView): Span {
  const { above, count } = view.viewport.extent();
  const text = view.viewport.isFollowing
    ? `${grouped(count)} ${count === 1 ? 'line' : 'lines'}`
    : `line ${grouped(Math.min(count, above + 1))} of ${grouped(count)}`;
  return { text, style: 'dim' };
}

function caseMark({ ignoreCase }: { readonly ignoreCase: boolean }): string {
  return ignoreCase ? ' (any case)' : '';
}

/** Returns a text such as ` 40 %`, or an empty one when everything is done. */
function percent({ done, all }: Progress): string {
  return done >= all ? '' : ` ${Math.floor((done / all) * 100)} %`;
}

/** Formats a number, as in 1,234,567. */
function grouped(count: number): string {
  return String(count).replace(/\B(?=(?:\d{3})+$)/g, ',');
}
