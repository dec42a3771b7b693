/** Follows the faults of a run with `fair: true`, to tell until when they excuse each probe. */

import type { Run } from '../../run/run.ts';
import { type FaultFacts, isEtcd } from '../../supervisor/observe/model.ts';
import { groupOf, processParticipant } from '../../supervisor/participant.ts';
import { clockMs } from '../recording/recorder.ts';
import type { ReportedTopology, Topology } from '../topology.ts';
import type { BoundProbe } from './bound-probe.ts';
import { Excuse, isExcused, withHarm } from './fairness.ts';
import type { StepContext } from './step-context.ts';

/** A healed fault counts until its processes are ready again, but no longer than this. */
const restartMaxMs = 30_000;

/** Follows the faults until `over` aborts. */
export function excuseOf(probe: BoundProbe, context: StepContext, over: AbortSignal): Excuse {
  const { run } = context;
  const faults = new Map<string, FaultFacts>();
  const healedMs = new Map<string, number>();
  let wasExcused = false;
  let untilMs = Number.NEGATIVE_INFINITY;

  function update(): number {
    // A fault is listed before it is applied, but announced only afterwards.
    for (const fault of run.faults.faults()) faults.set(fault.id, fault);
    for (const [id, atMs] of healedMs) {
      const fault = faults.get(id);
      if (fault !== undefined && isStarting(fault, run) && clockMs() < atMs + restartMaxMs) continue;
      faults.delete(id);
      healedMs.delete(id);
    }
    const isNow = faults.size > 0 && isExcusedIn(topologyOf(run));
    if (isNow || wasExcused) untilMs = clockMs();
    wasExcused = isNow;
    return untilMs;
  }

  function isExcusedIn(topology: Topology): boolean {
    const asked = topology.participants.filter(
      ({ name, addresses }) => name === probe.process || addresses.some(({ port }) => probe.ports.includes(port)),
    );
    return isExcused(probe, asked, topology, [...faults.values()].map(withHarm));
  }

  const leaveEvents = run.observer.follow((event) => {
    if (event.type === 'fault-injected') faults.set(event.fault.id, event.fault);
    if (event.type === 'fault-healed') healedMs.set(event.id, clockMs());
    update();
  });
  const leaveChanges = run.observer.subscribe(() => {
    if (healedMs.size > 0) update();
  });
  for (const leave of [leaveEvents, leaveChanges]) over.addEventListener('abort', leave);
  return new Excuse(probe.limits, update);
}

/** Whether a process that the fault has ended is not ready yet, or an etcd that it has hit knows no leader. */
function isStarting({ targets, injectedMs }: FaultFacts, { observer }: Run): boolean {
  const unready = observer.observation().processes.filter(({ name, ready }) => !ready && targets.includes(name));
  return unready.some((one) => one.state !== 'running' || (one.startedMs ?? 0) >= injectedMs || isEtcd(one));
}

export function topologyOf({ participants, supervisor, observer }: Run): ReportedTopology {
  const processes = supervisor.processes.map(({ spec, starts }) => {
    const { name, port, dependsOn } = spec;
    const participant = processParticipant(spec);
    const isTask = spec.ready.type === 'finished' || starts === 0;
    const type = participant.etcd ? 'etcd' : participant.cluster ? 'member' : isTask ? 'task' : 'service';
    return { name, port, dependsOn, type, group: groupOf(participant) } as const;
  });
  const tasks = processes.flatMap(({ name, type }) => (type === 'task' ? name : []));
  return { processes, participants, tasks, calls: observer.observation().calls ?? [] };
}
