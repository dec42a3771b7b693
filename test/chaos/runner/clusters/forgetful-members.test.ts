import { expect, it } from 'vitest';
import { ForgetfulMembers } from '../../../../src/chaos/runner/clusters/forgetful-members.ts';
import { FakeCluster, faultsOf } from './fake-cluster.ts';

it.each([
  [false, 2, ['a']],
  [true, 2, []],
  [true, 0, ['a']],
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
