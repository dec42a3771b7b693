import { expect, it } from 'vitest';
import {
  ballotsText,
  type Campaign,
  campaignsOf,
  isFailed,
  reasonText,
} from '../../../src/supervisor/observe/campaigns.ts';
import type { MessageFacts } from '../../../src/supervisor/observe/model.ts';
import { leaderCutOff } from '../../ui/observations.ts';

const [a = '', b = '', c = ''] = leaderCutOff.processes.map((one) => one.member?.memberId ?? '');
const blank = {
  fate: null,
  logTerm: 2,
  index: 9,
  commit: 0,
  entries: 0,
  contextBytes: 0,
  reject: false,
  silentMs: null,
};

function sent(type: string, from: string, to: string, term: number, changes: Partial<MessageFacts> = {}): MessageFacts {
  return { ...blank, type, from, to, term, atMs: 10, seen: 'sent', ...changes };
}

function received(type: string, from: string, to: string, term: number, reject = false): MessageFacts {
  return { ...blank, type, from, to, term, atMs: 12, seen: 'received', reject };
}

const told = (messages: readonly MessageFacts[]) =>
  campaignsOf({ ...leaderCutOff, messages }).map((one: Campaign) => {
    const { member, term } = one;
    return `${member} in ${term}, as ${reasonText(one)}: ${ballotsText(one)}${isFailed(one) ? ', which is too few' : ''}`;
  });

it('an election is told with its reason and its votes', () => {
  expect(campaignsOf(leaderCutOff).map(({ member, term }) => `${member} ${term}`)).toEqual(['etcd2 3', 'etcd3 4']);
  expect(told(leaderCutOff.messages)).toEqual([
    'etcd2 in 3, as the leader had closed its connections: etcd1 silent, etcd3 yes',
    'etcd3 in 4, as it had heard no leader for 1.1s: etcd1 yes, etcd2 silent',
  ]);
});

it('a split vote names who got the vote instead', () => {
  const split = [
    ...[b, c].map((to) => sent('MsgVote', a, to, 5, { silentMs: 1_200 })),
    ...[a, c].map((to) => sent('MsgVote', b, to, 5, { silentMs: 1_210 })),
    received('MsgVoteResp', c, a, 5),
    received('MsgVoteResp', c, b, 5, true),
    received('MsgVoteResp', a, b, 5, true),
    received('MsgVoteResp', b, a, 5, true),
  ];
  expect(told(split)).toEqual([
    'etcd1 in 5, as it had heard no leader for 1.2s: etcd2 no, etcd3 yes',
    'etcd2 in 5, as it had heard no leader for 1.2s: etcd1 no, etcd3 no (for etcd1), which is too few',
  ]);
});

it('a leader that hands over is the reason, and an answer to an earlier question does not count', () => {
  const over = sent('MsgVote', b, a, 6, { contextBytes: 16 });
  const old = { ...received('MsgVoteResp', a, b, 6), atMs: 3 };
  expect(told([old, over])).toEqual(['etcd2 in 6, as it was told to take over: etcd1 silent, which is too few']);
});

it('an election is not explained by an earlier partition, nor that by the later votes', () => {
  expect(
    told([
      sent('MsgPreVote', a, b, 5, { atMs: 2_000, silentMs: 1_400 }),
      sent('MsgPreVote', a, b, 5, { atMs: 3_000, silentMs: 2_400 }),
      sent('MsgPreVote', a, b, 5, { atMs: 9_000, silentMs: 30 }),
      { ...received('MsgPreVoteResp', b, a, 5), atMs: 9_001 },
      sent('MsgVote', a, b, 5, { atMs: 9_002, silentMs: 32 }),
      { ...received('MsgVoteResp', b, a, 5), atMs: 9_003 },
    ]),
  ).toEqual([
    'etcd1 in 5, as it had heard no leader for 1.4s: etcd2 silent, which is too few',
    'etcd1 in 5, as it had heard no leader for 30ms: etcd2 yes',
  ]);
});

it('a response that arrives after the heal does not change how the election went', () => {
  const late = { ...received('MsgVoteResp', b, c, 4, true), atMs: leaderCutOff.atMs };
  expect(told([...leaderCutOff.messages, late])).toEqual(told(leaderCutOff.messages));
});
