import { describe, expect, it } from 'vitest';
import { lastElected } from '../../../src/supervisor/observe/campaigns.ts';
import type { MessageFacts, Observation, RunEvent } from '../../../src/supervisor/observe/model.ts';
import { RecentPast } from '../../../src/ui/past.ts';
import { headerLine, keyBarView, statusLine } from '../../../src/ui/view-model/chrome.ts';
import type { Line } from '../../../src/ui/view-model/line.ts';
import { agreedMoment } from '../../../src/ui/view-model/moment.ts';
import { keymap } from '../keymap.ts';
import { calm, facts, healed, leaderKilled, member } from '../observations.ts';

const textOf = (line: Line) => line.map(({ text }) => text).join('');

/** Returns the observation with members that were sampled at its moment. */
function sampled({ processes, ...rest }: Observation, atMs: number): Observation {
  const all = processes.map((one) => ({ ...one, member: one.member && { ...one.member, updatedMs: atMs } }));
  return { ...rest, atMs, processes: all };
}

describe('a step between two samples', () => {
  const elections = healed.events.filter((event) => event.type === 'leader-changed');
  const past = new RecentPast();
  past.add(sampled(calm, (elections[0]?.atMs ?? 0) + 1));
  past.add(sampled(healed, healed.atMs));
  const titleAt = (atMs: number) => textOf(headerLine('', agreedMoment(past.observationAt(atMs)), 'overview', 80));

  it.each(elections)('has the leader and the term of its line in the title: $to', ({ atMs, to, term }) => {
    expect(titleAt(atMs)).toContain(`★ ${to} term ${term}`);
  });

  it('shows a member as down from its exit on, and a fault from its beginning', () => {
    const exit = leaderKilled.events.find((event) => event.type === 'member-exited');
    expect(titleAt(exit?.atMs ?? 0)).toMatch(/3\/4 up +∘ no leader/);
    expect(agreedMoment(past.observationAt(exit?.atMs ?? 0)).processes[0]).toMatchObject({ cpu: null, rssBytes: null });
    const fault = healed.events.findLast((event) => event.type === 'fault-injected');
    expect(titleAt(fault?.atMs ?? 0)).toContain('1 fault');
  });
});

describe('a member whose sample says that it leads', () => {
  const { clusterId, term } = member(0);
  const about = { atMs: calm.atMs - 10, cluster: clusterId ?? '', from: 'etcd1', term };
  const lost: RunEvent = { type: 'leader-lost', ...about };
  const replaced: RunEvent = { type: 'leader-changed', ...about, to: 'etcd2', term: (term ?? 0) + 1, downtimeMs: 0 };
  const leadersAfter = (...events: RunEvent[]) =>
    agreedMoment({ ...sampled(calm, calm.atMs), events })
      .processes.filter((one) => one.member?.role === 'leader')
      .map(({ name }) => name);

  it('is no leader in the table after its line "leads no more"', () => {
    expect(leadersAfter(lost)).toEqual([]);
    expect(leadersAfter(lost, replaced)).toEqual(['etcd2']);
  });

  it('is one if it has won a later term, or is one of two leaders', () => {
    expect(leadersAfter({ ...lost, term: (term ?? 0) - 1 })).toEqual(['etcd1']);
    expect(leadersAfter(replaced, { type: 'two-leaders', ...about, members: ['etcd1', 'etcd2'] })).toEqual([
      'etcd1',
      'etcd2',
    ]);
  });
});

it('says in the key bar that Space leaves the steps', () => {
  const situation = { selected: null, hasFaults: false, isTyping: false, isOver: false };
  const bar = (isFrozen: boolean) => textOf(keyBarView('timeline', { ...situation, isFrozen }, keymap, 80).line);
  expect(bar(false)).toContain('Space replay');
  expect(bar(true)).toMatch(/Space back to now +← step back +→ step on/);
});

it('shows all client addresses in the status line, as completely as they fit', () => {
  const shown = (count: number, width: number) => {
    const urls = Array.from({ length: count }, (_, at) => `http://127.0.0.1:${at + 1}2379`);
    return textOf(statusLine(null, null, null, width, urls)).trim();
  };
  expect(shown(3, 80)).toBe('clients http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379');
  expect(shown(3, 60)).toBe('clients 127.0.0.1:12379,127.0.0.1:22379,127.0.0.1:32379');
  expect(shown(5, 80)).toBe('clients 127.0.0.1:12379,:22379,:32379,:42379,:52379');
});

describe('a leader that returns after a pause of all members', () => {
  const { clusterId, term } = member(0);
  const about = { atMs: calm.atMs, cluster: clusterId ?? '', from: 'etcd1', term };
  const targets = ['etcd1', 'etcd2', 'etcd3'];
  const pauses = leaderKilled.events
    .filter((event) => event.type === 'fault-injected')
    .map((event) => ({ ...event, fault: { ...event.fault, type: 'pause', targets } }));
  const paused: RunEvent[] = [...calm.events, ...pauses, { type: 'leader-lost', ...about }];
  const back = { type: 'leader-changed', ...about, to: 'etcd1', downtimeMs: 5 } as const;

  it('runs at that step, with its followers', () => {
    const processes = sampled(calm, calm.atMs - 5)
      .processes.slice(0, 3)
      .map((one) => ({ ...one, state: 'paused' as const }));
    const title = (events: RunEvent[]) =>
      textOf(headerLine('', agreedMoment({ ...calm, processes, events }), 'overview', 80));
    expect(title(paused)).toContain('0/3 up');
    expect(title([...paused, back])).toMatch(/3\/3 up +★ etcd1/);
  });

  it('was elected only if its term is new', () => {
    expect(lastElected([...paused, back])).toMatchObject({ from: null });
    expect(lastElected([...paused, { ...back, term: 9 }])).toMatchObject({ term: 9 });
  });
});

describe.each([member(1).memberId ?? '', 'etcd2'])(
  'the sender %s, sampled with a vote and a refusal in term 2',
  (from) => {
    const refusal = { candidate: 'c3', isPreVote: true, reason: 'log' } as const;
    const processes = [facts(1, { member: member(1, { vote: 'a1', refusal }) })];

    it.each([
      ['a pre-vote', { type: 'MsgPreVoteResp' }, { term: 2, vote: 'a1', refusal }],
      ['a vote', { type: 'MsgVoteResp' }, { term: 3, vote: 'c3', refusal: null }],
      ['a refusal', { type: 'MsgVoteResp', reject: true }, { term: 3, vote: '0', refusal: null }],
      ['a campaign', { type: 'MsgVote' }, { term: 3, vote: member(1).memberId, refusal: null }],
    ])('has only the vote of its shown term after %s for term 3', (_, fields, expected) => {
      const figures = { logTerm: 0, index: 0, commit: 0, entries: 0, contextBytes: 0, fate: null, silentMs: null };
      const sent: MessageFacts = {
        ...figures,
        atMs: calm.atMs,
        seen: 'sent',
        from,
        to: 'c3',
        term: 3,
        reject: false,
        ...fields,
      };
      expect(agreedMoment({ ...calm, processes, messages: [sent] }).processes[0]?.member).toMatchObject(expected);
    });
  },
);
