/**
 * `awaitCalls`: a process without a ready check counts as started once it has made or received a call.
 *
 *   the process                                        the longest wait, from its start
 *   is named, and starts for the first time            `cluster.readyWithin`, because it is known to make calls
 *   keeps using CPU time, as while it loads its code   the same
 *   any other                                          10 s
 */
import type { Complaint } from '../../../base/files/checked-yaml.ts';
import type { RunPlan } from '../../../run/project/plan.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import { sharedTable } from '../../../supervisor/process/parts.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import { isInstanceOf, type Scenario } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';
import { BusyWatch } from './busy-watch.ts';

/** After this uptime, an idle process counts as started without a call. */
const idleStartMs = 10_000;
/** The time for handshakes and further connections after the first call. */
const handshakeMs = 500;

/** Returns a function that waits for the processes that have started since its last call. */
export function callWaiter(
  scenario: Scenario,
  context: StepContext,
  cpuSecondsOf = cpuSecondsOfParts,
): () => Promise<void> {
  const { clock } = context;
  const names = scenario.awaitCalls;
  const startMaxMs = Math.max(idleStartMs, scenario.cluster.readyWithinMs);
  const awaitedStarts = new Map<string, number>();
  return async () => {
    const starting = context.run.supervisor.processes.filter(
      ({ spec, starts, isDown }) =>
        (names === true || names.some((name) => isInstanceOf(spec.name, name))) &&
        spec.ready.type === 'started' &&
        !isDown &&
        awaitedStarts.get(spec.name) !== starts,
    );
    // An active fault may prevent the call, and the next one is meant to overlap with it.
    if (starting.length === 0 || context.run.faults.faults().length > 0) return;

    const watches = new Map(starting.map((process) => [process, new BusyWatch(() => cpuSecondsOf(process), clock)]));
    const isExpected = (process: SupervisedProcess): boolean =>
      (names !== true && process.starts === 1) || watches.get(process)?.isBusy() === true;
    await context.until(startMaxMs, ({ calls = [] }: Observation) => {
      const [silent] = starting.filter((process) => {
        const { spec, starts, startedAt, isDown } = process;
        // After a restart, a closed connection may be one of the previous instance.
        const current = calls.filter(({ connections }) => starts === 1 || connections > 0);
        if (isDown || current.some(({ caller, server }) => caller === spec.name || server === spec.name)) return false;
        return clock.now() - (startedAt?.getTime() ?? 0) <= (isExpected(process) ? startMaxMs : idleStartMs);
      });
      return silent === undefined ? null : `${silent.spec.name} has made no call yet`;
    });
    await pause(handshakeMs, context.interrupted, clock);
    for (const { spec, starts } of starting) awaitedStarts.set(spec.name, starts);

    // `true` also covers processes that are not meant to make calls.
    for (const process of context.interrupted.aborted ? [] : starting)
      if (process.starts === 1 && (names !== true || (!process.isDown && isExpected(process))))
        warnIfSilent(process.spec.name, scenario, context);
  };
}

function cpuSecondsOfParts({ group }: SupervisedProcess): number {
  const table = sharedTable();
  return (group?.findParts(table) ?? []).reduce((sum, pid) => sum + (table.status(pid)?.cpuSeconds ?? 0), 0);
}

function warnIfSilent(name: string, scenario: Scenario, context: StepContext): void {
  const { calls = [] } = context.run.observer.observation();
  if (calls.some(({ caller, server }) => caller === name || server === name)) return;

  if (scenario.awaitCalls === true) {
    const text = `${name} is still busy, and has made no call, so faults may miss it: give it a ready check, or raise cluster.readyWithin`;
    context.qualify('silent-process', text);
    return;
  }
  const advice = 'give it a ready check, or remove it from awaitCalls';
  const message = `awaitCalls: ${name} has neither made nor received a call, so faults may miss it (${advice})`;
  const [problem] = scenario.problemsOf([{ path: ['awaitCalls'], target: 'key', message }]);
  context.qualify('silent-process', message, problem?.line);
}

export function* awaitCallsComplaints(
  { awaitCalls, awaitEtcd, isFair, steps }: Scenario,
  { planned }: RunPlan,
): Generator<Complaint> {
  if (!isFair && (awaitCalls === true || awaitCalls.length > 0))
    yield { path: ['awaitCalls'], target: 'key', message: 'awaitCalls requires fair: true' };
  const callers = typeof awaitEtcd === 'object' ? awaitEtcd.callers : [];
  if (!isFair && awaitEtcd !== undefined && steps.length > 0)
    yield { path: ['awaitEtcd'], target: 'key', message: 'awaitEtcd requires fair: true' };
  const named = [
    ...(awaitCalls === true ? [] : awaitCalls).map((name, at) => ({ name, path: ['awaitCalls', at] })),
    ...callers.map((name, at) => ({ name, path: ['awaitEtcd', 'callers', at] })),
  ];
  const known = planned.specs.map(({ name }) => name);
  for (const { name, path } of named) {
    if (known.some((process) => isInstanceOf(process, name))) continue;
    const message = `${path[0]}: unknown process ${name}`;
    yield { path, target: 'value', message, hint: `there are ${known.join(', ')}` };
  }
}
