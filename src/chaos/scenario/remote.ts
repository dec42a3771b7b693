/** Finds what a scenario must not ask of a cluster that runs elsewhere, before anything is done to it. Pure. */
import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { targetsOf } from '../../faults/planning/plan.ts';
import { type FaultCommands, remoteProblem } from '../../faults/remote/commands.ts';
import { isInjection } from '../../faults/table.ts';
import { allSteps } from './references.ts';
import type { Scenario, StepExpectations } from './scenario.ts';

export interface RemoteRun {
  readonly commands: FaultCommands;
  /** Null if no key may be written. */
  readonly writePrefix: string | null;
  /** The names of the processes and entries beside the cluster, which take faults as usual. */
  readonly local: readonly string[];
}

const allowWrites = 'allow that with cluster.writePrefix or --write-prefix';

export function* remoteComplaints(scenario: Scenario, run: RemoteRun): Generator<Complaint> {
  const { load, setup, steps, expect } = scenario;
  if (load.type === 'plan' && run.writePrefix === null) {
    const message = `the ${load.isDefault ? 'default ' : ''}load would write to a remote cluster`;
    yield {
      path: [load.isDefault ? 'steps' : 'load'],
      target: 'key',
      message,
      hint: `${allowWrites}, or add load: false`,
    };
  }
  if (load.type === 'plan' && load.plan.compactions > 0) {
    const message = 'load.compactions: not allowed on a remote cluster, because it discards the history of all keys';
    yield { path: ['load', 'compactions'], target: 'key', message, hint: 'leave it out' };
  }
  for (const probe of scenario.probes) {
    if (probe.type !== 'polled' || probe.put === undefined) continue;
    if (run.writePrefix !== null && probe.put.key.startsWith(run.writePrefix)) continue;
    const hint = run.writePrefix === null ? allowWrites : `choose a key that begins with ${run.writePrefix}`;
    const message = 'put: this would write to a remote cluster';
    yield { path: ['probes', probe.name, 'put'], target: 'value', message, hint };
  }
  for (const { action, path, expect } of allSteps([...setup, ...steps])) {
    yield* writeComplaints(expect, [...path, 'expect'], run);
    if (action.type !== 'fault' || !isInjection(action.command)) continue;
    const targets = targetsOf(action.command);
    const isLocal = targets.length > 0 && targets.every((target) => run.local.includes(target));
    const message = isLocal ? null : remoteProblem(action.command, run.commands);
    if (message !== null) yield { path: [...path, 'fault'], target: 'value', message };
  }
  yield* writeComplaints(expect, ['expect'], run);
}

/** Returns the targets of all faults. */
export function targetsIn({ setup, steps }: Scenario): readonly string[] {
  return allSteps([...setup, ...steps]).flatMap(({ action }) =>
    action.type === 'fault' ? targetsOf(action.command) : [],
  );
}

function* writeComplaints(expect: StepExpectations, path: YamlPath, { writePrefix }: RemoteRun): Generator<Complaint> {
  for (const side of ['majority', 'minority'] as const) {
    const message = `${side}: this would write to a remote cluster`;
    if (expect[side] !== null && writePrefix === null)
      yield { path: [...path, side], target: 'key', message, hint: allowWrites };
  }
}
