import { expect, it } from 'vitest';
import { RepetitionBudget } from '../../../src/chaos/search/repetition-budget.ts';

/** A search with 100 s left, whose repetitions take 20 s each. */
function newSearch() {
  const search = { leftMs: 100_000, hasQueuedTrials: true, repetitions: 0 };
  const budget = new RepetitionBudget(
    () => search.leftMs,
    () => search.hasQueuedTrials,
  );
  const run = async () => {
    search.repetitions++;
    search.leftMs -= 20_000;
  };
  const repeat = (reservedMs = 0) => budget.spend(20_000, reservedMs, run, () => 20_000);
  return { search, budget, repeat };
}

it('with 100 s left, the third repetition of 20 s waits until no priority trial is queued', async () => {
  const { search, budget, repeat } = newSearch();
  await repeat();
  await repeat();
  const third = repeat();
  expect(search.repetitions).toBe(2);

  search.hasQueuedTrials = false;
  budget.review();
  await third;
  expect(search.repetitions).toBe(3);
});

it('with 100 s left, a repetition of 20 s waits if 81 s are reserved, and starts if 80 s are', async () => {
  const { search, repeat } = newSearch();
  await Promise.race([repeat(81_000), repeat(80_000)]);
  expect(search.repetitions).toBe(1);
});
