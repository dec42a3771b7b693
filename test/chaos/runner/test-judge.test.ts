import { expect, it } from 'vitest';
import { TestJudge } from '../../../src/chaos/runner/test-judge.ts';
import type { Relay } from '../../../src/faults/links/relay.ts';
import { FakeCluster, faultsOf } from './clusters/fake-cluster.ts';

it.each([
  ['partition --isolate b', ['no-effect']],
  ['elect b', []],
])('at the end of a test, %s without an observed effect gets %j, once', async (words, codes) => {
  const cluster = new FakeCluster();
  const run = { ...cluster.run, relay: null, application: undefined, onExit: () => () => {}, listen() {} };
  const judge = new TestJudge(run, cluster.clock, '');
  for (const fault of faultsOf(words, cluster.participants)) {
    expect(fault.links).not.toEqual([]);
    cluster.emit({ type: 'fault-injected', atMs: 0, fault: { ...fault, effectiveMs: null } });
  }

  const codesAtEnd = async () => (await cluster.clock.run(judge.judge({ type: 'ended' }))).map(({ code }) => code);
  expect([await codesAtEnd(), await codesAtEnd()]).toEqual([codes, []]);
});

it('a connection that the tap has missed spoils a cut that has had an effect', async () => {
  const cluster = new FakeCluster();
  const missedAmong = (names: readonly string[]) => (names.includes('b') ? 'missed a connection of b' : null);
  const relay = { ownServers: [], hasContactSince: async () => true, missedAmong } as unknown as Relay;
  const run = { ...cluster.run, relay, application: undefined, onExit: () => () => {}, listen() {} };
  const judge = new TestJudge(run, cluster.clock, '');
  for (const fault of faultsOf('partition --isolate b', cluster.participants)) {
    cluster.emit({ type: 'fault-injected', atMs: 0, fault });
    cluster.emit({ type: 'fault-effective', atMs: 0, id: fault.id, afterMs: 0 });
  }
  expect(await cluster.clock.run(judge.judge({ type: 'ended' }))).toMatchObject([{ code: 'partial-fault' }]);
});

it('reports a connection that stale-primary has missed, although the observation does not have it yet', async () => {
  const cluster = new FakeCluster();
  const readOnly = { connections: 1, open: 1, error: 'READONLY', obstacle: 'encrypted' };
  const callsOn = () => [{ caller: 'a', server: 'b', readOnly }];
  const relay = { ownServers: [], missedAmong: () => null, callsOn } as unknown as Relay;
  const run = { ...cluster.run, relay, application: undefined, onExit: () => () => {}, listen() {} };
  const judge = new TestJudge(run, cluster.clock, '');
  for (const fault of faultsOf('stale-primary --link a=b', cluster.participants)) {
    cluster.emit({ type: 'fault-injected', atMs: 0, fault });
    cluster.emit({ type: 'fault-effective', atMs: 0, id: fault.id, afterMs: 0 });
  }
  expect(await cluster.clock.run(judge.judge({ type: 'ended' }))).toMatchObject([{ code: 'partial-fault' }]);
});
