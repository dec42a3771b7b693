import { expect, it } from 'vitest';
import { raftStatusIn } from '../../../src/supervisor/observe/raft-status.ts';

const pageWith = (status: unknown) => JSON.stringify({ cmdline: ['etcd'], 'raft.status': status });

it.each([
  ['StateLeader', 'leader'],
  ['StatePreCandidate', 'pre-candidate'],
])('reads %s with the current term', (raftState, role) => {
  expect(raftStatusIn(pageWith({ id: 'a', term: 7, raftState }))).toEqual({ role, term: 7 });
});

it.each(['404 page not found', pageWith(null), pageWith({ term: '7', raftState: 'StateLeader' })])(
  'finds no status in %s',
  (page) => {
    expect(raftStatusIn(page)).toBeNull();
  },
);
