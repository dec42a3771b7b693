import { describe, expect, it } from 'vitest';
import { checkWriteGap } from '../../../../src/chaos/history/write-gap.ts';
import { FaultImpact } from '../../../../src/chaos/runner/clusters/fault-impact.ts';
import { Stalls } from '../../../../src/chaos/runner/context/stalls.ts';
import { LeaderChecks } from '../../../../src/chaos/runner/expect/leader-checks.ts';
import { FaultWatch } from '../../../../src/chaos/runner/faults/fault-watch.ts';
import { isLost } from '../../../../src/chaos/runner/faults/outages.ts';
import { withHarm } from '../../../../src/chaos/runner/faults/timeline.ts';
import { liveMember } from '../../../support/faults/participants.ts';
import { call, scenarioOf } from '../../phases/faults/shop.ts';
import { FakeCluster, faultsOf, membersOf } from './fake-cluster.ts';

const participants = [
  ...membersOf('kv', ['a', 'b', 'c']),
  ...membersOf('db', ['db1', 'db2'], { mayBeRaft: false }),
  ...['etcd1', 'etcd2', 'etcd3'].map((name) => liveMember(name)),
];
const topology = { participants, tasks: [], calls: [call('db1', 'etcd1'), call('db2', 'etcd2')] };

it.each<[string, readonly string[]]>([
  ['kill a', []],
  ['kill a; pause b', ['kv']],
  ['kill a; partition --link b>c', ['kv']],
  ['partition --bridge a', []],
  ['partition --isolate a; delay 3s --link b=c', []],
  ['rolling-restart kv', []],
  ['rolling-restart kv; kill a', ['kv']],
  ['kill db1', []],
  ['kill all:db', ['db']],
  ['partition --link db1=etcd', []],
  ['partition --link db1=etcd; kill db2', ['db']],
  ['kill etcd1', []],
  ['kill etcd1; kill etcd2', ['db', 'etcd']],
])('%s loses the clusters %j', (commands, lost) => {
  const faults = commands.split('; ').flatMap((words) => faultsOf(words, participants).map(withHarm));
  expect(['kv', 'db', 'etcd'].filter((cluster) => isLost(cluster, topology, faults))).toEqual(lost);
});

it.each([
  ['a b c learner1 learner2', 'kill a; kill b', true],
  ['a b c learner1 learner2', 'kill a; kill learner1; kill learner2', false],
  ['a b witness', 'kill a', false],
  ['a b witness1 witness2 witness3', 'kill a; kill b', true],
])('of %s, %s loses the cluster: %s', (names, commands, expected) => {
  const members = membersOf('kv', names.split(' '));
  const faults = commands.split('; ').flatMap((words) => faultsOf(words, members).map(withHarm));
  expect(isLost('kv', { participants: members, tasks: [], calls: [] }, faults)).toBe(expected);
});

function watch(text: string, cluster = new FakeCluster(), load = 'false') {
  const scenario = scenarioOf(`load: ${load}\n${text}`);
  const { run, clock } = cluster;
  const context = {
    run,
    clock,
    faults: new FaultWatch(run.observer, clock),
    gapSources: [],
    stalls: new Stalls(clock),
  };
  const impact = new FaultImpact(scenario, context);
  const checks = new LeaderChecks(scenario.expect, context, impact);
  checks.start();
  cluster.elect('a');
  const verdict = () => checks.judge().map(({ outcome, detail }) => `${outcome}: ${detail}`)[0];
  return { cluster, clock, impact, verdict };
}

it.each([
  [{}, 'passed'],
  [{ infersStepDowns: true }, 'inconclusive: the leader has changed'],
] as const)('oneLeader: always needs a step-down that was seen: %j', (traits, expected) => {
  const { cluster, verdict } = watch('expect: { oneLeader: always }', new FakeCluster(undefined, traits));
  for (const name of ['a', 'c']) cluster.set(name, { role: 'follower' });
  cluster.elect('b');
  expect(verdict()).toContain(expected);
});

describe('leaderless', () => {
  const limit = 'expect: { leaderless: < 3s }';

  it.each([
    [true, 2_000, 'passed: at most 2000 ms without a leader, not counting the time that faults excuse'],
    [true, 4_000, 'failed: at most 4000 ms'],
    [false, 2_000, 'failed: at most 27000 ms'],
  ])('counts from the return of a quorum if fair is %s: an election of %i ms', async (isFair, ms, expected) => {
    const { cluster, clock, verdict } = watch(`fair: ${isFair}\n${limit}`);
    cluster.inject('kill all');
    await clock.advance(20_000);
    cluster.heal();
    await clock.advance(5_000);
    for (const name of ['a', 'b']) cluster.set(name, { role: 'candidate' }, { ready: false });
    await clock.advance(ms);
    cluster.elect('b');
    expect(verdict()).toContain(expected);
  });

  it('still requires a failover of a cluster of two', async () => {
    const { cluster, clock, verdict } = watch(`fair: true\n${limit}`, new FakeCluster(['a', 'b']));
    cluster.inject('kill a');
    await clock.advance(6_000);
    expect(verdict()).toContain('failed: at most 6000 ms');
  });

  it('still requires a failover if the only node of a workload is killed', async () => {
    const load = '{ workload: set, nodes: [a], client: ./client }';
    const { cluster, clock, verdict } = watch(`fair: true\n${limit}`, undefined, load);
    cluster.inject('kill a');
    await clock.advance(6_000);
    expect(verdict()).toContain('failed: at most 6000 ms');
  });

  it('does not count a leader that a fault keeps from reporting its role', async () => {
    const { cluster, clock, verdict } = watch(`fair: true\n${limit}`);
    cluster.inject('limit a --files');
    cluster.set('a', { role: null });
    cluster.loseLeader();
    await clock.advance(6_000);
    expect(verdict()).toContain('passed: at most 0 ms');
    cluster.set('a', { role: 'follower' });
    await clock.advance(4_000);
    expect(verdict()).toContain('failed: at most 4000 ms');
  });
});

it.each([
  ['limit a --files', /^passed: .*; a did not report its role during a fault on it$/],
  ['limit b --files', /^inconclusive: a did not report its role for 7/],
])('oneLeader excuses only the silence of the target of a fault: %s', async (words, expected) => {
  const { cluster, clock, verdict } = watch('fair: true\nexpect: { oneLeader: per-term }');
  cluster.inject(words);
  for (let second = 0; second < 7; second++) {
    await clock.advance(1_000);
    for (const name of ['b', 'c']) cluster.set(name, {});
  }
  cluster.heal();
  cluster.set('a', {});
  expect(verdict()).toMatch(expected);
});

it.each([
  ['kv', ['kill a'], 'failed'],
  ['kv', ['kill a', 'pause b'], 'passed'],
  ['a', ['kill a'], 'passed'],
  ['a', ['partition --isolate a'], 'passed'],
  ['a', ['kill b'], 'failed'],
  ['a, b', ['kill a'], 'failed'],
])('a write gap at the nodes %s under %j has %s', async (nodes, faults, outcome) => {
  const load = `{ workload: set, nodes: [${nodes}], client: ./client }`;
  const { cluster, clock, impact } = watch('fair: true\nexpect: { writeGap: < 3s }', undefined, load);
  for (const words of faults) cluster.inject(words);
  await clock.advance(10_000);
  cluster.heal();
  const writes = {
    fromMs: 0,
    toMs: 12_000,
    acknowledged: [{ returnMs: 0 }, { returnMs: 12_000 }],
    witnessOf: () => [],
  };
  const excusedMs = (fromMs: number, toMs: number) => impact.lostMs(['kv'], { fromMs, toMs });
  expect(checkWriteGap(writes, { writeGapMs: 3_000, excusedMs }).type).toBe(outcome);
});
