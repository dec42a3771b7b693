/** What was observed at earlier moments of a run, so that people can go back to them. Pure. */
import type { Observation } from '../supervisor/observe/model.ts';
import { faultsAfter } from '../supervisor/observe/run-events.ts';

export interface Past {
  /** Returns what was known at a moment, in Unix time. */
  observationAt(atMs: number): Observation;
}

/**
 * How many observations are kept, and how many more of those that followed an event. With two a second, the first are those of ten minutes.
 * Observations share whatever did not change between them.
 */
const keptMax = 1_200;

export class RecentPast implements Past {
  #newest: Observation | null = null;
  /** Without events and messages: these are long lists, and the newest ones contain the earlier ones. */
  #kept: Observation[] = [];
  /** The first poll after each event. Until the next one, hardly anything but figures has changed. */
  #eventful: Observation[] = [];

  add(observation: Observation): void {
    const before = this.#newest;
    if (before === observation) return;
    this.#newest = observation;
    const figures = { ...observation, events: [], messages: [] };
    this.#kept = withLast(this.#kept, figures);
    if (before?.events !== observation.events) this.#eventful = withLast(this.#eventful, figures);
  }

  observationAt(atMs: number): Observation {
    const newest = this.#newest;
    // Figures are as they were at the last poll before that moment.
    const lastOf = (all: readonly Observation[]) => all.findLast((one) => one.atMs <= atMs);
    const known = lastOf(this.#kept) ?? lastOf(this.#eventful) ?? this.#eventful[0];
    if (newest === null || known === undefined) throw new Error('nothing has been observed yet');
    const untilThen = <T extends { readonly atMs: number }>(all: readonly T[]) => all.filter((one) => one.atMs <= atMs);
    const events = untilThen(newest.events);
    const since = events.filter((event) => event.atMs >= known.atMs);
    const faults = [...new Map(since.reduce(faultsAfter, known.faults).map((fault) => [fault.id, fault])).values()];
    return { ...known, atMs, faults, events, messages: untilThen(newest.messages) };
  }
}

/** Adds one to `all`, and forgets the oldest once there are too many. */
function withLast(all: Observation[], one: Observation): Observation[] {
  all.push(one);
  return all.length > 2 * keptMax ? all.slice(-keptMax) : all;
}
