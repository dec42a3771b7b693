import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/algorithms/prng.ts';
import { type ElectionOptions, holdElection } from '../../../src/faults/elections/election.ts';
import { type Traits, timerMinMs, VotingModel } from './voting-model.ts';

const seeds = Array.from({ length: 5 }, (_, at) => at + 1);
const rafts: readonly Traits[] = [false, true].flatMap((hasPreVote) =>
  [false, true].flatMap((hasLease) =>
    (['ticks', 'clock'] as const).flatMap((timer) =>
      (['all', 'candidates'] as const).map((shows) => ({ hasPreVote, hasLease, timer, shows })),
    ),
  ),
);

/** `b` is the candidate. The members that are not voters are paused, as the fault does it. */
async function elect(
  lengths: Readonly<Record<string, number>>,
  traits: Traits,
  seed: number,
  options: Partial<ElectionOptions> = {},
) {
  const model = new VotingModel(lengths, traits, seededRandom(seed));
  const { voters = ['c'] } = options;
  await model.setPaused(
    Object.keys(lengths).filter((name) => name !== 'b' && !voters.includes(name)),
    true,
  );
  const held = await holdElection(
    { candidate: 'b', voters, holdsVotes: false, timeoutMs: 1.2 * timerMinMs, ...options },
    model,
  );
  return { outcome: held.ok ? held.value.outcome : held.error, winners: model.winners, heard: [...model.heard] };
}

const forAllSeeds = <T>(run: (seed: number) => Promise<T>) => Promise.all(seeds.map(run));
const always = <T>(result: T) => seeds.map(() => result);
const won = { outcome: 'won', winners: ['b'], heard: [] };

describe.each(rafts)('pre-vote $hasPreVote, lease $hasLease, timer by $timer, showing $shows', (traits) => {
  it('a candidate with an equal log wins, and no voter gets its heartbeats', async () => {
    expect(await forAllSeeds((seed) => elect({ a: 5, b: 5, c: 5 }, traits, seed))).toEqual(always(won));
  });

  it('a candidate among five members wins without a given election timeout', async () => {
    const options = { voters: ['c', 'd', 'e'], timeoutMs: null };
    const results = await forAllSeeds((seed) => elect({ a: 5, b: 5, c: 5, d: 4, e: 5 }, traits, seed, options));
    expect(results).toEqual(always(won));
  });

  it('a candidate with a shorter log is refused, and no other member wins', async () => {
    const refused = { outcome: 'refused', winners: [], heard: [] };
    expect(await forAllSeeds((seed) => elect({ a: 5, b: 4, c: 5 }, traits, seed))).toEqual(always(refused));
  });

  it('with holdsVotes, the outcome is "asked", and no member wins', async () => {
    const results = await forAllSeeds((seed) => elect({ a: 5, b: 5, c: 4 }, traits, seed, { holdsVotes: true }));
    expect(results).toEqual(always({ outcome: 'asked', winners: [], heard: [] }));
  });
});

it.each([false, true])(
  'elects a member whose campaigns do not show in its role, with pre-vote %s',
  async (hasPreVote) => {
    const traits = { hasPreVote, hasLease: true, timer: 'ticks', shows: 'leaders' } as const;
    expect(await forAllSeeds((seed) => elect({ a: 5, b: 5, c: 5 }, traits, seed))).toEqual(always(won));
  },
);

it('returns an error, not a refusal, if the members have no connection', async () => {
  const traits = { hasPreVote: true, hasLease: true, timer: 'ticks', shows: 'all' } as const;
  const model = new VotingModel({ a: 5, b: 5, c: 5 }, traits, seededRandom(1));
  Object.assign(model, { open: async () => {}, traffic: async () => 0 });
  const held = await holdElection({ candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: timerMinMs }, model);
  expect(held).toMatchObject({
    ok: false,
    error: expect.stringContaining('c did not hear a request for votes from b'),
  });
});

it.each([
  { hasPreVote: false, hasLease: false, result: won },
  { hasPreVote: true, hasLease: true, result: won },
  { hasPreVote: true, hasLease: false, result: { outcome: 'leads', winners: [], heard: [] } },
])(
  'a candidate that already leads has the outcome $result.outcome, with pre-vote $hasPreVote and lease $hasLease',
  async ({ result, ...some }) => {
    const traits = { ...some, timer: 'ticks', shows: 'all' } as const;
    expect(await forAllSeeds((seed) => elect({ b: 5, a: 5, c: 4 }, traits, seed))).toEqual(always(result));
  },
);

it.each(rafts)('elects a member that has missed two terms, in Raft %#', async (traits) => {
  const results = await forAllSeeds(async (seed) => {
    const model = new VotingModel({ a: 5, b: 6, c: 5 }, traits, seededRandom(seed));
    Object.assign(model.members[2] ?? {}, { term: 3 });
    await model.setPaused(['a'], true);
    const held = await holdElection({ candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: timerMinMs }, model);
    return { outcome: held.ok ? held.value.outcome : held.error, winners: model.winners, heard: [...model.heard] };
  });
  expect(results).toEqual(always(won));
});

it.each(rafts)('elects a candidate whose connections were reset before the election, in Raft %#', async (traits) => {
  const outcomes = await forAllSeeds(async (seed) => {
    const model = new VotingModel({ a: 5, b: 5, c: 5 }, traits, seededRandom(seed));
    await model.setPaused(['a'], true);
    await model.open([], 'reset');
    const held = await holdElection({ candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: timerMinMs }, model);
    return held.ok ? held.value.outcome : held.error;
  });
  expect(outcomes).toEqual(always('won'));
});

it.each([
  ['lost', [0, Number.POSITIVE_INFINITY]],
  ['slow', Array.from({ length: 20 }, () => 0.8 * timerMinMs)],
])('elects a candidate despite a %s vote', async (_, delaysMs) => {
  const traits = { hasPreVote: false, hasLease: false, timer: 'ticks', shows: 'all' } as const;
  const outcomes = await forAllSeeds(async (seed) => {
    const model = new VotingModel({ a: 5, b: 5, c: 5 }, traits, seededRandom(seed));
    model.voteDelaysMs = [...delaysMs];
    await model.setPaused(['a'], true);
    const held = await holdElection({ candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: timerMinMs }, model);
    return held.ok ? held.value.outcome : held.error;
  });
  expect(outcomes).toEqual(always('won'));
});

it.each(rafts)('elects a candidate whose only voter is the old leader, in Raft %#', async (traits) => {
  // With the first seeds, held heartbeats and held pre-votes looked like two refusals.
  const results = [14, 26, 55, 62, ...seeds].map((seed) =>
    elect({ c: 5, b: 5, a: 5 }, traits, seed, { timeoutMs: null }),
  );
  for (const result of await Promise.all(results)) expect(result).toEqual(won);
});

it('does not report "won" for an old leader that never learns the later term of its voter', async () => {
  const traits = { hasPreVote: true, hasLease: false, timer: 'ticks', shows: 'all' } as const;
  const model = new VotingModel({ b: 5, a: 5, c: 5 }, traits, seededRandom(1));
  Object.assign(model.members[2] ?? {}, { term: 3 });
  Object.assign(model, { open: async () => {} });
  const held = await holdElection({ candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: timerMinMs }, model);
  expect(held).not.toMatchObject({ value: { outcome: 'won' } });
});

it('elects a candidate whose pre-votes look like a campaign within three election timeouts', async () => {
  const timesMs = await forAllSeeds(async (seed) => {
    const traits = { hasPreVote: true, hasLease: true, timer: 'ticks', shows: 'candidates' } as const;
    const model = new VotingModel({ a: 6, b: 6, c: 5 }, traits, seededRandom(seed));
    await model.setPaused(['a'], true);
    await holdElection({ candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: timerMinMs }, model);
    return model.winners.join() === 'b' ? model.nowMs() : Number.POSITIVE_INFINITY;
  });
  expect(Math.max(...timesMs)).toBeLessThan(3 * timerMinMs);
});

it.each([true, false])(
  'on a slow machine, a shorter log is refused and an equal log wins, with handshakes %s',
  async (needsHandshake) => {
    const traits = { hasPreVote: true, hasLease: false, timer: 'ticks', shows: 'candidates' } as const;
    const outcomes = (length: number) =>
      Promise.all(
        Array.from({ length: 12 }, async (_, at) => {
          const model = new VotingModel({ a: 5, b: length, c: 5 }, traits, seededRandom(at + 1));
          Object.assign(model, { openMs: 0.5 * timerMinMs, needsHandshake });
          await model.setPaused(['a'], true);
          const options = { candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: 1.2 * timerMinMs };
          const held = await holdElection(options, model);
          return held.ok ? held.value.outcome : held.error;
        }),
      );
    expect(new Set(await outcomes(4))).toEqual(new Set(['refused']));
    expect(new Set(await outcomes(5))).toEqual(new Set(['won']));
  },
);

it('elects a candidate after a split vote, if only the first campaign has a pre-vote', async () => {
  const traits = { hasPreVote: true, hasLease: true, timer: 'clock', shows: 'votes' } as const;
  const outcomes = await forAllSeeds(async (seed) => {
    const model = new VotingModel({ a: 5, b: 5, c: 5 }, traits, seededRandom(seed));
    Object.assign(model, { preVotesOnce: true, losesAfterReset: true, needsHandshake: false });
    await model.setPaused(['a'], true);
    const held = await holdElection(
      { candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs: 1.6 * timerMinMs },
      model,
    );
    return held.ok ? held.value.outcome : held.error;
  });
  expect(outcomes).toEqual(always('won'));
});

it('elects an old leader that ignores requests for votes within six election timeouts', async () => {
  const traits = { hasPreVote: false, hasLease: true, timer: 'clock', shows: 'all' } as const;
  const timeoutMs = 2 * timerMinMs;
  const timesMs = await forAllSeeds(async (seed) => {
    const model = new VotingModel({ b: 5, a: 5, c: 5 }, traits, seededRandom(seed));
    // Only the leader of term 1 steps down by itself.
    for (const member of model.members) member.term = 2;
    await model.setPaused(['a'], true);
    await holdElection({ candidate: 'b', voters: ['c'], holdsVotes: false, timeoutMs }, model);
    return model.winners.join() === 'b' && model.heard.size === 0 ? model.nowMs() : Number.POSITIVE_INFINITY;
  });
  expect(Math.max(...timesMs)).toBeLessThan(6 * timeoutMs);
});
