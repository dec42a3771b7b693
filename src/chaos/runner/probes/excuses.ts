/** Follows the faults of a run, to tell what the faults mean for each probe. */

import { endsOf } from '../../../faults/model/link-resolver.ts';
import type { Span } from '../../result/result.ts';
import type { StepContext } from '../context/step-context.ts';
import { Downtime, untilReady } from '../faults/downtime.ts';
import { type ObservedRun, topologyOf } from '../faults/observed-run.ts';
import { errorLatency, isExcused } from '../faults/outages.ts';
import { type Successor, successorsUnder } from '../faults/standbys.ts';
import { type FaultRecord, type Heal, withHarm } from '../faults/timeline.ts';
import { askedBy, type BoundProbe } from './bound-probe.ts';
import { Excuse, grpcBackOffMs, steadyMs } from './fairness.ts';
import type { PollOptions } from './polled-probe.ts';

export interface FollowedFaults extends Pick<PollOptions, 'excuse' | 'isUnderCut'> {
  /** Whether the probe is not excused any more, and has neither come back nor missed its limit yet. */
  isRecovering?(): boolean;
  /** Returns the successor without which the faults would have excused the probe during this time, if any. */
  successorIn?(when: Span): Successor | undefined;
}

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
): FollowedFaults {
  if (!isFair && probe.limits.latency === null) return {};
  const downtime = new Downtime(faults.timeline, untilReady);
  const excused = new Condition();
  const cut = new Condition();
  const waived = new Condition();
  /** A successor has ended the excuse. */
  const succeeded = new Condition();
  let lastSuccessor: Successor | undefined;
  const excuse = isFair ? new Excuse(probe.limits, () => lastMs(excused)) : undefined;

  function update(): void {
    const counted = downtime.faultsAt(clock.monotonicMs(), run.observer.observation().processes);
    // A fault is listed before it is applied, but announced only afterwards.
    const all = new Map([...counted, ...run.faults.faults().map(withHarm)].map((fault) => [fault.id, fault]));
    const now = all.size > 0 ? assess([...all.values()]) : null;
    excused.set(now?.isExcused === true, clock.monotonicMs());
    succeeded.set(now?.successor !== undefined, clock.monotonicMs());
    lastSuccessor = now?.successor ?? lastSuccessor;
    cut.set(now?.latency === 'required', clock.monotonicMs());
    waived.set(now?.latency === 'waived', clock.monotonicMs());
  }

  function assess(active: readonly FaultRecord['fault'][]) {
    const topology = topologyOf(run);
    const asked = askedBy(probe, topology.participants);
    const latency = errorLatency(probe, asked, topology, active);
    if (!isExcused(probe, asked, topology, active)) return { isExcused: false, latency };

    const successors = successorsUnder(active, topology.participants, run.observer.observation());
    const names = successors.map(({ name }) => name);
    const isServed = names.length > 0 && !isExcused(probe, asked, topology, active, names);
    return { isExcused: !isServed, latency, ...(isServed && { successor: successors[0] }) };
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
    isRecovering: () => excuse?.isOpen === true && !excused.isTrue,
    successorIn: ({ fromMs }) => (isFair && succeeded.lastMs >= fromMs ? lastSuccessor : undefined),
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
