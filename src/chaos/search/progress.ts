/** A search while it runs. The screen and the log show this, and the result is made from the same fields. Pure. */

import { formatMs } from '../../faults/model/words.ts';
import { itemsOf, itemsText } from './items.ts';
import { type Exploration, extentText, noExtent } from './result.ts';

/** The fields of the result that exist before the search has ended. */
export type Standing = Pick<Exploration, 'extent' | 'findings' | 'notes' | 'databases'>;

export interface SearchProgress extends Standing {
  readonly elapsedMs: number;
  /** The time until the deadline. The search ends earlier if nothing is left to try. */
  readonly leftMs: number;
  /** What each stack does now. */
  readonly running: readonly string[];
}

/** Returns the state of a search that has planned no trial yet. */
export function beforeTrials(activity: string): Omit<SearchProgress, 'elapsedMs' | 'leftMs'> {
  return { extent: noExtent, findings: [], running: [activity] };
}

/** Returns the regular line of a log. */
export function progressLine({ elapsedMs, leftMs, extent, findings, running }: SearchProgress): string {
  const parts = [
    ...(extent.planned === 0 ? running : [extentText(extent)]),
    ...(findings.length === 0 ? [] : [itemsText(itemsOf(findings))]),
    ...(leftMs === 0 ? [] : [timeLeftText(leftMs)]),
  ];
  return `${secondsText(elapsedMs)}: ${parts.join('; ')} …`;
}

export function timeLeftText(leftMs: number): string {
  return `at most ${secondsText(leftMs)} left`;
}

/** Formats whole seconds as `--for` takes them, such as `8m55s`. */
export function secondsText(ms: number): string {
  return formatMs(1_000 * Math.round(ms / 1_000));
}
