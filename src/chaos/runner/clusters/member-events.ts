/** Collects what happens to the members during a scenario, for the explanation of a failure. */
import type { Clock } from '../../../base/ports.ts';
import type { Run } from '../../../run/run.ts';
import { leaderChanges, timelineOf } from '../../../supervisor/observe/leader-timeline.ts';
import { fromUnixMs } from '../../clock.ts';
import type { MemberEvent } from '../../result/result.ts';
import { followInstalls } from './installs.ts';

/** A result has only the latest events, and at most this many. */
const eventsMax = 1_000;

export class MemberEvents {
  readonly #run: Run;
  readonly #clock: Clock;
  readonly #installs: MemberEvent[] = [];

  /** Follows the logs until the run ends. */
  constructor(run: Run, clock: Clock) {
    this.#run = run;
    this.#clock = clock;
    followInstalls(run, run.ending, (member) => {
      this.#installs.push({ atMs: clock.monotonicMs(), member, type: 'snapshot' });
      if (this.#installs.length > eventsMax) this.#installs.shift();
    });
  }

  /** The ids of the clusters whose leader has changed. A declared cluster has its name as its id. */
  get failedOver(): readonly string[] {
    const { periods } = timelineOf(this.#run.observer.observation().events);
    return [...Map.groupBy(periods, ({ cluster }) => cluster)].flatMap(([id, own]) =>
      leaderChanges(own) > 0 ? id : [],
    );
  }

  /** The events so far, in their order. */
  get all(): readonly MemberEvent[] {
    const events = [...this.#installs];
    const exited = new Set<string>();
    const reigns = new Set<string>();
    for (const event of this.#run.observer.observation().events) {
      const atMs = fromUnixMs(event.atMs, this.#clock);
      if (event.type === 'member-exited') exited.add(event.name);
      if (event.type === 'member-started' && exited.has(event.name))
        events.push({ atMs, member: event.name, type: 'restart' });
      if (event.type !== 'leader-changed') continue;

      // A leader that was presumed lost is reported again, although the member has led all along.
      const reign = `${event.to} ${event.term}`;
      const isRepeated = event.term !== null && event.from === event.to && reigns.has(reign);
      if (!isRepeated) events.push({ atMs, member: event.to, type: 'leader', term: event.term });
      reigns.add(reign);
    }
    return events.sort((a, b) => a.atMs - b.atMs).slice(-eventsMax);
  }
}
