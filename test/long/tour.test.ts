/** Takes all lessons of the tour one after the other, on one cluster. */
import { it } from 'vitest';
import { leaderAmong, spareAmong, TourWalk } from '../support/clusters/tour.ts';

it('every lesson notices its action, and takes the answer that the members give', async () => {
  await using tour = new TourWalk();
  const { terminal } = tour;
  const leader = async () => leaderAmong(await tour.statuses()) ?? '';
  const follower = async () => {
    const leading = await leader();
    return (await tour.statuses()).find(({ name }) => name !== leading)?.name ?? '';
  };
  const press = (keys: string) => async () => terminal.type(keys);
  const pressOn = (member: () => Promise<string>, keys: string) => async () => {
    await tour.select(await member());
    terminal.type(keys);
  };
  await tour.take('What a leader is', press('m1'), leaderAmong);
  await tour.take('A write and its quorum', press('w'), () => 2);
  await tour.take('Kill the leader', press('K'), spareAmong);
  await tour.take('Terms', pressOn(leader, 'p'), (all) => Math.max(...all.map(({ term }) => term)));
  await tour.take(
    'A minority that refuses',
    pressOn(leader, 'x1'),
    (all) => all.find((one) => one.leader === 0n)?.name,
  );
  await tour.take('Stale and linearizable reads', pressOn(follower, 'x1'), (all) => {
    return all.toSorted((a, b) => a.applied - b.applied)[0]?.name;
  });
  await tour.take('Catching up', press('H'), leaderAmong);
  await tour.take('Replacing a member', press(':replace follower\ry'), spareAmong);
  await terminal.shows(/Tour 8\/8: The end/);
});
