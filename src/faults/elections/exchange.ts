/**
 * Decides how an exchange of vote requests and responses ends. Each turn of an exchange lets the candidate's requests
 * pass, and then the voters' responses. No message is read: the outcome follows from roles and terms. Pure.
 *
 * Example without pre-vote: b campaigns in term 4, and its voter c is in term 2.
 *
 *   after the requests       after the responses                  outcome
 *   c follows in term 4      b leads term 4                       won
 *   c follows in term 4      b still campaigns, in two turns      refused
 *   c campaigns in term 4    b still campaigns                    split
 *   c is in term 5                                                preempted, if this is the first turn
 */
import type { RoundOutcome, Situation } from './rounds.ts';

/** What the members report during an exchange. */
export interface Ballot extends Pick<Situation, 'term' | 'votersTerm' | 'voidTerm' | 'lacksPreVote'> {
  /** The candidate leads a term that it did not lead before the election. */
  readonly hasWon: boolean;
  /** Every voter is in the candidate's term. */
  readonly areVotersInTerm: boolean;
  /** A voter campaigns. */
  readonly hasRival: boolean;
}

/** The state between two turns. */
export interface Exchange {
  readonly isFirstTurn: boolean;
  /** The candidate's term before the first turn. */
  readonly firstTerm: number;
  /** The last term in which the candidate is known to have campaigned, because no voter had reached that term. */
  readonly campaignTerm: number | null;
  /** In the previous turn, the voters had the request, and their responses changed nothing. */
  readonly wasHeard: boolean;
}

/** The state in the middle of a turn, when the requests have passed. */
export interface Delivery {
  /** The candidate's term before the responses. */
  readonly term: number;
  /** Every voter has reached the term of the campaign. */
  readonly isHeard: boolean;
  /** Besides, a voter campaigns in that term, and so has voted for itself. */
  readonly isSplit: boolean;
}

export function firstExchange({ term, votersTerm }: Ballot): Exchange {
  return { isFirstTurn: true, firstTerm: term, campaignTerm: term > votersTerm ? term : null, wasHeard: false };
}

/** Returns the outcome, or else the state in which the responses may pass. */
export function afterRequests(exchange: Exchange, ballot: Ballot, holdsVotes: boolean): RoundOutcome | Delivery {
  const { term, votersTerm, voidTerm } = ballot;
  if (votersTerm > Math.max(term, voidTerm)) {
    if (exchange.wasHeard) return refusal(ballot);
    return exchange.isFirstTurn ? 'preempted' : 'outrun';
  }

  const isHeard = exchange.campaignTerm === term && ballot.areVotersInTerm;
  const isSplit = isHeard && ballot.hasRival;
  return isHeard && !isSplit && holdsVotes ? 'asked' : { term, isHeard, isSplit };
}

/** Returns the outcome, or else the state for the next turn. */
export function afterResponses(exchange: Exchange, delivery: Delivery, ballot: Ballot): RoundOutcome | Exchange {
  const { term, votersTerm, voidTerm } = ballot;
  const { isHeard, isSplit } = delivery;
  if (ballot.hasWon) return 'won';

  const hasAdoptedTerm = term > delivery.term && term <= votersTerm;
  // A pre-vote carries no term, so the candidate may learn an old term only from the response to its own request.
  if (hasAdoptedTerm && votersTerm === voidTerm) return 'stuck';
  if (hasAdoptedTerm) return isHeard && !isSplit ? refusal(ballot) : 'outrun';

  const wasHeard = isHeard && term === delivery.term;
  if (wasHeard && isSplit) return 'split';
  // A response on a new connection may need one more round trip, so a refusal takes two turns.
  if (wasHeard && exchange.wasHeard) return refusal(ballot);

  const isNewCampaign = term > votersTerm && term > (exchange.campaignTerm ?? exchange.firstTerm);
  return { ...exchange, isFirstTurn: false, campaignTerm: isNewCampaign ? term : exchange.campaignTerm, wasHeard };
}

export function afterTimeout({ campaignTerm }: Exchange): RoundOutcome {
  return campaignTerm === null ? 'stuck' : 'split';
}

/** A voter that has granted a pre-vote refuses the vote only as a rival, which its role may not show. */
function refusal({ lacksPreVote }: Ballot): RoundOutcome {
  return lacksPreVote ? 'refused' : 'split';
}
