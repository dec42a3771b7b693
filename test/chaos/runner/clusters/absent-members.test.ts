import { expect, it } from 'vitest';
import { connectedMajority } from '../../../../src/chaos/runner/clusters/connected-majority.ts';
import { isLost } from '../../../../src/chaos/runner/faults/outages.ts';
import { FaultTimeline, withHarm } from '../../../../src/chaos/runner/faults/timeline.ts';
import { withoutOldReads } from '../../../../src/chaos/runner/loads/old-reads.ts';
import { nameVariables } from '../../../../src/chaos/scenario/names.ts';
import { faultProblem } from '../../../../src/faults/planning/dry-run.ts';
import { faultOf } from '../../../support/faults/fault-words.ts';
import { inTheEnd } from '../context/excused.ts';
import { FakeCluster, faultsOf, membersOf } from './fake-cluster.ts';

const participants = membersOf('kv', ['a', 'b', 'c'], { changesMembers: true });

it.each([
  [['b'], 'inconclusive'],
  [[], 'failed'],
] as const)('a missed recovery with the absent members %j is %s', (absent, outcome) => {
  const missed = { kind: 'recovery', outcome: 'failed', code: 'not-recovered', detail: '' } as const;
  expect(inTheEnd(missed, new FaultTimeline(() => absent)).outcome).toBe(outcome);
});

it('discards the reads of an absent member, but not its writes', async () => {
  let isAbsent = true;
  const connection = withoutOldReads(
    { ask: async () => ({ type: 'ok', value: '1' }), close: async () => {} },
    () => isAbsent,
  );
  const replyTo = async (type: 'read' | 'write') => (await connection.ask({ type, key: 'k', value: '1' })).type;
  expect([await replyTo('read'), await replyTo('write')]).toEqual(['refused', 'ok']);
  isAbsent = false;
  expect(await replyTo('read')).toBe('ok');
});

it('demands no progress of a declared cluster while a member is removed', () => {
  const isLostUnder = (words: string) =>
    isLost('kv', { participants, calls: [], tasks: [] }, faultsOf(words, participants).map(withHarm));
  expect([isLostUnder('remove b'), isLostUnder('kill b')]).toEqual([true, false]);
});

it.each([
  ['remove b --ask leader', null],
  ['replace leader', null],
  ['move-leader', 'move-leader of a needs the command moveLeader under clusters.kv in clusterctl.yaml'],
  ['replace b --learner', expect.stringMatching(/^--learner works only on the data of generated clusters/)],
])('plans %s with the commands remove and add', (words, problem) => {
  expect(faultProblem(faultOf(words), participants)).toEqual(problem);
});

it('gives a run step the members and ports of each name', () => {
  const specs = [1, 2].map((at) => ({ name: `n${at}`, port: 5000 + at, ports: { raft: 6000 + at }, endpoint: null }));
  const names = new Map([
    ['old-leader', ['n2']],
    ['c', ['n1', 'n2']],
  ]);
  expect(nameVariables(names, specs)).toMatchObject({
    CLUSTERCTL_MEMBER_OLD_LEADER: 'n2',
    CLUSTERCTL_MEMBER_OLD_LEADER_PORT_RAFT: '6002',
    CLUSTERCTL_MEMBER_C: 'n1 n2',
    CLUSTERCTL_MEMBER_C_PORT: '5001 5002',
  });
});

it('finds no majority of which to demand progress while a member is removed', () => {
  const { processes } = new FakeCluster().run.observer.observation();
  const majorityUnder = (words: string) =>
    connectedMajority({ voters: ['a', 'c'], quorum: 2 }, { processes, faults: faultsOf(words, participants) });
  expect([majorityUnder('kill b'), majorityUnder('remove b')]).toEqual([['a', 'c'], null]);
});
