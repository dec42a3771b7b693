/** The members that a step with `on` talks to. */
import { expect, it } from 'vitest';
import { err, ok } from '../../../src/base/result.ts';
import { addresseesOf } from '../../../src/chaos/scenario/addressees.ts';
import type { Observation } from '../../../src/supervisor/observe/model.ts';

/** Returns a cluster in which `a` is cut off. `leaders` says whom a, b and c follow, and in which term. */
function aIsCutOff(...leaders: readonly (readonly [leader: string, term: number])[]): Observation {
  const processes = leaders.map(([leader, term], at) => {
    const name = 'abc'.charAt(at);
    const member = {
      source: 'admin',
      memberId: name,
      clusterId: '1',
      leader,
      term,
      role: leader === name ? 'leader' : 'follower',
    };
    return { name, state: 'running', member };
  });
  const links = ['ab', 'ba', 'ac', 'ca'].map(([from, to]) => ({ from, to, cut: true, loss: 0, delayMs: 0 }));
  // Nothing else of an observation matters here.
  return { processes, faults: [{ type: 'partition', targets: ['a'], links }], events: [] } as unknown as Observation;
}

it('waits while the majority still follows the leader that it has lost', () => {
  const now = aIsCutOff(['a', 2], ['a', 2], ['a', 2]);
  const missing = err(
    'the largest group of members (b, c) has no quorum with a leader: heal a fault first, or remove on',
  );
  expect([addresseesOf('majority', now), addresseesOf('leader', now)]).toEqual([missing, missing]);
  expect(addresseesOf('minority', now)).toEqual(ok(['a']));
});

it('takes the leader of the majority, although the old one still believes that it leads', () => {
  const now = aIsCutOff(['a', 2], ['c', 3], ['c', 3]);
  expect([addresseesOf('majority', now), addresseesOf('leader', now)]).toEqual([ok(['b', 'c']), ok(['c'])]);
});

it('finds no minority without a cut', () => {
  const now = { ...aIsCutOff(['a', 2], ['a', 2], ['a', 2]), faults: [] };
  expect(addresseesOf('minority', now)).toEqual(
    err('no running member is in the minority: inject a partition first, or remove on'),
  );
});
