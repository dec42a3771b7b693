/** The cohorts that watch one key or range, with the events for them that were read and not sent yet. */
import { EncodedEvents, type StoredEvent } from './encoded-events.ts';
import type { Interval } from './interval-tree.ts';
import { type Cohort, variant } from './watcher.ts';

export class WatchedRange implements Interval {
  readonly start: string;
  readonly end: string | null;
  readonly cohorts = new Set<Cohort>();
  readonly events: StoredEvent[] = [];
  /** The number of cohorts that want to see what a key had before. */
  prevKvCohorts = 0;
  /** What each variant of cohorts gets, as far as it is known. */
  readonly #selections: (EventSelection | undefined)[] = [];

  constructor(start: string, end: string | null) {
    this.start = start;
    this.end = end;
  }

  /** Returns what a cohort gets of the events, or null if that is nothing. There must be an event. */
  select(cohort: Cohort): EncodedEvents | null {
    const { events } = this;
    const first = events[0] as StoredEvent;
    const { variant } = cohort.wanted;
    if (events.length === 1)
      return first.revision >= cohort.minRevision && isWanted(first, variant) ? encodedFor(first, variant) : null;
    let selection = this.#selections[variant];
    if (selection === undefined) {
      selection = new EventSelection(events, variant);
      this.#selections[variant] = selection;
    }
    return selection.from(cohort.minRevision);
  }

  /** Forgets the events. */
  clear(): void {
    this.events.length = 0;
    this.#selections.length = 0;
  }
}

/** The events for one variant of cohorts. Those that have some already get the rest of the same bytes. */
class EventSelection {
  readonly #events: readonly StoredEvent[];
  readonly #all: EncodedEvents;
  /** What those get who have some of the events already, by their next revision. */
  readonly #rests = new Map<number, EncodedEvents | null>();

  constructor(events: readonly StoredEvent[], variant: number) {
    this.#events = events.filter((event) => isWanted(event, variant));
    this.#all = EncodedEvents.join(this.#events.map((event) => encodedFor(event, variant).bytes));
  }

  /** Returns the events from a revision on, or null if there is none. */
  from(minRevision: number): EncodedEvents | null {
    const [first] = this.#events;
    if (first === undefined) return null;
    if (minRevision <= first.revision) return this.#all;
    let rest = this.#rests.get(minRevision);
    if (rest === undefined) {
      const skipped = this.#events.findIndex(({ revision }) => revision >= minRevision);
      rest = skipped < 0 ? null : this.#all.after(skipped);
      this.#rests.set(minRevision, rest);
    }
    return rest;
  }
}

function isWanted({ isDeletion }: StoredEvent, wanted: number): boolean {
  return (wanted & (isDeletion ? variant.noDelete : variant.noPut)) === 0;
}

function encodedFor(event: StoredEvent, wanted: number): EncodedEvents {
  return (wanted & variant.prevKv) === 0 ? event.encoded : event.encodedWithPrevKv;
}
