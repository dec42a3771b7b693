/** Says who is down because of faults. A healed fault counts until its targets are back. Pure. */
import { type FaultFacts, isEtcd, type ProcessFacts } from '../../../supervisor/observe/model.ts';
import type { FaultRecord, FaultTimeline } from './timeline.ts';

/** A healed fault counts for no longer than this. */
const restartMaxMs = 30_000;

/** Returns the targets for which a healed fault still counts. */
type ComebackRule = (fault: FaultFacts, processes: readonly ProcessFacts[]) => readonly string[];

/** For probes: the whole fault, while a process that it has ended is not ready, or an etcd that it has hit knows no leader. */
export const untilReady: ComebackRule = ({ targets, injectedMs }, processes) => {
  // A process counts as running before it is spawned, and until then has the start time of its last instance.
  const isStarting = (process: ProcessFacts) =>
    process.state !== 'running' || process.pid === null || (process.startedMs ?? 0) >= injectedMs || isEtcd(process);
  return processes.some((one) => !one.ready && targets.includes(one.name) && isStarting(one)) ? targets : [];
};

/** For clusters: each target of a fault on processes, until it `isBack`. */
export const untilBack: ComebackRule = ({ targets, links }, processes) =>
  processes.flatMap((one) => (links.length === 0 && targets.includes(one.name) && !isBack(one) ? one.name : []));

/** The ready check of a member may require a leader, and would then excuse the election. So its first response counts. */
export function isBack(process: ProcessFacts): boolean {
  const { state, member, ready } = process;
  if (state !== 'running') return false;
  if (member === null || member.source === 'log') return ready;
  return isEtcd(process) ? ready || member.appliedIndex !== null : member.role !== null;
}

/** The faults that count by one rule. Once its targets have been back, a fault never counts again. */
export class Downtime {
  readonly #timeline: FaultTimeline;
  readonly #rule: ComebackRule;
  readonly #counted = new Set<string>();

  constructor(timeline: FaultTimeline, rule: ComebackRule) {
    this.#timeline = timeline;
    this.#rule = rule;
  }

  /** Whether a change of the processes can change the faults that count. */
  get isOpen(): boolean {
    return this.#counted.size > 0;
  }

  /** Call this after each injection and heal. A healed fault has only the targets that are still down. */
  faultsAt(nowMs: number, processes: readonly ProcessFacts[]): readonly FaultRecord['fault'][] {
    for (const { fault } of this.#timeline.active) this.#counted.add(fault.id);
    return [...this.#counted].flatMap((id) => {
      const { fault, heal } = this.#timeline.of(id) ?? {};
      if (fault === undefined || !heal) return fault ?? [];
      const targets = nowMs < heal.atMs + restartMaxMs ? this.#rule(fault, processes) : [];
      if (targets.length === 0) this.#counted.delete(id);
      return targets.length === 0 ? [] : { ...fault, targets };
    });
  }
}
