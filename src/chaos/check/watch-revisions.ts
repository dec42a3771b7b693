/**
 * The revisions that watches had reported at each time. A member sends events and progress only for revisions that are committed. So a
 * linearizable operation that starts after such a message must see its revision, whichever member answers. Hot path: see tables.ts.
 */
import type { History } from './history.ts';
import { countBelow, sortedPlaces } from './sort-numbers.ts';
import { messageType, noMessage } from './watch-tables.ts';

export class WatchRevisions {
  /** The messages that reported a higher revision than all before them, with their times and those revisions. */
  readonly #messages: number[] = [];
  readonly #revisions: number[] = [];
  readonly #times: Float64Array;

  constructor({ messages, events }: History) {
    const times = Float64Array.from({ length: messages.count }, (_, message) => messages.timeOf(message));
    for (const message of sortedPlaces(times)) {
      let revision = messages.typeOf(message) === messageType.progress ? messages.revisionOf(message) : 0;
      for (let event = messages.firstEventOf(message); event < messages.endEventOf(message); event++)
        revision = Math.max(revision, events.revisionOf(event));
      if (revision <= (this.#revisions.at(-1) ?? 0)) continue;
      this.#messages.push(message);
      this.#revisions.push(revision);
    }
    this.#times = Float64Array.from(this.#messages, (message) => messages.timeOf(message));
  }

  /** Returns the highest revision that a watch had reported before this time, or 0. */
  revisionBefore(timeMs: number): number {
    const count = countBelow(this.#times, timeMs);
    return count === 0 ? 0 : (this.#revisions[count - 1] as number);
  }

  /** Returns the message that reported that revision, or `noMessage`. */
  messageBefore(timeMs: number): number {
    return this.#messages[countBelow(this.#times, timeMs) - 1] ?? noMessage;
  }
}
