/** Decides what a running stack of a live phase does next. Pure. */
import type { Entry, LivePhase } from './phase.ts';

/** Trials go on for this share of a wait before it begins, which delays their first finding. */
const gatheringShares = { quick: 1, slow: 0.25 };
/** A trial is quick if it is expected to take less than this, which rules out a restart. */
const quickMs = 2_000;
/** Quick trials go first for as long as another stack would cost, and at least for this long. */
const quickTurnMinMs = 10_000;
/** If the watch sees late calls, it takes up to so many periods to learn them. */
const watchPeriodsMax = 6;

/** The trials that a stack is for. `planned` includes the essential ones. */
export type Tier = 'essential' | 'planned';

export type Estimates<Move> = Pick<LivePhase<Move>, 'expectedMs' | 'closingMs' | 'watchMs' | 'canShareWait'>;

export interface SearchState<Move = unknown> {
  /** The time until the deadline of the search. */
  readonly leftMs: number;
  readonly tier: Tier;
  /** Whether the phase has used up its share of the time. */
  readonly isShareUsed: boolean;
  /** The trials that a pass still requires, in their order. */
  readonly urgent: readonly Entry<Move>[];
  /** All trials that wait, including the urgent ones. */
  readonly waiting: readonly Entry<Move>[];
  /** Whether the phase has looked for late trials, or has none to look for. */
  readonly hasWatched: boolean;
  readonly stack: StackState<Move>;
}

export interface StackState<Move = unknown> {
  /** How long the stack took until it could run a trial. */
  readonly openingMs: number;
  /** The time since then. */
  readonly drivenMs: number;
  /** The part of it that went to trials that were not essential. */
  readonly optionalMs: number;
  /** How many trials have ended, in any way. */
  readonly performed: number;
  /** The moves that the checks for late damage must cover. */
  readonly history: readonly Move[];
  /** The trials whose fault had no effect. They get their second try on another stack. */
  readonly missed: ReadonlySet<Entry<Move>>;
  /** The time since the end of the first trial that still awaits repairs. Null if none does. */
  readonly pendingMs: number | null;
  /** Whether the phase wants this stack to serve the trials that are not essential too. */
  readonly isNeeded: boolean;
}

export type NextStep<Move = unknown> =
  | { readonly type: 'trial'; readonly entry: Entry<Move> }
  /** The shared wait for the repairs after the pending trials. */
  | { readonly type: 'wait' }
  /** The watch for late trials. */
  | { readonly type: 'watch' }
  /** The checks for late damage, which end the stack. */
  | { readonly type: 'close' };

export function nextStep<Move>(state: SearchState<Move>, estimates: Estimates<Move>): NextStep<Move> {
  const { pendingMs } = state.stack;
  const entry = nextTrial(state, estimates);
  if (pendingMs !== null && isWaitDue(pendingMs, entry, state, estimates)) return { type: 'wait' };
  if (pendingMs === null && isWatchDue(entry, state, estimates)) return { type: 'watch' };
  return entry === undefined ? { type: 'close' } : { type: 'trial', entry };
}

function nextTrial<Move>(state: SearchState<Move>, estimates: Estimates<Move>): Entry<Move> | undefined {
  const { urgent, waiting, stack } = state;
  const others = state.tier === 'essential' && !stack.isNeeded ? [] : waiting;
  const offered = urgent.length > 0 ? urgent : [...quickTrials(state, estimates), ...others];
  const entry = offered.find((other) => !stack.missed.has(other));
  // A new stack runs at least one trial, even if time is short.
  if (entry === undefined || stack.performed === 0) return entry;
  const neededMs = estimates.expectedMs(entry.trial) + estimates.closingMs([...stack.history, ...entry.trial]);
  const fits = urgent.length > 0 || neededMs <= state.leftMs;
  return fits && !state.isShareUsed ? entry : undefined;
}

/** Returns the trials that cost less on the running stack than another stack with its waits would. */
function quickTrials<Move>({ waiting, stack }: SearchState<Move>, estimates: Estimates<Move>): readonly Entry<Move>[] {
  if (stack.optionalMs >= Math.max(quickTurnMinMs, stack.openingMs + estimates.closingMs([]))) return [];
  return waiting.filter(({ trial }) => estimates.expectedMs(trial) < quickMs);
}

function isWaitDue<Move>(
  pendingMs: number,
  next: Entry<Move> | undefined,
  { leftMs }: SearchState<Move>,
  estimates: Estimates<Move>,
): boolean {
  if (next === undefined || !estimates.canShareWait?.(next.trial) || leftMs < estimates.watchMs) return true;
  const nextMs = estimates.expectedMs(next.trial);
  return pendingMs + nextMs > gatheringShares[nextMs < quickMs ? 'quick' : 'slow'] * estimates.watchMs;
}

/**
 * After the last trial, the watch overlaps with the wait for late damage. It comes earlier only if the plan would use
 * up the time that late calls need.
 */
function isWatchDue<Move>(
  next: Entry<Move> | undefined,
  { hasWatched, urgent, waiting, leftMs, stack: { drivenMs } }: SearchState<Move>,
  estimates: Estimates<Move>,
): boolean {
  if (hasWatched || urgent.length > 0) return false;
  const { watchMs } = estimates;
  const isCrowded = estimates.expectedMs(waiting.flatMap(({ trial }) => trial)) + drivenMs > leftMs / 4;
  return next === undefined || (isCrowded && drivenMs > watchMs && leftMs > watchPeriodsMax * watchMs);
}
