import { expect, it } from 'vitest';
import type { FaultFacts, MemberFacts, Observation } from '../../../src/supervisor/observe/model.ts';
import { abilityOf } from '../../../src/ui/view-model/ability.ts';
import { headerLine } from '../../../src/ui/view-model/chrome.ts';
import { reachOf } from '../../../src/ui/view-model/roles.ts';
import { cutLinks } from '../../support/faults/fault-links.ts';
import { calm, facts, leaderCutOff, leaderKilled, links, member, nothingRuns } from '../observations.ts';

const output = (observation: Observation) => abilityOf(observation)?.text;
const leader = facts(0, { member: member(0, { role: 'leader' }) });

const fault: FaultFacts = {
  id: 'f1',
  type: 'partition',
  delayMs: null,
  command: 'partition --link',
  text: '',
  targets: [],
  links: [],
  injectedMs: 0,
  effectiveMs: 0,
  healsMs: null,
};

/** The calm cluster with these directions of links cut. */
function withCut(...cut: readonly string[]): Observation {
  const isCut = (from: string, to: string) => cut.includes(`${from}>${to}`);
  const faults = [{ ...fault, links: cutLinks(...cut) }];
  return { ...calm, faults, links: links((from, to) => (isCut(from, to) ? { faults: ['f1'] } : {})) };
}

it('says that writes work, and how many members take part', () => {
  expect(output(calm)).toBe('3 of 3 connected: writes work');
  expect(output(leaderKilled)).toBe('2 of 3 connected: writes work');
  expect(output(leaderCutOff)).toBe('2 of 3 connected: writes work');
});

it('counts a stopping member for the quorum, but not as connected', () => {
  const stopping = (changes: Partial<MemberFacts>): Observation => ({
    ...calm,
    processes: calm.processes.map((one) =>
      one.member?.role === 'leader' ? { ...one, state: 'stopping', member: { ...one.member, ...changes } } : one,
    ),
  });
  const leading = stopping({
    healthMs: null,
    clientError: 'connection refused',
    unhealthyTerm: calm.processes[0]?.member?.term ?? 0,
  });
  const stop = { ...fault, type: 'stop', targets: [leader.name] };
  for (const faults of [[], [stop]])
    expect(output({ ...leading, faults })).toBe('2 of 3 connected, 1 stopping: writes work');
  expect(
    headerLine('', leading, 'overview', 160)
      .map(({ text }) => text)
      .join(''),
  ).toContain('★ etcd');
  expect(output(stopping({ role: null }))).toBe('No leader, 2 of 3 connected: writes may fail');
});

it('says that writes fail if no member runs', () => {
  const processes = [0, 1, 2].map((index) => facts(index, { state: 'stopped' }));
  expect(output({ ...calm, processes })).toBe('No quorum, 0 of 3 connected: writes fail');
});

it('says that writes time out without a quorum, even if a member still believes that it leads', () => {
  const paused = (index: number) => facts(index, { state: 'paused' });
  expect(output({ ...calm, processes: [leader, paused(1), paused(2)] })).toBe(
    'No quorum, 1 of 3 connected: writes time out',
  );
  const apart = withCut('etcd1>etcd2', 'etcd2>etcd3', 'etcd3>etcd1');
  expect(output(apart)).toBe('No quorum, 1 of 3 connected: writes time out');
});

it('says that writes may fail while a quorum has no leader', () => {
  const lone = (index: number) => facts(index, { member: member(index, { leader: '0' }) });
  expect(output({ ...calm, processes: [lone(0), lone(1), lone(2)] })).toBe(
    'No leader, 3 of 3 connected: writes may fail',
  );
  // The leader is heard, but hears nobody.
  expect(output(withCut('etcd2>etcd1', 'etcd3>etcd1'))).toBe('Leader cut off, 2 of 3 connected: writes may fail');
});

it('does not say "No leader" beside the star of a leader that has missed an election', () => {
  const later = (index: number) => facts(index, { member: member(index, { leader: '0', term: 99 }) });
  expect(output({ ...calm, processes: [leader, later(1), later(2)] })).toMatch(/^Leader of an old term, /);
});

it('tells the two groups of a partition apart', () => {
  const names = ['etcd1', 'etcd2', 'etcd3', 'etcd4', 'etcd5'];
  const processes = names.map((name, at) => ({
    ...facts(1),
    name,
    member: member(1, { memberId: name, role: at === 0 ? 'leader' : 'follower' }),
  }));
  const [link] = calm.links;
  const pairs = names.flatMap((from) =>
    names.flatMap((to) => (link === undefined || from === to ? [] : { ...link, from, to })),
  );
  const cut = pairs.flatMap(({ from, to }) => (from < 'etcd4' === to < 'etcd4' ? [] : `${from}>${to}`));
  const split = { ...calm, processes, links: pairs, faults: [{ ...fault, links: cutLinks(...cut) }] };
  expect(output(split)).toBe('3 of 5 connected: writes work at etcd1, etcd2, etcd3');
  expect(names.map((name) => reachOf(name, split))).toEqual(['partly', 'partly', 'partly', 'minority', 'minority']);
});

it('does not count learners', () => {
  const learner = facts(2, { state: 'stopped', member: member(2, { role: 'learner' }) });
  expect(output({ ...calm, processes: [leader, facts(1), learner] })).toBe('2 of 2 connected: writes work');
});

it('does not count members that a fault has removed', () => {
  const removed: FaultFacts = { ...fault, type: 'remove', targets: ['etcd3'] };
  const processes = [leader, facts(1), facts(2, { state: 'stopped' })];
  expect(output({ ...calm, processes, faults: [removed] })).toBe('2 of 2 connected: writes work');
  expect(output({ ...calm, processes, faults: [{ ...removed, type: 'kill' }] })).toBe('2 of 3 connected: writes work');
});

it('speaks of the cluster that is worst off', () => {
  const other = facts(3, { state: 'stopped', member: member(3, { clusterId: 'b' }) });
  expect(output({ ...calm, processes: [...calm.processes.slice(0, 3), other] })).toMatch(/^No quorum, 0 of 1/);
});

it('says nothing without etcds', () => {
  expect(output({ ...nothingRuns, processes: [facts(3)] })).toBeUndefined();
});

it('takes alarms from the member that has applied most', () => {
  const withAlarm = (appliedIndex: number) => [
    facts(0, { member: member(0, { role: 'leader', alarms: [], appliedIndex: 5 }) }),
    facts(1, { member: member(1, { alarms: ['NOSPACE'], appliedIndex }) }),
  ];
  expect(output({ ...calm, processes: withAlarm(6) })).toBe('Alarm NOSPACE, 2 of 2 connected: writes fail');
  expect(output({ ...calm, processes: withAlarm(4) })).toBe('2 of 2 connected: writes work');
});

it('does not promise writes unless a quorum with the leader is free of faults', () => {
  const onDisk = (...targets: string[]) => output({ ...calm, faults: [{ ...fault, type: 'disk', targets }] });
  expect(onDisk('etcd2')).toBe('3 of 3 connected: writes work');
  expect(onDisk('etcd1')).toBe('3 of 3 connected: f1 may hold up writes');
  expect(onDisk('etcd2', 'etcd3')).toBe('3 of 3 connected: f1 may hold up writes');
});

it('does not miss a leader that runs outside the run', () => {
  expect(output({ ...calm, processes: [facts(1), facts(2)] })).toBe('2 of 2 connected: the leader is outside this run');
});

it.each([
  [null, 'writes work'],
  [2, 'writes work'],
  [3, "the leader's last check failed"],
])('with a failed check in term %s, the title of term 3 says: %s', (unhealthyTerm, text) => {
  const report = member(0, { role: 'leader', term: 3, healthMs: null, clientError: 'denied', unhealthyTerm });
  expect(output({ ...calm, processes: [facts(0, { member: report })] })).toContain(text);
});
