/** `awaitCalls`: a process without a ready check counts as started once it has made or received a call. */
import type { Complaint } from '../../../base/files/checked-yaml.ts';
import type { RunPlan } from '../../../run/plan.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import { isInstanceOf, type Scenario } from '../../scenario/scenario.ts';
import type { StepContext } from '../context/step-context.ts';
import { pause } from '../waits.ts';

/** After this uptime, a process counts as started without a call. */
const startMaxMs = 10_000;
/** The time for handshakes and further connections after the first call. */
const handshakeMs = 500;

/** Returns a function that waits for the processes that have started since its last call. */
export function callWaiter(scenario: Scenario, context: StepContext): () => Promise<void> {
  const names = scenario.awaitCalls;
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
    await context.until(startMaxMs, ({ calls = [] }: Observation) => {
      const silent = starting.find(({ spec: { name }, starts, startedAt, isDown }) => {
        if (isDown || context.clock.now() - (startedAt?.getTime() ?? 0) > startMaxMs) return false;
        // After a restart, a closed connection may be one of the previous instance.
        const current = calls.filter(({ connections }) => starts === 1 || connections > 0);
        return !current.some(({ caller, server }) => caller === name || server === name);
      });
      return silent === undefined ? null : `${silent.spec.name} has made no call yet`;
    });
    await pause(handshakeMs, context.interrupted, context.clock);
    for (const { spec, starts } of starting) awaitedStarts.set(spec.name, starts);

    // `true` also covers processes that are not meant to make calls.
    if (names !== true && !context.interrupted.aborted)
      for (const { spec, starts } of starting) if (starts === 1) warnIfSilent(spec.name, scenario, context);
  };
}

function warnIfSilent(name: string, scenario: Scenario, context: StepContext): void {
  const { calls = [] } = context.run.observer.observation();
  if (calls.some(({ caller, server }) => caller === name || server === name)) return;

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
