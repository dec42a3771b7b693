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
