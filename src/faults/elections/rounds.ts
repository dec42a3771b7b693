/** Decides what an election does next, from how its rounds have ended and what the members report. Pure. */

/**
 * `asked`: the voters have heard the request, and their responses are held. `split`: the voters campaign in the
 * candidate's term. `outrun`: a voter has begun a term first. `preempted`: it has done so before the
 * candidate could get a response, with a pre-vote from an earlier round. `stuck`: the candidate has not begun a term.
 */
export type RoundOutcome = 'won' | 'asked' | 'refused' | 'split' | 'outrun' | 'preempted' | 'stuck';

/** A round is a catch-up, a campaign, or both in this order. */
export type Action =
  /** `reconnects`: after a reset, both directions open before the campaign, for members that need a handshake. */
  | { readonly type: 'catch-up'; readonly reconnects: boolean }
  /** `isFirst`: no link has been open yet, so a request that the candidate has sent already is still held. */
  | { readonly type: 'campaign'; readonly hasHeadStart: boolean; readonly isFirst: boolean }
  | { readonly type: 'end'; readonly outcome: 'won' | 'asked' | 'refused' | 'undecided' };

export interface ActionResult {
  readonly type: 'catch-up' | 'campaign';
  readonly outcome: RoundOutcome;
  /** After its head start, the candidate sent a request in a current term, and the voters sent something back. */
  readonly hadResponse: boolean;
}

/** What is known about the members now. */
export interface Situation {
  readonly term: number;
  /** The highest term of a voter. */
  readonly votersTerm: number;
  /** A reset has discarded what the voters have sent up to this term. */
  readonly voidTerm: number;
  /** A member has raised its term without hearing another. */
  readonly lacksPreVote: boolean;
  readonly showsPreVotes: boolean;
}

export interface Progress {
  /** The number of rounds that have ended. */
  readonly rounds: number;
  readonly refusals: number;
  readonly hasSplit: boolean;
  /** `caught-up` in the middle of a round. Before the first one, `led` if the candidate or a voter was the leader, whose messages are held, and else `new`. */
  readonly last: RoundOutcome | 'caught-up' | 'led' | 'new';
}

export const roundsMax = 12;
/** A refusal shows only in that the candidate gets nowhere, and one lost request or vote would look the same. */
const refusalsMin = 2;

export function firstProgress(hasLed: boolean): Progress {
  return { rounds: 0, refusals: 0, hasSplit: false, last: hasLed ? 'led' : 'new' };
}

export function nextAction({ rounds, refusals, hasSplit, last }: Progress, situation: Situation): Action {
  const { term, votersTerm, voidTerm, lacksPreVote, showsPreVotes } = situation;
  if (last === 'won' || last === 'asked') return { type: 'end', outcome: last };
  if (refusals >= refusalsMin) return { type: 'end', outcome: 'refused' };
  if (rounds >= roundsMax) return { type: 'end', outcome: 'undecided' };
  const isBehind = votersTerm > Math.max(voidTerm, lacksPreVote ? term + 1 : term);
  if (last === 'outrun' || last === 'preempted' || last === 'led' || (isBehind && last !== 'caught-up'))
    // While it reconnects, the candidate may grant the pre-vote with which a voter preempts it again.
    return { type: 'catch-up', reconnects: last !== 'preempted' };
  // With pre-vote, a pause decides the race only against timers that count ticks. A fair race is quicker.
  const isWorthPause = !hasSplit || (showsPreVotes && rounds % 2 === 1);
  const hasHeadStart = lacksPreVote || (isWorthPause && term >= votersTerm);
  return { type: 'campaign', hasHeadStart, isFirst: last === 'new' };
}

export function progressAfter(progress: Progress, { type, outcome, hadResponse }: ActionResult): Progress {
  if (type === 'catch-up' && (outcome === 'split' || outcome === 'stuck')) return { ...progress, last: 'caught-up' };
  const hasSplit = progress.hasSplit || outcome === 'split';
  // After a split vote, a response that elects nobody may come from a rival.
  const isRefusal = outcome === 'refused' || (hadResponse && !hasSplit && outcome !== 'preempted');
  return { rounds: progress.rounds + 1, refusals: progress.refusals + Number(isRefusal), hasSplit, last: outcome };
}
