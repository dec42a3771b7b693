/** The built tour in a terminal, over its own cluster. test/long/tour.test.ts takes all of its lessons. */
import { expect, it } from 'vitest';
import { leaderAmong, TourWalk } from '../../support/clusters/tour.ts';

it('teaches on a live cluster, goes back and forth, and leaves nothing behind', async () => {
  await using tour = new TourWalk();
  const { terminal } = tour;
  await tour.take('What a leader is', async () => terminal.type('m1'), leaderAmong);
  await terminal.shows(
    /Tour 2\/8: A write and its quorum .*[\s\S]*━━ Members [\s\S]*── Raft logs [\s\S]*── Leadership /,
  );
  terminal.type('<');
  await terminal.shows(/Tour 1\/8/);
  terminal.type('>>');
  await terminal.shows(/Tour 3\/8/);
  expect(tour.folders).toHaveLength(1);
  terminal.type('qq');
  expect(await terminal.ended).toBe(0);
  expect(tour.folders).toEqual([]);
});
