import { expect, it } from 'vitest';
import { ForgetfulMembers } from '../../../../src/chaos/runner/clusters/forgetful-members.ts';
import { FakeCluster, faultsOf } from './fake-cluster.ts';

it.each([
  [false, 2, ['a']],
  [true, 2, []],
  [true, 1, ['a']],
])(
  'with a power failure %s, the return of a leader of term 2 from term 5 to %i notes %j',
  (losesUnsynced, term, names) => {
    const cluster = new FakeCluster();
    const forgetful = new ForgetfulMembers(cluster.run.observer);
    cluster.set('a', { role: 'leader', term: 2 });
    cluster.set('a', { role: 'follower', term: 5 });
    for (const kill of faultsOf('kill a', cluster.participants))
      cluster.emit({
        type: 'fault-injected',
        atMs: 0,
        fault: { ...kill, injection: { ...kill.injection, losesUnsynced } },
      });
    cluster.set('a', { term });
    expect(forgetful.names).toEqual(names);
  },
);

it.each([
  ['follower 5, follower 0', []],
  ['follower 5, follower 0, follower 0, follower 5', []],
  ['follower 5, follower 0, candidate 6, leader 6', []],
  ['leader 5, follower 0, leader 5', []],
  ['follower 5, follower 0, follower 0', ['a']],
  ['follower 5, follower 0, follower 1, follower 5', ['a']],
  ['leader 1, follower 0, candidate 1', ['a']],
  ['follower 1, follower 0, leader 1', ['a']],
  ['follower 0, follower 0', []],
])('the samples %s of member a note %j', (samples, names) => {
  const cluster = new FakeCluster();
  const forgetful = new ForgetfulMembers(cluster.run.observer);
  for (const sample of samples.split(', ')) {
    const [role, term] = sample.split(' ');
    cluster.set('a', { role: role === 'leader' || role === 'candidate' ? role : 'follower', term: Number(term) });
  }
  expect(forgetful.names).toEqual(names);
});
