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
  ['with equal terms begins with a head start', [], {}, { type: 'campaign', hasHeadStart: true, isFirst: true }],
  ['with a voter in a later term begins with a catch-up', [], { votersTerm: 3 }, { type: 'catch-up' }],
  [
    'campaigns after a catch-up, even if a voter is still ahead',
    [catchUp],
    { votersTerm: 3 },
    { type: 'campaign', isFirst: false },
  ],
  [
    'catches up and reconnects after the outcome outrun',
    [campaign('outrun')],
    {},
    { type: 'catch-up', reconnects: true },
  ],
  [
    'catches up without reconnecting after the outcome preempted',
    [campaign('preempted')],
    {},
    { type: 'catch-up', reconnects: false },
  ],
  ['campaigns again after one refusal', [campaign('refused')], {}, { type: 'campaign' }],
  ['ends as refused after two refusals', [campaign('refused'), campaign('stuck', true)], {}, { outcome: 'refused' }],
  [
    'campaigns again after two responses, if the first was a split vote',
    [campaign('split', true), campaign('stuck', true)],
    {},
    { type: 'campaign' },
  ],
  [
    'ends as undecided after 12 stuck rounds',
    Array.from({ length: 12 }, () => campaign('stuck')),
    {},
    { outcome: 'undecided' },
  ],
])('an election %s', (_, results, situation, expected) => {
  const progress = results.reduce(progressAfter, firstProgress(false));
  expect(nextAction(progress, { ...level, ...situation })).toMatchObject(expected);
});
