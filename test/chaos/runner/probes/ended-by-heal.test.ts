/** Which faults a probe's process could have survived, by its links and its `needs`. */
import { expect, it } from 'vitest';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import { outageEndedByHeal } from '../../../../src/chaos/runner/probes/ended-by-heal.ts';
import { type ProbeGap, ProbeGaps } from '../../../../src/chaos/runner/probes/probe-gaps.ts';
import { liveProcess } from '../../../support/faults/participants.ts';
import { FakeCluster, faultsOf, membersOf } from '../clusters/fake-cluster.ts';

const limits = { outageMs: 8_000, goodPercent: null, latency: null };
const check = { type: 'port', port: 1, host: 'localhost' } as const;

it.each([
  ['a b', 'kill a', undefined, true],
  ['a b', 'pause a', undefined, true],
  ['a b', 'partition --isolate a', undefined, true],
  ['a b', 'kill b', undefined, false],
  ['a b', 'partition --link web=a', undefined, false],
  ['a b', 'partition --link a=b', undefined, false],
  ['a b', 'kill a; partition --link web=b', undefined, false],
  ['a b', 'kill a; kill web', undefined, false],
  ['a b', 'delay 1s --link web=a', undefined, false],
  ['a b', 'kill worker', undefined, false],
  ['a b c', 'kill c', undefined, true],
  ['a b c', 'partition --link web=a', undefined, true],
  ['a b c', 'kill a; kill b', undefined, false],
  ['a b c', 'kill a; kill worker', ['web', 'kv', 'worker'], false],
  ['a b c', 'kill a; kill worker', ['web', 'kv'], true],
  ['a b c', 'kill a; kill worker', undefined, true],
  ['a b c', 'kill a; delay 5ms --link web=b', undefined, true],
  ['a', 'kill a', undefined, false],
])(
  'with the members %s, the faults "%s" and the needs %j, the line says that no failover was tested: %s',
  (names, faults, needs, expected) => {
    expect(isUntested(names, faults, [{ fromMs: 1_100, toMs: 4_200, lastGoodMs: 900 }], needs)).toBe(expected);
  },
);

it.each([
  [[500, 5_500], true],
  [[500, 3_000, 5_500], false],
])('with good responses only at %j ms, a fault from 1 s to 4 s has tested no failover: %s', (times, expected) => {
  const gaps = new ProbeGaps();
  for (const askedMs of times) gaps.add({ askedMs, answeredMs: askedMs + 5, result: { type: 'passed', body: '' } });
  expect(isUntested('a b c', 'kill a', gaps.all)).toBe(expected);
});

function isUntested(names: string, faults: string, gaps: readonly ProbeGap[], needs?: readonly string[]): boolean {
  const members = membersOf('kv', names.split(' '), { mayBeRaft: false });
  const participants = [...members, liveProcess('web'), liveProcess('worker')];
  const cluster = new FakeCluster(names.split(' '));
  cluster.elect('a');
  const timeline = new FaultTimeline();
  for (const fault of faults.split('; ').flatMap((words) => faultsOf(words, participants, 1_000))) {
    timeline.inject(fault, 1_000);
    timeline.heal(fault.id, 4_000, 4_000);
  }

  const probe = { name: 'page', check, limits, process: 'web', ports: [], ...(needs && { needs }) };
  const clause = outageEndedByHeal(probe, gaps, {
    records: timeline.records,
    topology: { participants, tasks: [], calls: [] },
    now: cluster.run.observer.observation(),
    expectedMs: [],
  });
  return clause?.includes('no failover was tested') ?? false;
}
