/** Follows the faults of a run, to tell what they mean for each probe. */

import { endsOf } from '../../../faults/model/link-resolver.ts';
import type { Topology } from '../../topology.ts';
import type { StepContext } from '../context/step-context.ts';
import { Downtime, untilReady } from '../faults/downtime.ts';
import { type ObservedRun, topologyOf } from '../faults/observed-run.ts';
import { errorLatency, isExcused } from '../faults/outages.ts';
import { type Fault, type FaultRecord, type Heal, withHarm } from '../faults/timeline.ts';
import type { BoundProbe } from './bound-probe.ts';
import { Excuse, grpcBackOffMs, steadyMs } from './fairness.ts';
import type { PollOptions } from './polled-probe.ts';

/** Follows the faults until `signal` aborts. */
export function followFaults(
  probe: BoundProbe,
  {
    run,
    isFair,
    awaitsEtcd,
    clock,
    faults,
  }: Pick<StepContext, 'isFair' | 'awaitsEtcd' | 'clock' | 'faults'> & { readonly run: ObservedRun },
  signal: AbortSignal,
): Pick<PollOptions, 'excuse' | 'isUnderCut'> {
  if (!isFair && probe.limits.latency === null) return {};
  const downtime = new Downtime(faults.timeline, untilReady);
  const excused = new Condition();
  const cut = new Condition();
  const waived = new Condition();
  const excuse = isFair ? new Excuse(probe.limits, () => lastMs(excused)) : undefined;

  function update(): void {
    const counted = downtime.faultsAt(clock.monotonicMs(), run.observer.observation().processes);
    // A fault is listed before it is applied, but announced only afterwards.
    const all = new Map([...counted, ...run.faults.faults().map(withHarm)].map((fault) => [fault.id, fault]));
    const now = all.size > 0 ? assess(topologyOf(run), [...all.values()]) : null;
    excused.set(now?.isExcused === true, clock.monotonicMs());
    cut.set(now?.latency === 'required', clock.monotonicMs());
    waived.set(now?.latency === 'waived', clock.monotonicMs());
  }

  function assess(topology: Topology, active: readonly Fault[]) {
    const asked = topology.participants.filter(
      ({ name, addresses }) => name === probe.process || addresses.some(({ port }) => probe.ports.includes(port)),
    );
    return {
      isExcused: isExcused(probe, asked, topology, active),
      latency: errorLatency(probe, asked, topology, active),
    };
  }

  function onHealed({ fault, fromMs }: FaultRecord, { atMs, backOffEndMs }: Heal): void {
    const hit = [...fault.targets, ...endsOf(fault.links)];
    const isOnEtcd = awaitsEtcd && run.participants.some(({ name, etcd }) => etcd && hit.includes(name));
    if (excused.isTrue)
      excuse?.allowBackOff(Math.max(backOffEndMs, atMs + (isOnEtcd ? grpcBackOffMs(atMs - fromMs) : 0)));
    update();
  }

  update();
  const leaves = [
    faults.follow({ onInjected: update, onEffective: update, onHealed }),
    run.observer.subscribe(() => {
      if (downtime.isOpen) update();
    }),
  ];
  for (const leave of leaves) signal.addEventListener('abort', leave);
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
