/** Keeps what has happened in a run: its events, the faults that are active, and who leads. Pure. */

import type { RoleSample } from './claims.ts';
import { DeclaredLeadership } from './declared-leadership.ts';
import { LeaderBaselines } from './leader-baselines.ts';
import { type LeadershipInput, noLeadership, stepLeadership } from './leadership.ts';
import { deposedBy } from './links.ts';
import { type ClusterFacts, eventsMax, type FaultFacts, type RunEvent } from './model.ts';

export class RunEvents {
  readonly #onChanged: () => void;
  readonly #followers = new Set<(event: RunEvent) => void>();
  #leadership = noLeadership;
  readonly #declared = new DeclaredLeadership();
  readonly baselines = new LeaderBaselines();
  #all: readonly RunEvent[] = [];
  #faults: readonly FaultFacts[] = [];
  #closed = false;

  constructor(onChanged: () => void) {
    this.#onChanged = onChanged;
  }

  /** The newest events, oldest first. It is the same list as long as there are no others. */
  get all(): readonly RunEvent[] {
    return this.#all;
  }

  /** The faults that nobody has healed. */
  get faults(): readonly FaultFacts[] {
    return this.#faults;
  }

  get clusters(): readonly ClusterFacts[] {
    return this.#declared.facts;
  }

  get isFollowed(): boolean {
    return this.#followers.size > 0;
  }

  /** Calls `follower` for each event from now on, until the returned function is called. */
  follow(follower: (event: RunEvent) => void): () => void {
    this.#followers.add(follower);
    return () => this.#followers.delete(follower);
  }

  add(event: RunEvent): void {
    if (this.#closed) return;
    // Log lines arrive late by the time that they spend in a pipe. Events are kept in the order in which they were heard of.
    const atMs = Math.max(event.atMs, this.#all.at(-1)?.atMs ?? 0);
    const ordered = { ...event, atMs };
    this.#all = [...(this.#all.length < eventsMax ? this.#all : this.#all.slice(1 - eventsMax)), ordered];
    this.baselines.add(ordered);
    for (const follower of this.#followers) follower(ordered);
    this.#onChanged();
  }

  /** Takes in news about who leads among etcds, and adds the events that follow from it. */
  step(input: LeadershipInput): void {
    const { state, events } = stepLeadership(this.#leadership, input);
    this.#leadership = state;
    for (const event of events) this.add(event);
  }

  /** Sets which declared clusters there are: the names of their members, by their own names. */
  declare(clusters: ReadonlyMap<string, readonly string[]>, learners: readonly string[] = []): void {
    this.#declared.declare(clusters, learners);
  }

  /** Takes in what a member of a declared cluster says at `atMs`. */
  addSample(sample: RoleSample, atMs: number): void {
    this.#declared.addSample(sample, atMs);
    this.#decide(atMs);
  }

  /** Notes that what a member of a declared cluster has said does not count any more. */
  forget(process: string, atMs: number, isNoticedLate = false): void {
    this.#declared.forget(process, isNoticedLate);
    this.#decide(atMs);
  }

  #decide(atMs: number): void {
    for (const event of this.#declared.decide(this.#faults, atMs)) this.add(event);
  }

  /** Records that a fault was injected, showed its effect, or was healed. */
  addFault(event: RunEvent): void {
    this.#faults = faultsAfter(this.#faults, event);
    if (event.type === 'fault-injected') {
      const { id, injectedMs } = event.fault;
      this.step({ type: 'fault-injected', id, targets: deposedBy(event.fault), atMs: injectedMs });
      if (event.fault.type === 'restore') this.step({ type: 'restoring', id, targets: event.fault.targets });
    }
    if (event.type === 'fault-healed') this.step({ type: 'fault-healed', id: event.id });
    this.add(event);
    // After a heal, the next answer decides: a leader that was cut off may be about to step down.
    if (event.type === 'fault-effective') this.#decide(event.atMs);
  }

  /** Adds no events from now on. */
  close(): void {
    this.#closed = true;
    this.#followers.clear();
  }
}

/** Returns the faults that are active after an event. */
export function faultsAfter(faults: readonly FaultFacts[], event: RunEvent): readonly FaultFacts[] {
  switch (event.type) {
    case 'fault-injected':
      return [...faults, event.fault];
    case 'fault-effective':
      return faults.map((fault) =>
        fault.id === event.id ? { ...fault, effectiveMs: fault.injectedMs + event.afterMs } : fault,
      );
    case 'fault-healed':
      return faults.filter((fault) => fault.id !== event.id);
    default:
      return faults;
  }
}
