import { expect, it } from 'vitest';
import {
  type Estimates,
  nextStep,
  type SearchState,
  type StackState,
} from '../../../src/chaos/search/live-scheduler.ts';
import type { Entry } from '../../../src/chaos/search/phase.ts';

/** A move is its duration in milliseconds. Each move makes the end of its stack 100 ms longer. */
const estimates: Estimates<number> = {
  expectedMs: (trial) => trial.reduce((sum, ms) => sum + ms, 0),
  closingMs: (history) => 5_000 + 100 * history.length,
  watchMs: 20_000,
  canShareWait: (trial) => !trial.includes(1_001),
};

function entryOf(ms: number): Entry<number> {
  const untried = { state: 'waiting', outcome: 'not-tried', detail: null, evidence: null, isRetried: false } as const;
  return { ...untried, trial: [ms], kind: 'single', rank: 0, checks: [] };
}

const [quick, unshared, slow, essential] = [entryOf(1_000), entryOf(1_001), entryOf(4_000), entryOf(9_000)];

type Change = Partial<Omit<SearchState<number>, 'stack'>> & Partial<StackState<number>>;

/** Returns the duration of the next trial, or the type of another step. */
function next(change: Change): number | string | undefined {
  const search = { leftMs: 600_000, isShareUsed: false, urgent: [], waiting: [slow, quick], hasWatched: true };
  const stack = { openingMs: 3_000, drivenMs: 0, optionalMs: 0, performed: 1, history: [], pendingMs: null };
  const step = nextStep(
    {
      ...search,
      tier: 'planned',
      ...change,
      stack: { ...stack, missed: new Set<Entry<number>>(), isNeeded: false, ...change },
    },
    estimates,
  );
  return step.type === 'trial' ? step.entry.trial[0] : step.type;
}

it.each<[string, Change, number | string]>([
  ['an essential trial comes first', { urgent: [essential] }, 9_000],
  ['an essential trial starts without the time to pass', { urgent: [essential], leftMs: 1 }, 9_000],
  ['the end of the turn stops even an essential trial', { urgent: [essential], isShareUsed: true }, 'close'],
  ['a missed essential trial awaits another stack', { urgent: [essential], missed: new Set([essential]) }, 'close'],
  ['a missed trial is passed over', { missed: new Set([quick]) }, 4_000],
  ['quick trials go first for 10 s', { optionalMs: 9_999 }, 1_000],
  ['then the order of the plan applies', { optionalMs: 10_000 }, 4_000],
  ['a costly stack gives quick trials longer', { optionalMs: 10_000, openingMs: 5_001 }, 1_000],
  ['an essential turn also runs quick trials', { tier: 'essential' }, 1_000],
  ['an essential turn runs no slow trial', { tier: 'essential', waiting: [slow] }, 'close'],
  ['unless the phase needs the stack', { tier: 'essential', waiting: [slow], isNeeded: true }, 4_000],
  ['a trial starts if the final checks still fit', { leftMs: 6_200, history: [1] }, 1_000],
  ['a longer history leaves it no time', { leftMs: 6_200, history: [1, 1] }, 'close'],
  ['a new stack runs one trial in any case', { performed: 0, leftMs: 1, isShareUsed: true }, 1_000],
])('chooses the trial: %s', (_, change, expected) => {
  expect(next(change)).toBe(expected);
});

it.each<[string, Change, number | string]>([
  ['quick trials gather for a whole wait', { pendingMs: 19_000 }, 1_000],
  ['but no longer', { pendingMs: 19_001 }, 'wait'],
  ['slow trials gather for a quarter of it', { pendingMs: 1_000, waiting: [slow] }, 4_000],
  ['and no longer', { pendingMs: 1_001, waiting: [slow] }, 'wait'],
  ['a trial that cannot share it comes after it', { pendingMs: 0, waiting: [unshared] }, 'wait'],
  ['the deadline is near', { pendingMs: 0, leftMs: 19_999 }, 'wait'],
  ['it precedes the watch and the end', { pendingMs: 0, waiting: [], hasWatched: false }, 'wait'],
])('times the wait for repairs: %s', (_, change, expected) => {
  expect(next(change)).toBe(expected);
});

const crowded = { hasWatched: false, drivenMs: 30_000, leftMs: 130_000 };

it.each<[string, Change, number | string]>([
  ['it follows the last trial', { hasWatched: false, waiting: [] }, 'watch'],
  ['it happens once', { waiting: [] }, 'close'],
  ['it comes early if the plan is crowded', crowded, 'watch'],
  ['not if there is time enough', { ...crowded, leftMs: 140_000 }, 1_000],
  ['not if late calls could not be learned any more', { ...crowded, leftMs: 120_000 }, 1_000],
  ['not on a young stack', { ...crowded, drivenMs: 20_000, waiting: [quick, essential, essential] }, 1_000],
  ['not before an essential trial', { ...crowded, urgent: [essential] }, 9_000],
  ['not while trials await repairs', { ...crowded, pendingMs: 0 }, 1_000],
])('times the watch for late trials: %s', (_, change, expected) => {
  expect(next(change)).toBe(expected);
});
