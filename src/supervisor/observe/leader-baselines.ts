/**
 * Tracks the baseline of `new-leader` in each cluster: the run's first leader, renewed at each fault and reset. It is stored
 * beside the events, because a long run discards the event of that leader's election. Pure.
 */

import { eventsMax, type FaultFacts, type LeaderBaseline, type RunEvent } from './model.ts';

type LeaderChange = Extract<RunEvent, { type: 'leader-changed' }>;

export class LeaderBaselines {
  #all: readonly LeaderBaseline[] = [];
  /** The changes that are later than their cluster's baseline, oldest first. */
  #changes: readonly LeaderChange[] = [];
  #hasFault = false;

  constructor(events: readonly RunEvent[] = []) {
    for (const event of events) this.add(event);
  }

  /** Omits a cluster that has had no leader, or had none yet at the last fault. */
  get all(): readonly LeaderBaseline[] {
    return this.#all;
  }

  add(event: RunEvent): void {
    if (event.type === 'fault-injected') this.#renew(event.fault);
    if (event.type === 'leader-changed') this.#addChange(event);
  }

  /** Whether a fault or an election has happened since the start, or since the last `reset`. */
  get isDisturbed(): boolean {
    return this.#hasFault || this.#changes.length > 0;
  }

  /** Makes the last leader of each cluster its baseline, as in a new run. */
  reset(): void {
    for (const change of this.#changes) this.#advanceTo(change);
    this.#changes = [];
    this.#hasFault = false;
  }

  #addChange(change: LeaderChange): void {
    if (this.#hasNewData(change)) this.#forgetTerms(change.cluster);
    const baseline = this.#of(change.cluster);
    if (baseline === undefined && !this.#hasFault) {
      this.#advanceTo(change);
      return;
    }

    this.#changes = [...this.#changes.slice(1 - eventsMax), change];
    if (baseline !== undefined && baseline.name !== change.to) this.#set({ ...baseline, wasReplaced: true });
  }

  /** Whether the terms have started again, as after a restore by hand. No event reports a stale leader. */
  #hasNewData({ cluster, from, term }: LeaderChange): boolean {
    const known = this.#changes.findLast((change) => change.cluster === cluster)?.term ?? this.#of(cluster)?.term ?? 0;
    return term !== null && (term < known || (term === known && from === null));
  }

  #forgetTerms(cluster: string): void {
    const baseline = this.#of(cluster);
    if (baseline !== undefined) this.#set({ ...baseline, term: 0 });
    this.#changes = this.#changes.filter((change) => change.cluster !== cluster);
  }

  #renew({ type, targets, injectedMs }: FaultFacts): void {
    // A fault is reported when it is complete. By then, the leader that it has killed may already have a successor.
    const isEffect = ({ from, atMs }: LeaderChange) =>
      type !== 'restore' && from !== null && targets.includes(from) && atMs > injectedMs;
    for (const change of this.#changes) if (!isEffect(change)) this.#advanceTo(change);
    this.#changes = this.#changes.filter(isEffect);
    this.#hasFault = true;

    // The terms of a restored cluster start again.
    if (type === 'restore') this.#all = this.#all.filter(({ name }) => !targets.includes(name));
  }

  #advanceTo({ cluster, to, term }: LeaderChange): void {
    this.#set({ cluster, name: to, term: Math.max(term ?? 0, this.#of(cluster)?.term ?? 0), wasReplaced: false });
  }

  #of(cluster: string): LeaderBaseline | undefined {
    return this.#all.find((baseline) => baseline.cluster === cluster);
  }

  #set(baseline: LeaderBaseline): void {
    this.#all = [...this.#all.filter(({ cluster }) => cluster !== baseline.cluster), baseline];
  }
}
