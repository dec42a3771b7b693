import { expect, it } from 'vitest';
import { milestoneCheck } from '../../../src/supervisor/observe/cluster-progress.ts';
import { FakeCluster } from '../../chaos/runner/clusters/fake-cluster.ts';

it('a declared cluster has caught up when each member has the commit index that the leader had at first', () => {
  const cluster = new FakeCluster();
  const caughtUp = milestoneCheck('caught-up');
  const problemWith = (...indexes: (number | null)[]) => {
    for (const [at, raftIndex] of indexes.entries())
      cluster.set('abc'.charAt(at), { hasCommit: true, raftIndex, clientError: 'no such field' });
    return caughtUp(cluster.run.observer.observation());
  };
  cluster.elect('a');
  expect(problemWith(9, 9, 2)).toBe('c has committed 2 of 9 entries');
  expect(problemWith(12, null, 9)).toBe('b reports no commit index: no such field');
  expect(problemWith(15, 12, 9)).toBeNull();
});

it('a leader that restarts with a lower commit index sets the goal only once it has kept that index', () => {
  const cluster = new FakeCluster();
  const caughtUp = milestoneCheck('caught-up');
  const problemAt = (atMs: number, ...indexes: number[]) => {
    for (const [at, raftIndex] of indexes.entries()) cluster.set('abc'.charAt(at), { hasCommit: true, raftIndex });
    return caughtUp({ ...cluster.run.observer.observation(), atMs });
  };
  cluster.elect('a');
  expect(problemAt(0, 0, 9, 2)).toBe('a has committed 0 of 9 entries');
  expect(problemAt(2_900, 4, 9, 2)).toBe('a has committed 4 of 9 entries');
  expect(problemAt(5_800, 4, 9, 2)).toBe('a has committed 4 of 9 entries');
  expect(problemAt(5_900, 4, 9, 2)).toBe('c has committed 2 of 4 entries');
  expect(problemAt(6_000, 4, 9, 4)).toBeNull();
});

it('does not take its goal from a commit index that was requested before the wait began', () => {
  const cluster = new FakeCluster();
  const caughtUp = milestoneCheck('caught-up', 1_000);
  const problemWith = (indexAskedMs: number, ...indexes: number[]) => {
    for (const [at, raftIndex] of indexes.entries())
      cluster.set('abc'.charAt(at), { hasCommit: true, raftIndex, indexAskedMs });
    return caughtUp(cluster.run.observer.observation());
  };
  cluster.elect('a');
  expect(problemWith(999, 10, 10, 10)).toBe('a has not reported its commit index since the wait began');
  expect(problemWith(1_000, 20, 20, 10)).toBe('c has committed 10 of 20 entries');
});
