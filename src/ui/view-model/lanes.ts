/** Finds out who led when, which processes were down, and which had faults, from the events of a run. Pure. */
import { splitBrainPeriods, timelineOf } from '../../supervisor/observe/leader-timeline.ts';
import { eventsMax, type FaultFacts, type Observation, type RunEvent } from '../../supervisor/observe/model.ts';
import type { NameOf } from '../../supervisor/observe/process-names.ts';
import { isHandover } from './handovers.ts';

/** The time from `fromMs` up to but not including `toMs`, which is Infinity while it goes on. */
export interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface TimelineLane {
  readonly leads: readonly Interval[];
  /** When it claimed to lead at the same time as another member. */
  readonly contested: readonly Interval[];
  readonly down: readonly Interval[];
  readonly faulted: readonly Interval[];
}

/** Returns the lanes, keyed by process name. Processes that no event mentions are missing. */
export function lanesOf(events: readonly RunEvent[], nameOf: NameOf): ReadonlyMap<string, TimelineLane> {
  const lanes = new Map<string, OpenLane>();
  const lane = (given: string) => {
    const name = nameOf(given);
    return lanes.getOrInsertComputed(name, () => new OpenLane());
  };
  for (const { leader, fromMs, toMs } of timelineOf(events).periods) {
    lane(leader).leads.push({ fromMs, toMs: toMs ?? Number.POSITIVE_INFINITY });
  }
  for (const { members, fromMs, toMs } of splitBrainPeriods(events))
    for (const name of members) lane(name).contested.push({ fromMs, toMs: toMs ?? Number.POSITIVE_INFINITY });
  const targets = new Map<string, readonly string[]>();
  for (const event of events) {
    switch (event.type) {
      case 'member-exited':
        lane(event.name).down.begin(event.atMs);
        break;
      case 'member-started':
        lane(event.name).down.end(event.atMs);
        break;
      case 'fault-injected':
        if (isHandover(event.fault)) break;
        targets.set(event.fault.id, hit(event.fault));
        for (const name of hit(event.fault)) lane(name).faulted.begin(event.atMs);
        break;
      case 'fault-healed':
        for (const name of targets.get(event.id) ?? []) lane(name).faulted.end(event.atMs);
        targets.delete(event.id);
        break;
    }
  }
  return new Map(
    [...lanes].map(([name, { leads, contested, down, faulted }]) => [
      name,
      { leads, contested, down: down.all(), faulted: faulted.all() },
    ]),
  );
}

/** A member that starts this much later than the first has been added, or has waited. */
const lateStartMs = 1_000;

/** Returns when a member was not part of the run: before a late first start, and after each time that it has left. */
export function absencesOf(name: string, { events, startedMs, formerMembers = [] }: Observation): readonly Interval[] {
  const startsMs = events.flatMap((event) =>
    event.type === 'member-started' && event.name === name ? event.atMs : [],
  );
  const [firstMs = startedMs] = startsMs;
  // The first events of a long run are gone.
  const isLate =
    firstMs > (events.find(({ type }) => type === 'member-started')?.atMs ?? firstMs) + lateStartMs &&
    events.length < eventsMax;
  const left = formerMembers.flatMap(({ leftMs, ...former }) =>
    former.name === name && leftMs !== null ? leftMs : [],
  );
  return [
    ...(isLate ? [{ fromMs: startedMs, toMs: firstMs }] : []),
    ...left.map((fromMs) => ({ fromMs, toMs: startsMs.find((atMs) => atMs >= fromMs) ?? Number.POSITIVE_INFINITY })),
  ];
}

/** Returns the processes that a fault is about. If some are at an end of every link that it touches, only those count, not their peers. */
function hit({ targets, links }: FaultFacts): readonly string[] {
  const common = targets.filter((name) => links.every((link) => link.from === name || link.to === name));
  return links.length > 0 && common.length > 0 ? common : targets;
}

class OpenLane {
  readonly leads: Interval[] = [];
  readonly contested: Interval[] = [];
  readonly down = new Intervals();
  readonly faulted = new Intervals();
}

/** Joins intervals that overlap. The first one begins the result, and the last one ends it. */
class Intervals {
  readonly #closed: Interval[] = [];
  #openMs: number | null = null;
  #depth = 0;

  begin(atMs: number): void {
    this.#depth++;
    this.#openMs ??= atMs;
  }

  end(atMs: number): void {
    this.#depth = Math.max(0, this.#depth - 1);
    if (this.#openMs === null || this.#depth > 0) return;
    this.#closed.push({ fromMs: this.#openMs, toMs: atMs });
    this.#openMs = null;
  }

  all(): readonly Interval[] {
    return this.#openMs === null
      ? this.#closed
      : [...this.#closed, { fromMs: this.#openMs, toMs: Number.POSITIVE_INFINITY }];
  }
}
