/** What the user has chosen on the screen of a search, and how keys change that. Pure. */

import type { Item } from '../../chaos/search/items.ts';

export interface SearchUiState {
  readonly view: 'overview' | 'evidence' | 'messages';
  /** The id of the selected item. Null for the first item. */
  readonly selected: string | null;
  /** The first visible row of the evidence or the messages. */
  readonly top: number;
  /** The user has ended the search, whose stacks are stopping. */
  readonly isStopping: boolean;
}

export const initialSearchState: SearchUiState = { view: 'overview', selected: null, top: 0, isStopping: false };

/** What the last frame has shown. */
export interface Shown {
  readonly items: readonly Item[];
  /** The highest useful value of `top`. */
  readonly topMax: number;
  readonly pageRows: number;
}

/** An item can be withdrawn, so the selection falls back to the first. */
export function selectedItem({ selected }: SearchUiState, items: readonly Item[]): Item | undefined {
  return items.find(({ id }) => id === selected) ?? items[0];
}

export function afterKey(state: SearchUiState, key: string, { items, topMax, pageRows }: Shown): SearchUiState {
  const item = selectedItem(state, items);
  const isOverview = state.view === 'overview';
  if (key === 'q' || key === 'ctrl-c') return { ...state, view: 'overview', isStopping: true };
  if (key === 'm') return { ...state, view: state.view === 'messages' ? 'overview' : 'messages', top: 0 };
  if (key === 'escape' || (key === 'enter' && !isOverview)) return { ...state, view: 'overview' };
  if (key === 'enter' && item !== undefined) return { ...state, view: 'evidence', selected: item.id, top: 0 };

  const rows = rowsOf(key, pageRows);
  if (rows === 0) return state;
  if (!isOverview) return { ...state, top: clamp(Math.min(state.top, topMax) + rows, topMax) };
  const next = item && items[clamp(items.indexOf(item) + rows, items.length - 1)];
  return { ...state, selected: next?.id ?? null };
}

/** Returns how far a key moves down. */
function rowsOf(key: string, pageRows: number): number {
  const moves = new Map([
    ['up', -1],
    ['k', -1],
    ['down', 1],
    ['j', 1],
    ['page-up', -pageRows],
    ['page-down', pageRows],
    ['space', pageRows],
    ['home', Number.NEGATIVE_INFINITY],
    ['end', Number.POSITIVE_INFINITY],
  ]);
  return moves.get(key) ?? 0;
}

function clamp(value: number, max: number): number {
  return Math.max(0, Math.min(value, max));
}
