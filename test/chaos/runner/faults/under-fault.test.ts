/** Checks that pass only after their fault, on a cluster without processes and in virtual time. */
import { describe, expect, it } from 'vitest';
import { ok } from '../../../../src/base/result.ts';
import { checkWriteGap } from '../../../../src/chaos/history/write-gap.ts';
import { FaultImpact } from '../../../../src/chaos/runner/clusters/fault-impact.ts';
import { LeaderChecks } from '../../../../src/chaos/runner/expect/leader-checks.ts';
import { topologyOf } from '../../../../src/chaos/runner/faults/observed-run.ts';
import { FaultTimeline } from '../../../../src/chaos/runner/faults/timeline.ts';
import {
  gapEndedByHeal,
  lateSuccess,
  uncheckedCluster,
  whileQuorumIsLeft,
} from '../../../../src/chaos/runner/faults/under-fault.ts';
import { StepRunner } from '../../../../src/chaos/runner/steps/steps.ts';
import { scheduleOf } from '../../../../src/chaos/scenario/schedule.ts';
import { formatFault } from '../../../../src/faults/planning/parse.ts';
import type { FaultCommand } from '../../../../src/faults/table.ts';
import { liveProcess } from '../../../support/faults/participants.ts';
import { facts, member } from '../../../ui/observations.ts';
import { scenarioOf } from '../../phases/faults/shop.ts';
import { SimulatedContext, type SimulatedRun } from '../../verdict/simulated-context.ts';
import { FakeCluster, faultsOf, membersOf } from '../clusters/fake-cluster.ts';

/** Resolves to the codes of steps that pass, and to what is wrong with `leaderless`. The cluster has a new leader, and `check` succeeds, from `backMs` on. */
async function codesOf(text: string, backMs: number): Promise<readonly string[]> {
  const scenario = scenarioOf(`load: false\n${text}`);
  const cluster = new FakeCluster();
  const { clock, run: observed } = cluster;
  const execute = async (command: FaultCommand) => {
    if (command.type === 'heal') {
      cluster.heal();
      cluster.set('a', { role: 'follower' });
      if (clock.now() < backMs) cluster.elect('a');
    } else cluster.inject(formatFault(command));
    if (command.forMs !== undefined) clock.after(command.forMs, () => cluster.heal());
    return ok({ text: '', faults: observed.faults.faults() });
  };
  const run = { ...observed, everybody: [], faults: { ...observed.faults, execute } } as unknown as SimulatedRun;
  const codes: string[] = [];
  const qualify = (code: string) => void codes.push(code);
  const options = { clock, interrupted: new AbortController().signal, scenario, qualify };
  const context = new SimulatedContext(run, options, async () => Number(clock.now() < backMs));
  const leaderless = new LeaderChecks(scenario.expect, context, new FaultImpact(scenario, context));
  const steps = new StepRunner(context, { begin() {}, end() {}, check() {} });
  cluster.elect('a');
  clock.after(backMs, () => {
    for (const name of ['a', 'c']) cluster.set(name, { role: 'follower' });
    cluster.elect('b');
  });

  await clock.run(steps.carryOut(scheduleOf(scenario, 1, [])));

  expect(new Set(steps.results.map(({ outcome }) => outcome))).toEqual(new Set(['passed']));
  const ofLeaderless = leaderless.judge().flatMap(({ outcome, detail }) => {
    if (outcome !== 'passed') return outcome;
    return detail.includes('no failover was tested') ? 'untested' : [];
  });
  return [...codes, ...ofLeaderless];
}

describe('a scenario', () => {
  const kill = '{ fault: kill a, for: 2s }';
  const newLeader = '{ wait: new-leader }';
  const expectation = '{ wait: 100ms, expect: { exec: check } }';

  it.each([
    [`${kill}, ${newLeader}`, 3_000, ['passed-after-fault']],
    [`${kill}, { wait: leader }`, 3_000, ['passed-after-fault']],
    [`${kill}, ${expectation}`, 3_000, ['passed-after-fault']],
    [`${kill}, { do: [{ wait: 1s }], expect: { exec: check } }`, 3_000, ['passed-after-fault']],
    [`{ parallel: [${newLeader}, { at: 500ms, fault: kill a, for: 2s }] }`, 3_000, ['passed-after-fault']],
    [`{ parallel: [${newLeader}, { at: 500ms, fault: kill a, for: 2s }] }`, 1_000, []],
    [`${kill}, ${newLeader}`, 1_000, []],
    [`${kill}, ${expectation}`, 1_000, []],
    [`${kill}, { wait: 2500ms }, ${newLeader}`, 3_000, []],
    [`${kill}, { wait: caught-up }`, 3_000, []],
    [`{ fault: kill a }, ${newLeader}`, 3_000, []],
    [`{ fault: kill all, for: 2s }, ${newLeader}`, 3_000, []],
    [`{ fault: kill majority, for: 2s }, ${expectation}`, 3_000, []],
  ])('[%s] on a cluster that is back after %i ms gets %j', async (steps, backMs, codes) => {
    expect(await codesOf(`steps: [${steps}]`, backMs)).toEqual(codes);
  });

  it.each([
    [kill, 2_100, ['untested']],
    [kill, 1_500, []],
    ['{ fault: kill a }, { wait: 1s }, { fault: heal --all }', 3_000, []],
    ['{ fault: kill a }, { wait: 1s }, { fault: heal --all }', 60_000, ['failed']],
    [`${kill}, { fault: kill b }`, 2_100, []],
  ])('with leaderless and [%s], whose gap ends after %i ms, gets %j', async (steps, backMs, codes) => {
    expect(await codesOf(`steps: [${steps}, { wait: 5s }]\nexpect: { leaderless: 6s }`, backMs)).toEqual(codes);
  });
});

const participants = membersOf('kv', ['a', 'b', 'c']);

/** Returns the records of a fault that is injected at 0. */
function recordsOf(words: string, all = participants) {
  const timeline = new FaultTimeline();
  for (const fault of faultsOf(words, all)) timeline.inject(fault, 0);
  return timeline.records;
}

it.each([
  ['wait leader', ['a'], 'kill a --for 2s', undefined, false],
  ['wait leader', ['a'], 'delay 1s --link web=a --for 2s', undefined, false],
  ['wait new-leader', ['a'], 'kill a --for 2s', undefined, false],
  ['step etcdctl', ['a'], 'pause a --for 2s', undefined, false],
  ['step etcdctl', ['a'], 'pause web --for 2s', undefined, true],
  ['wait leader', ['a', 'b'], 'kill a --for 2s', ['a'], false],
  ['wait leader', ['a', 'b'], 'kill a --for 2s', ['b'], true],
  ['wait new-leader', ['a', 'b'], 'kill a --for 2s', ['a'], true],
] as const)(
  '%s in the cluster %j after %s, about the members %j, is late: %s',
  (check, names, words, members, isLate) => {
    const cluster = new FakeCluster(names);
    const records = recordsOf(words, [...cluster.participants, liveProcess('web')]);
    const warning = lateSuccess(
      { check, members, fromMs: 10, toMs: 3_000 },
      records,
      cluster.run.observer.observation(),
      () => topologyOf(cluster.run),
    );
    expect(warning !== null).toBe(isLate);
  },
);

it.each([
  ['wait leader', 'kill a --for 2s', 'hint'],
  ['step etcdctl', 'kill a --for 2s', 'hint'],
  ['wait leader', 'kill b; kill a --for 2s', 'warning'],
  ['wait new-leader', 'kill a --for 2s', 'warning'],
] as const)('a late %s of three members after %s is a %s', (check, faults, level) => {
  const { run, participants } = new FakeCluster(['a', 'b', 'c'], { mayBeRaft: true });
  const records = faults.split('; ').flatMap((words) => recordsOf(words, [...participants]));
  const late = lateSuccess({ check, fromMs: 10, toMs: 3_000 }, records, run.observer.observation(), () =>
    topologyOf(run),
  );
  expect(late).toMatchObject({ code: 'passed-after-fault', level });
});

it('a long command only gets a hint, because it may be meant to outlast the fault', () => {
  const command = { check: 'step run', fromMs: 10, toMs: 3_000 } as const;
  expect(
    lateSuccess(command, recordsOf('kill a --for 2s'), new FakeCluster().run.observer.observation(), () =>
      expect.unreachable(),
    ),
  ).toMatchObject({
    code: 'outlasted-fault',
    level: 'hint',
  });
});

it.each([
  ['lasts as long as the fault', [0, 2_050, 2_100], 1],
  ['is a short pause around the heal', [0, 900, 1_800, 2_050], 0],
  ['ends under the fault', [0, 1_900, 2_010], 0],
])('a write gap that %s, with writes at %j, has tested no failover %i times', (_, returns, count) => {
  const warnings: unknown[] = [];
  const onGap = (fromMs: number, toMs: number) => {
    const gap = { check: 'history', fromMs, toMs } as const;
    warnings.push(
      gapEndedByHeal(
        gap,
        recordsOf('kill a --for 2s'),
        whileQuorumIsLeft(['kv'], { participants, calls: [], tasks: [] }),
      ),
    );
  };
  const acknowledged = returns.map((returnMs) => ({ returnMs }));
  checkWriteGap({ fromMs: 0, toMs: 2_100, acknowledged, witnessOf: () => [] }, { writeGapMs: 5_000, onGap });
  expect(warnings.filter((warning) => warning !== null)).toHaveLength(count);
});

it.each([
  [['kill b'], 'the faults have hit b, but the load checks only the cluster of a'],
  [['kill a'], undefined],
  [['kill a', 'kill b'], undefined],
])('with two clusters, the load of the first and %j gets %j', (faults, text) => {
  const processes = ['a', 'b'].map((name, at) => facts(at, { name, member: member(at, { clusterId: name }) }));
  const now = { atMs: 0, startedMs: 0, processes, links: [], faults: [], events: [], messages: [] };
  const warning = uncheckedCluster(
    faults.flatMap((words) => recordsOf(words)),
    now,
  );
  expect([warning?.code, warning?.text.split(':')[0]]).toEqual([text && 'unchecked-cluster', text]);
});
