import { expect, it } from 'vitest';
import {
  afterRequests,
  afterResponses,
  afterTimeout,
  type Ballot,
  firstExchange,
} from '../../../src/faults/elections/exchange.ts';
import type { RoundOutcome } from '../../../src/faults/elections/rounds.ts';

/** What has changed after the requests, and then after the responses. */
type Turn = readonly [requests: Partial<Ballot>, responses?: Partial<Ballot>];

const start: Ballot = {
  term: 4,
  votersTerm: 2,
  voidTerm: -1,
  lacksPreVote: true,
  hasWon: false,
  areVotersInTerm: false,
  hasRival: false,
};
const heard = { votersTerm: 4, areVotersInTerm: true };

function outcomeOf(turns: readonly Turn[]): RoundOutcome {
  let ballot = start;
  let exchange = firstExchange(ballot);
  for (const [requests, responses] of turns) {
    ballot = { ...ballot, ...requests };
    const delivery = afterRequests(exchange, ballot, false);
    if (typeof delivery === 'string') return delivery;

    ballot = { ...ballot, ...responses };
    const next = afterResponses(exchange, delivery, ballot);
    if (typeof next === 'string') return next;
    exchange = next;
  }
  return afterTimeout(exchange);
}

it.each<[string, RoundOutcome, readonly Turn[]]>([
  ['the votes arrive in the second turn', 'won', [[heard], [{}, { hasWon: true }]]],
  ['two turns bring no vote', 'refused', [[heard], [{}]]],
  ['two turns bring no vote after a pre-vote', 'split', [[{ ...heard, lacksPreVote: false }], [{}]]],
  ['a voter campaigns in term 4', 'split', [[{ ...heard, hasRival: true }], [{}]]],
  ['a voter is in term 5 in the first turn', 'preempted', [[{ votersTerm: 5 }]]],
  ['a voter is in term 5 in the second turn', 'outrun', [[{}], [{ votersTerm: 5 }]]],
  ['a voter gets the request, and then begins term 5', 'refused', [[heard], [{ votersTerm: 5 }]]],
  ['a response has a term from before a reset', 'stuck', [[{ votersTerm: 5, voidTerm: 5 }, { term: 5 }]]],
])('if the candidate campaigns in term 4 and %s, the outcome is %s', (_, outcome, turns) => {
  expect(outcomeOf(turns)).toBe(outcome);
});
