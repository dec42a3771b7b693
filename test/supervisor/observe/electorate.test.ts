/** Everything that counts voters follows etcd's membership, and not the processes of the run. */
import { expect, it } from 'vitest';
import { checkOf } from '../../../src/chaos/runner/steps/wait-step.ts';
import { sidesOf } from '../../../src/chaos/scenario/sides.ts';
import { unlistedMembers } from '../../../src/cli/commands/endpoints.ts';
import { etcdLines } from '../../../src/cli/commands/status.ts';
import { TargetResolver } from '../../../src/faults/model/target-resolver.ts';
import { leaderProblem, newLeaderProblem, withVotes } from '../../../src/supervisor/observe/cluster-progress.ts';
import type { MemberFacts, Observation } from '../../../src/supervisor/observe/model.ts';
import { abilityOf } from '../../../src/ui/view-model/ability.ts';
import { liveMember } from '../../support/faults/participants.ts';
import { calm, facts, leaderKilled, member } from '../../ui/observations.ts';

const [one = '', two = '', three = ''] = [0, 1, 2].map((index) => member(index).memberId ?? '');

/** etcd1 leads, unless `changes` say otherwise. A stopped member still has the first membership. */
function cluster(
  voters: readonly string[],
  stopped: readonly number[],
  changes: Partial<MemberFacts> = {},
): Observation {
  const processes = [0, 1, 2].map((index) =>
    stopped.includes(index)
      ? facts(index, {
          state: 'stopped',
          member: member(index, { role: null, leader: null, voters: [one, two, three] }),
        })
      : facts(index, { member: member(index, { role: index === 0 ? 'leader' : 'follower', voters, ...changes }) }),
  );
  return { ...calm, processes };
}

it.each([
  ['two are removed', cluster([one], [1, 2]), '1 of 1 connected: writes work', null],
  [
    'one is removed and one is down',
    cluster([one, two], [1, 2]),
    'No quorum, 1 of 2 connected: writes time out',
    /2 of/,
  ],
  [
    'two of five are outside',
    cluster([one, two, three, 'a', 'b'], [1, 2]),
    '1 of 3 connected, 2 outside: writes work',
    null,
  ],
  ['one of four is outside', cluster([one, two, three, 'a'], [1, 2]), /^No quorum/, /3 of .* 1 outside this run/],
  [
    'one of four has never started',
    cluster([one, two, three, 'a'], [2], { unstartedVoters: ['a'] }),
    /^No quorum/,
    /3 of .* 1 outside this run/,
  ],
  ['the leader is outside', cluster([one, 'a'], [1, 2], { role: 'follower', leader: 'a' }), /leader is outside/, null],
])('the title and the wait for a leader are right if %s', (_, observation, title, problem) => {
  expect(abilityOf(observation)?.text).toMatch(title);
  expect(leaderProblem(observation)).toEqual(problem && expect.stringMatching(problem));
});

it.each([
  [[one, two], 0, null],
  [[one, two], 1, 'etcd3 is not running and ready yet'],
  [[one, two, three], 0, 'etcd3 is not running and ready yet'],
])('with the voters %j, a scenario waits for etcd3 after exit code %i: %s', (voters, code, problem) => {
  const observation = cluster(voters, [2], { appliedIndex: Number.MAX_SAFE_INTEGER });
  const processes = observation.processes.map((one) =>
    one.state === 'stopped' ? { ...one, exit: { code, signal: null } } : one,
  );
  expect(checkOf('caught-up')({ ...observation, processes })).toBe(problem);
});

it('names the members that faults keep down while a scenario waits for another one', () => {
  const observation = cluster([one, two, three], [1, 2]);
  const processes = observation.processes.map((process) => ({ ...process, ready: false }));
  const faults = [{ targets: ['etcd2', 'etcd3'], healsMs: null }] as unknown as Observation['faults'];
  expect(checkOf('caught-up')({ ...observation, processes, faults })).toBe(
    'etcd1 is not running and ready yet, while faults keep etcd2 and etcd3 down',
  );
});

it.each([
  [[one, two], 0, true],
  [[one, two], 2, true],
  [[one, two], 1, false],
  [[one, two, three], 0, false],
  [[one, two, three], 2, false],
])('with the voters %j, status --cluster calls etcd3 with exit code %i removed: %s', (voters, code, isRemoved) => {
  const observation = cluster(voters, [2]);
  const processes = observation.processes.map((one) =>
    one.state === 'stopped' ? { ...one, exit: { code, signal: null } } : one,
  );
  expect(etcdLines({ ...observation, processes }).includes('etcd3 has been removed from its cluster')).toBe(isRemoved);
});

it('an unknown membership is not "No quorum" while a member that refuses its status knows a leader', () => {
  const refusing = { clientError: 'etcdserver: user name is empty' };
  expect(abilityOf(cluster([], [1, 2], refusing))?.text).toBe('Membership unknown, 1 of 3 connected: writes may work');
  expect(abilityOf(cluster([], [1, 2], { ...refusing, role: 'candidate', leader: '0' }))?.text).toMatch(/^No quorum/);
});

it('endpoints leaves out a removed member, and keeps one that is only down', () => {
  const observation = cluster([one, two], [1, 2]);
  const processes = observation.processes.map((process) =>
    process.state === 'stopped' ? { ...process, exit: { code: 1, signal: null } } : process,
  );
  expect(unlistedMembers({ ...observation, processes })).toEqual(['etcd3']);
});

it('takes no leader outside the run for a new one while its term is the old one', () => {
  const { processes } = cluster([one, 'a'], [1, 2], { role: 'follower', leader: 'a' });
  const fault = leaderKilled.events.findIndex(({ type }) => type === 'fault-injected');
  expect(newLeaderProblem({ ...calm, processes, events: leaderKilled.events.slice(0, fault + 1) })).toMatch(
    /as before/,
  );
});

it('leaves a learner out of majority, minority, follower and the sides', () => {
  const observation = cluster([one, three], []);
  const members = ['etcd1', 'etcd2', 'etcd3'].map((name) =>
    liveMember(name, { role: name === 'etcd1' ? 'leader' : 'follower' }),
  );
  const resolver = new TargetResolver(withVotes(members, observation), { below: () => 0 });
  expect(resolver.ends('majority')).toMatchObject({ value: [{ name: 'etcd1' }, { name: 'etcd3' }] });
  expect(resolver.ends('minority')).toMatchObject({ error: expect.stringContaining('a cluster of 2 has no minority') });
  expect(resolver.process('follower')).toMatchObject({ value: { name: 'etcd3' } });
  expect(resolver.expendable('etcd3', false).ok).toBe(false);
  expect(sidesOf(observation)).toEqual({ majority: ['etcd1', 'etcd3'], minority: [], listeners: 2 });
});

/** The voters `a`, `b`, … are outside the run. */
function resolverOf(running: number, outside: string, facts: Partial<MemberFacts>, omittedVoters?: readonly string[]) {
  const observed = cluster([...[one, two, three].slice(0, running), ...outside], [], facts);
  const processes = observed.processes.slice(0, running);
  const members = processes.map(({ name }) =>
    liveMember(name, { role: name === 'etcd1' ? 'leader' : 'follower', ...(omittedVoters && { omittedVoters }) }),
  );
  return new TargetResolver(withVotes(members, { ...observed, processes }), { below: () => 0 });
}

it.each([
  ['has never run', resolverOf(2, 'a', { unstartedVoters: ['a'] })],
  ['ran in an earlier run, and is left out of this one', resolverOf(2, 'a', {}, ['etcd3'])],
  ['is left out, and the membership is unknown', resolverOf(2, '', { voters: [] }, ['etcd3'])],
])('two of three members can lose neither if the third %s', (_, resolver) => {
  expect(resolver.ends('minority')).toMatchObject({ error: expect.stringContaining('1 of the 3 voters') });
  for (const refusal of [resolver.expendable('etcd2', false), resolver.removable('etcd2', false)])
    expect(refusal).toMatchObject({ error: expect.stringContaining('without etcd2, 1 of 3 members run') });
});

it.each([
  ['runs elsewhere', resolverOf(2, 'a', {}), ['etcd2']],
  ['is started later', resolverOf(3, '', {}, ['etcd3']), ['etcd3']],
  ['is left out, but is no member any more', resolverOf(3, '', {}, ['etcd4']), ['etcd3']],
  ['has never run, and another runs elsewhere', resolverOf(3, 'ab', { unstartedVoters: ['a'] }), ['etcd3']],
])('a cluster has a minority if a voter %s', (_, resolver, names) => {
  expect(resolver.ends('minority')).toMatchObject({ value: names.map((name) => ({ name })) });
  expect(resolver.removable('etcd2', false).ok).toBe(true);
});
