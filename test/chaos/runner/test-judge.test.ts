import { expect, it } from 'vitest';
import { TestJudge } from '../../../src/chaos/runner/test-judge.ts';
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
