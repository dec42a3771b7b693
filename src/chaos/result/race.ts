/** How two overlapping runs differ from the same runs in a row, as results contain it. Pure. */

export type RaceCode = 'done-twice' | 'lost-update' | 'expectation-unmet';

export interface RaceDifference {
  readonly code: RaceCode;
  /** The tables, keys and requests that differ. Empty if only the number of successes does. */
  readonly targets: readonly string[];
  /** What the runs leave in each case, in words. */
  readonly inRow: string;
  readonly overlapping: string;
  /** If only the number of successes differs: the targets for which this answer allows that. */
  readonly mayRepeat?: readonly string[];
}

export interface Race extends RaceDifference {
  /** The calls around the hold, in the order in which their servers got them. */
  readonly calls: readonly RaceCall[];
}

export interface RaceCall {
  readonly run: 'first' | 'second';
  /** Such as `db "commit"`. */
  readonly text: string;
}

export const raceTitles: Readonly<Record<RaceCode, string>> = {
  'done-twice': 'done twice',
  'lost-update': 'lost update',
  'expectation-unmet': 'expect fails',
};

export function raceLines(race: Race): readonly string[] {
  return [`one after the other   ${race.inRow}`, `overlapping           ${race.overlapping}`, ...drawingLines(race)];
}

/** Draws the two requests side by side. */
export function drawingLines({ calls }: Race): readonly string[] {
  const heading = 'first request';
  const width = Math.max(heading.length, ...calls.map(({ run, text }) => (run === 'first' ? text.length : 0)));
  const row = (left: string, right: string): string => `  ${left.padEnd(width)} │ ${right}`.trimEnd();
  return [
    row(heading, 'second request'),
    ...calls.map(({ run, text }) => (run === 'first' ? row(text, '') : row('', text))),
  ];
}
