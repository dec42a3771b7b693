/** Records the times for which a fair scenario must not blame a cluster, because its own faults were the cause. */
import type { Clock } from '../../../base/ports.ts';
import type { ProcessFacts } from '../../../supervisor/observe/model.ts';
import { groupOf, selectorsOf } from '../../../supervisor/participant.ts';
import type { Span } from '../../result/result.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { groupsOf, peersIn } from '../../topology.ts';
import type { StepContext } from '../context/step-context.ts';
import { Downtime, untilBack } from '../faults/downtime.ts';
import { type ObservedRun, topologyOf } from '../faults/observed-run.ts';
import { isLost } from '../faults/outages.ts';
import { type Heal, hits } from '../faults/timeline.ts';

/** All methods take and return times on the clock of the run, and return 0 unless the scenario is fair. */
export class FaultImpact {
  readonly #run: ObservedRun;
  readonly #clock: Clock;
  /** The selectors in `load.nodes`. Empty if the load has none. */
  readonly #nodes: readonly string[];
  readonly #downtime: Downtime;
  /** By group: faults leave it no way to work. */
  readonly #lost = new Periods();
  /** By group: faults leave the load no way to write to it. */
  readonly #unwritable = new Periods();
  /** By cluster: a member runs, but a fault keeps it from reporting its role. */
  readonly #unobserved = new Periods();
  /** By process: it is the target of a fault. */
  readonly #targeted = new Periods();
  readonly #leave: (() => void)[] = [];

  constructor(
    { isFair, expect, load }: Pick<Scenario, 'isFair' | 'expect' | 'load'>,
    { run, clock, faults }: Pick<StepContext, 'clock' | 'faults'> & { readonly run: ObservedRun },
  ) {
    this.#downtime = new Downtime(faults.timeline, untilBack);
    this.#run = run;
    this.#clock = clock;
    this.#nodes = (load.type === 'workload' && load.plan.nodes) || [];
    const hasLimits = expect.leaderless.length > 0 || expect.writeGapMs !== null;
    if (!isFair || (!hasLimits && expect.oneLeader === null)) return;
    this.#leave.push(
      faults.follow({ onInjected: ({ fromMs }) => this.#update(fromMs), onHealed: (_, heal) => this.#onHealed(heal) }),
      run.observer.subscribe(() => {
        if (this.#downtime.isOpen) this.#update(clock.monotonicMs());
      }),
    );
  }

  /** Returns how much of the span faults have left the load no way to write to one of these groups. */
  lostMs(groups: readonly string[], span: Span): number {
    return overlapMs(this.#unwritable.of(groups), span);
  }

  /** Returns how much of the span faults have left the cluster unable to work, or may have hidden its leader. */
  leaderlessMs(cluster: string, span: Span): number {
    return overlapMs([...this.#lost.of([cluster]), ...this.#unobserved.of([cluster])], span);
  }

  /** Returns how much of the span the process was the target of a fault. */
  targetedMs(process: string, span: Span): number {
    return overlapMs(this.#targeted.of([process]), span);
  }

  close(): void {
    for (const leave of this.#leave) leave();
  }

  #onHealed({ atMs, backOffEndMs }: Heal): void {
    for (const periods of [this.#lost, this.#unwritable]) periods.extend({ fromMs: atMs, toMs: backOffEndMs });
    this.#update(atMs);
  }

  #update(atMs: number): void {
    const { processes } = this.#run.observer.observation();
    const topology = topologyOf(this.#run);
    const faults = this.#downtime.faultsAt(this.#clock.monotonicMs(), processes);
    const isHidden = ({ name, state, member }: ProcessFacts) =>
      state === 'running' && member?.role === null && faults.some((one) => one.harm === 'slows' && hits(one, name));
    const hidden = processes.filter(isHidden).map(({ name }) => name);
    const groups = faults.length === 0 ? [] : groupsOf(topology.participants);
    this.#lost.set(
      groups.filter((group) => isLost(group, topology, faults)),
      atMs,
    );
    const nodesOf = (group: string) =>
      peersIn(topology, group).filter((peer) => selectorsOf(peer).some((name) => this.#nodes.includes(name)));
    this.#unwritable.set(
      groups.filter((group) => isLost(group, topology, faults, nodesOf(group))),
      atMs,
    );
    this.#unobserved.set(topology.participants.filter(({ name }) => hidden.includes(name)).map(groupOf), atMs);
    this.#targeted.set(
      faults.flatMap(({ targets }) => targets),
      atMs,
    );
  }
}

/** The times in which a condition held, for each name. */
class Periods {
  readonly #closed: (Span & { readonly name: string })[] = [];
  readonly #sinceMs = new Map<string, number>();

  /** From `atMs` on, the condition holds for exactly these names. */
  set(names: readonly string[], atMs: number): void {
    for (const [name, fromMs] of this.#sinceMs) {
      if (names.includes(name)) continue;
      this.#closed.push({ name, fromMs, toMs: atMs });
      this.#sinceMs.delete(name);
    }
    for (const name of names) if (!this.#sinceMs.has(name)) this.#sinceMs.set(name, atMs);
  }

  /** Adds the span for each name for which the condition holds now. */
  extend(span: Span): void {
    for (const name of this.#sinceMs.keys()) this.#closed.push({ name, ...span });
  }

  of(names: readonly string[]): readonly Span[] {
    const open = [...this.#sinceMs].map(([name, fromMs]) => ({ name, fromMs, toMs: Number.POSITIVE_INFINITY }));
    return [...this.#closed, ...open].filter(({ name }) => names.includes(name));
  }
}

/** Returns how much of `span` the periods cover. They may overlap each other. */
function overlapMs(periods: readonly Span[], span: Span): number {
  let [totalMs, reachedMs] = [0, span.fromMs];
  for (const { fromMs, toMs } of periods.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const endMs = Math.min(toMs, span.toMs);
    totalMs += Math.max(0, endMs - Math.max(fromMs, reachedMs));
    reachedMs = Math.max(reachedMs, endMs);
  }
  return totalMs;
}
