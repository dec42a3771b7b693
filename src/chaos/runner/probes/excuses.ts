/** Follows the faults of a run, to tell what they mean for each probe. */

import { endsOf } from '../../../faults/model/link-resolver.ts';
import type { Run } from '../../../run/run.ts';
import { withVotes } from '../../../supervisor/observe/cluster-progress.ts';
import { type FaultFacts, isEtcd } from '../../../supervisor/observe/model.ts';
import { groupOf } from '../../../supervisor/participant.ts';
import type { ReportedTopology, Topology } from '../../topology.ts';
import type { StepContext } from '../context/step-context.ts';
import type { BoundProbe } from './bound-probe.ts';
import { backOffMs, Excuse, errorLatency, grpcBackOffMs, isExcused, steadyMs, withHarm } from './fairness.ts';
import type { PollOptions } from './polled-probe.ts';

/** The part of a run that probes read. */
export interface ObservedRun extends Pick<Run, 'participants'> {
  readonly supervisor: Pick<Run['supervisor'], 'processes'>;
  readonly observer: Pick<Run['observer'], 'observation' | 'follow' | 'subscribe'>;
  readonly faults: Pick<Run['faults'], 'faults'>;
}

/** A healed fault counts until its processes are ready again, but no longer than this. */
export const restartMaxMs = 30_000;

/** Follows the faults until `signal` aborts. */
export function followFaults(
  probe: BoundProbe,
  {
    run,
    isFair,
    awaitsEtcd,
    clock,
  }: Pick<StepContext, 'isFair' | 'awaitsEtcd' | 'clock'> & { readonly run: ObservedRun },
  signal: AbortSignal,
): Pick<PollOptions, 'excuse' | 'isUnderCut'> {
  if (!isFair && probe.limits.latency === null) return {};
  const faults = new Map<string, FaultFacts>();
  const healedMs = new Map<string, number>();
  const excused = new Condition();
  const cut = new Condition();
  const waived = new Condition();
  const excuse = isFair ? new Excuse(probe.limits, () => lastMs(excused)) : undefined;

  function update(): void {
    // A fault is listed before it is applied, but announced only afterwards.
    for (const fault of run.faults.faults()) faults.set(fault.id, fault);
    for (const [id, atMs] of healedMs) {
      const fault = faults.get(id);
      if (fault !== undefined && isStarting(fault, run) && clock.monotonicMs() < atMs + restartMaxMs) continue;
      faults.delete(id);
      healedMs.delete(id);
    }
    const now = faults.size > 0 ? assess(topologyOf(run)) : null;
    excused.set(now?.isExcused === true, clock.monotonicMs());
    cut.set(now?.latency === 'required', clock.monotonicMs());
    waived.set(now?.latency === 'waived', clock.monotonicMs());
  }

  function assess(topology: Topology) {
    const asked = topology.participants.filter(
      ({ name, addresses }) => name === probe.process || addresses.some(({ port }) => probe.ports.includes(port)),
    );
    const active = [...faults.values()].map(withHarm);
    return {
      isExcused: isExcused(probe, asked, topology, active),
      latency: errorLatency(probe, asked, topology, active),
    };
  }

  function backOffAfter(fault: FaultFacts): number {
    const lastedMs = clock.now() - fault.injectedMs;
    const hit = [...fault.targets, ...endsOf(fault.links)];
    const isOnEtcd = awaitsEtcd && run.participants.some(({ name, etcd }) => etcd && hit.includes(name));
    return Math.max(backOffMs(fault, lastedMs), isOnEtcd ? grpcBackOffMs(lastedMs) : 0);
  }

  const leaveEvents = run.observer.follow((event) => {
    if (event.type === 'fault-injected') faults.set(event.fault.id, event.fault);
    if (event.type === 'fault-healed') {
      healedMs.set(event.id, clock.monotonicMs());
      const fault = faults.get(event.id);
      if (fault !== undefined && excused.isTrue) excuse?.allowBackOff(clock.monotonicMs() + backOffAfter(fault));
    }
    update();
  });
  const leaveChanges = run.observer.subscribe(() => {
    if (healedMs.size > 0) update();
  });
  for (const leave of [leaveEvents, leaveChanges]) signal.addEventListener('abort', leave);
  const lastMs = (condition: Condition) => {
    update();
    return condition.lastMs;
  };
  return {
    excuse,
    isUnderCut: (askedMs) =>
      probe.limits.latency !== null && lastMs(cut) >= askedMs && waived.lastMs + steadyMs < askedMs,
  };
}

/** Remembers the last moment at which something was true. */
class Condition {
  lastMs = Number.NEGATIVE_INFINITY;
  isTrue = false;

  set(isTrue: boolean, nowMs: number): void {
    if (isTrue || this.isTrue) this.lastMs = nowMs;
    this.isTrue = isTrue;
  }
}

/** Whether a process that the fault has ended is not ready yet, or an etcd that it has hit knows no leader. */
function isStarting({ targets, injectedMs }: FaultFacts, { observer }: ObservedRun): boolean {
  const unready = observer.observation().processes.filter(({ name, ready }) => !ready && targets.includes(name));
  // A process counts as running before it is spawned, and until then has the start time of its last instance.
  return unready.some(
    (process) =>
      process.state !== 'running' || process.pid === null || (process.startedMs ?? 0) >= injectedMs || isEtcd(process),
  );
}

export function topologyOf({ participants, supervisor, observer }: ObservedRun): ReportedTopology {
  const processes = supervisor.processes.map(({ spec, starts }) => {
    const { name, port, cwd, dependsOn } = spec;
    const { participant } = spec;
    const isTask = spec.ready.type === 'finished' || starts === 0;
    const type = participant.etcd ? 'etcd' : participant.cluster ? 'member' : isTask ? 'task' : 'service';
    return {
      name,
      port,
      cwd,
      dependsOn,
      type,
      group: groupOf(participant),
      hasReadyCheck: spec.ready.type !== 'started',
    } as const;
  });
  const tasks = processes.flatMap(({ name, type }) => (type === 'task' ? name : []));
  const observation = observer.observation();
  return { processes, participants: withVotes(participants, observation), tasks, calls: observation.calls ?? [] };
}
