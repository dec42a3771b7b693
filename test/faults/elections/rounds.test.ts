import { expect, it } from 'vitest';
import {
  type Action,
  firstProgress,
  nextAction,
  progressAfter,
  type RoundOutcome,
  type Situation,
} from '../../../src/faults/elections/rounds.ts';

const level = { term: 2, votersTerm: 2, voidTerm: -1, lacksPreVote: false, showsPreVotes: true };
const campaign = (outcome: RoundOutcome, hadResponse = false) => ({ type: 'campaign', outcome, hadResponse }) as const;
const catchUp = { type: 'catch-up', outcome: 'stuck', hadResponse: false } as const;

it.each<[string, Parameters<typeof progressAfter>[1][], Partial<Situation>, Partial<Action>]>([
  ['begins with a head start', [], {}, { type: 'campaign', hasHeadStart: true, isFirst: true }],
  ['catches up with a later term', [], { votersTerm: 3 }, { type: 'catch-up' }],
  ['catches up only once in a round', [catchUp], { votersTerm: 3 }, { type: 'campaign', isFirst: false }],
  ['catches up after a voter was first', [campaign('outrun')], {}, { type: 'catch-up', reconnects: true }],
  ['hears no voter again that has preempted it', [campaign('preempted')], {}, { type: 'catch-up', reconnects: false }],
  ['goes on after one refusal', [campaign('refused')], {}, { type: 'campaign' }],
  ['ends after two refusals', [campaign('refused'), campaign('stuck', true)], {}, { outcome: 'refused' }],
  ['takes no rival for a refusal', [campaign('split', true), campaign('stuck', true)], {}, { type: 'campaign' }],
  ['gives up after 12 rounds', Array.from({ length: 12 }, () => campaign('stuck')), {}, { outcome: 'undecided' }],
])('an election %s', (_, results, situation, expected) => {
  const progress = results.reduce(progressAfter, firstProgress(false));
  expect(nextAction(progress, { ...level, ...situation })).toMatchObject(expected);
});
