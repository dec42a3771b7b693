/**
 * Decides the next action of the fault `elect`, which tries to get one candidate elected by chosen voters. Pure.
 *
 * A round is a catch-up, a campaign, or both in this order. In a catch-up, the candidate learns the voters' term. In a
 * campaign, it requests their votes, often after a head start during which the voters are paused.
 *
 * Example without pre-vote: the candidate b is in term 2, and its voter c is in term 5 and has a newer log.
 * 1. b is behind, so the first action is a catch-up. b reaches term 5.
 * 2. b campaigns with a head start, and c refuses. A lost vote would look the same, so the election goes on.
 * 3. b campaigns again, and c refuses again. The election ends as `refused`.
 * A win in either campaign would have ended it as `won`. After 12 rounds, it ends as `undecided`.
 */

export type RoundOutcome =
  /** The candidate leads a new term. */
  | 'won'
  /** The voters have received the request, and their responses are held, as the user has asked. */
  | 'asked'
  /** The voters have received the request, but their responses have not elected the candidate. */
  | 'refused'
  /** A voter campaigns in the candidate's term. */
  | 'split'
  /** A voter has begun a later term first. */
  | 'outrun'
  /** A voter has begun a later term before the candidate could get a response, with a pre-vote of an earlier round. */
  | 'preempted'
  /** The candidate has not begun a term. */
  | 'stuck';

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
  /** The candidate's term. */
  readonly term: number;
  /** The highest term of a voter. */
  readonly votersTerm: number;
  /** A reset of the connections has discarded the voters' messages up to this term. -1 before the first reset. */
  readonly voidTerm: number;
  /** A member has raised its term without hearing another. */
  readonly lacksPreVote: boolean;
  /** A member has reported the role `pre-candidate`. */
  readonly showsPreVotes: boolean;
}

export interface Progress {
  /** The number of rounds that have ended. */
  readonly rounds: number;
  readonly refusals: number;
  /** Whether any round has ended in a split vote. */
  readonly hasSplit: boolean;
  /**
   * The outcome of the last round, or `caught-up` between a catch-up and its campaign. Before the first round, it is
   * `led` if the candidate or a voter was the leader, whose heartbeats are still held, and otherwise `new`.
   */
  readonly last: RoundOutcome | 'caught-up' | 'led' | 'new';
}

export const roundsMax = 12;
/** A refusal shows only in that the candidate does not win, and one lost request or vote would look the same. */
const refusalsMin = 2;

export function firstProgress(hasLed: boolean): Progress {
  return { rounds: 0, refusals: 0, hasSplit: false, last: hasLed ? 'led' : 'new' };
}

export function nextAction(progress: Progress, situation: Situation): Action {
  const { rounds, refusals, last } = progress;
  if (last === 'won' || last === 'asked') return { type: 'end', outcome: last };
  if (refusals >= refusalsMin) return { type: 'end', outcome: 'refused' };
  if (rounds >= roundsMax) return { type: 'end', outcome: 'undecided' };

  // While it reconnects, the candidate may grant the pre-vote with which a voter preempts it again.
  if (needsCatchUp(progress, situation)) return { type: 'catch-up', reconnects: last !== 'preempted' };
  return { type: 'campaign', hasHeadStart: needsHeadStart(progress, situation), isFirst: last === 'new' };
}

function needsCatchUp({ last }: Progress, { term, votersTerm, voidTerm, lacksPreVote }: Situation): boolean {
  if (last === 'caught-up') return false;
  // Held requests of a voter, or held heartbeats of a leader, would disturb the next campaign.
  if (last === 'outrun' || last === 'preempted' || last === 'led') return true;

  // Without pre-vote, the candidate makes up for one term by itself, with its next campaign.
  const reachableTerm = lacksPreVote ? term + 1 : term;
  // After a reset, no held message could tell the candidate a term up to `voidTerm`.
  return votersTerm > Math.max(voidTerm, reachableTerm);
}

function needsHeadStart({ rounds, hasSplit }: Progress, situation: Situation): boolean {
  if (situation.lacksPreVote) return true;
  // The voters refuse a pre-vote for an old term, however early it is requested.
  if (situation.term < situation.votersTerm) return false;

  // Pausing a voter delays its timer only if that timer counts ticks. A split vote suggests that it reads the clock
  // instead, so the head start is skipped. With visible pre-votes a head start is short, and every second round gets one.
  return !hasSplit || (situation.showsPreVotes && rounds % 2 === 1);
}

export function progressAfter(progress: Progress, { type, outcome, hadResponse }: ActionResult): Progress {
  // A catch-up that has decided nothing does not end its round.
  if (type === 'catch-up' && (outcome === 'split' || outcome === 'stuck')) return { ...progress, last: 'caught-up' };

  // A refused pre-vote changes no term, so a response without a win counts as a refusal. But after a split vote or a
  // preemption, that traffic may be the request of a rival.
  const hasSplit = progress.hasSplit || outcome === 'split';
  const isRefusal = outcome === 'refused' || (hadResponse && !hasSplit && outcome !== 'preempted');
  return { rounds: progress.rounds + 1, refusals: progress.refusals + Number(isRefusal), hasSplit, last: outcome };
}
