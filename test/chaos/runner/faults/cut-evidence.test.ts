import { expect, it } from 'vitest';
import type { CheckReport } from '../../../../src/chaos/result/result.ts';
import { type CutSample, whyUnverified } from '../../../../src/chaos/runner/faults/cut-evidence.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import { between } from '../../../../src/faults/model/link-resolver.ts';
import { inTheEnd } from '../context/excused.ts';

const connection = (from: string, to: string, portOwner: string | null = from) => ({ from, to, portOwner });
const heartbeats = [connection('a', 'b'), connection('a', 'c')];
const members: CutSample['members'] = new Map([
  ['a', { role: 'leader', term: 1 }],
  ['b', { role: 'follower', term: 1 }],
  ['c', { role: 'follower', term: 1 }],
]);
const campaigning: CutSample['members'] = new Map([...members, ['b', { role: 'follower', term: 2 }]]);
const first: CutSample = { members, connections: [], traffic: [] };
const isolation = { links: between(['a'], ['b', 'c']), closesConnections: false };
const blocked = heartbeats.map((link) => ({ ...link, passed: 0, hit: 1 }));
const unseen = (pair: string) => `no connection between ${pair} was seen on their own relay ports`;

it.each<[string, string | null, Partial<CutSample>]>([
  ['idle followers', null, {}],
  ['a campaign on its own port', null, { members: campaigning, connections: [...heartbeats, connection('b', 'c')] }],
  ['blocked heartbeats whose sockets are unseen', null, { connections: [], traffic: blocked }],
  ['a campaign whose socket is unseen', unseen('b and c'), { members: campaigning }],
  ['traffic of an unknown caller', unseen('b and c'), { traffic: [{ from: 'b', to: 'c', passed: 1, hit: 0 }] }],
  ['no sign of heartbeats', unseen('a and b'), { connections: [] }],
  ["the leader's port", 'b connects to c through the relay port of a', { connections: [connection('b', 'c', 'a')] }],
  ['a real port', 'b connects to a directly', { connections: [connection('b', 'a', null)] }],
])('an isolation of the leader with %s has the doubt: %s', (_, doubt, last) => {
  expect(whyUnverified(isolation, [first, { ...first, connections: heartbeats, ...last }])).toBe(doubt);
});

it('idle followers do not verify a cut that closes connections', () => {
  const cut = { ...isolation, closesConnections: true };
  expect(whyUnverified(cut, [first, { ...first, traffic: blocked }])).toBe(unseen('b and c'));
});

it('a cut without samples is unverified', () => {
  expect(whyUnverified(isolation, [])).toContain('not observed');
});

it.each([
  [11, 20, 'a doubt', 'inconclusive'],
  [11, 35, 'a doubt', 'inconclusive'],
  [11, 20, null, 'failed'],
  [0, 9, 'a doubt', 'failed'],
  [21, 30, 'a doubt', 'failed'],
  [11, 60, 'a doubt', 'failed'],
])('no progress from %i to %i s, with %s about a cut from 10 to 20 s, is %s', (from, to, doubt, outcome) => {
  const timeline = new FaultTimeline();
  const end = timeline.addCut(10_000, () => doubt);
  end(20_000);

  const when = { fromMs: from * 1_000, toMs: to * 1_000 };
  const report: CheckReport = { kind: 'progress', outcome: 'failed', code: 'no-progress', detail: '', when };
  expect(inTheEnd(report, timeline).outcome).toBe(outcome);
});
