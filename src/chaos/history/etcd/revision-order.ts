/**
 * The order in which a cluster carried out operations, as the revisions in its answers tell it. So there is no need to search for an order:
 * it is enough to verify this one. Hot path: see tables.ts.
 */

import { countBelow, sortedPlaces } from '../sort-numbers.ts';
import type { History } from './history.ts';
import { type Operations, operationFlag } from './tables.ts';
import { messageType, noMessage } from './watch-tables.ts';

/** No operation. */
export const noOperation = -1;

export class RevisionOrder {
  /** The operations whose revision is known, by revision. The write that created a revision comes before those that only saw it. */
  readonly sorted: Uint32Array;
  readonly watched: WatchRevisions;
  readonly #operations: Operations;
  /** For each place in `sorted`: when the first of the operations from there on returned. Never descends. */
  readonly #firstReturns: Float64Array;
  /** The acknowledged writes, and the revisions that they created. */
  readonly #writes: Uint32Array;
  readonly #written: Float64Array;

  constructor(history: History) {
    const { operations } = history;
    this.watched = new WatchRevisions(history);
    this.#operations = operations;
    const known = new Uint32Array(operations.count);
    const keys = new Float64Array(operations.count);
    let count = 0;
    for (let operation = 0; operation < operations.count; operation++) {
      const revision = operations.revisionOf(operation);
      if (revision === 0) continue;
      known[count] = operation;
      keys[count++] = revision * 2 + (operations.has(operation, operationFlag.write) ? 0 : 1);
    }
    this.sorted = sortedPlaces(keys.subarray(0, count)).map((place) => known[place] as number);
    this.#writes = this.sorted.filter((operation) => operations.has(operation, operationFlag.write));
    this.#written = Float64Array.from(this.#writes, (operation) => operations.revisionOf(operation));
    this.#firstReturns = new Float64Array(count);
    let first = Number.POSITIVE_INFINITY;
    for (let place = count - 1; place >= 0; place--) {
      first = Math.min(first, operations.returnOf(this.sorted[place] as number));
      this.#firstReturns[place] = first;
    }
  }

  /** Returns the highest revision that any answer or watch had reported before this time. 0 if there was none. */
  revisionBefore(timeMs: number): number {
    const place = countBelow(this.#firstReturns, timeMs) - 1;
    const answered = place < 0 ? 0 : this.#operations.revisionOf(this.sorted[place] as number);
    return Math.max(answered, this.watched.revisionBefore(timeMs));
  }

  /** Returns the acknowledged write that created a revision, or `noOperation`. */
  writerOf(revision: number): number {
    const place = countBelow(this.#written, revision);
    return this.#written[place] === revision ? (this.#writes[place] as number) : noOperation;
  }

  /** Whether there is a revision after `after`, up to and including `last`, that no acknowledged write created. */
  hasRoom(after: number, last: number): boolean {
    // An empty cluster is at revision 1.
    const from = Math.max(after, 1);
    return countBelow(this.#written, last + 1) - countBelow(this.#written, from + 1) < last - from;
  }

  /**
   * Finds the first operation, by revision, that started after an answer with a later revision. Returns both operations. Null if time and
   * revisions agree.
   */
  findLate(): { readonly late: number; readonly earlier: number } | null {
    const operations = this.#operations;
    let late = noOperation;
    let laterFrom = 0;
    let revision = 0;
    /** The first place with a higher revision. */
    let next = 0;
    for (let place = this.sorted.length - 1; place >= 0; place--) {
      const operation = this.sorted[place] as number;
      if (operations.revisionOf(operation) !== revision) {
        revision = operations.revisionOf(operation);
        next = place + 1;
      }
      if (operations.has(operation, operationFlag.mayBeOld)) continue;
      // A write also comes before the operations that have seen its revision.
      const from = operations.has(operation, operationFlag.write) ? place + 1 : next;
      if ((this.#firstReturns[from] ?? Number.POSITIVE_INFINITY) >= operations.callOf(operation)) continue;
      late = operation;
      laterFrom = from;
    }
    if (late === noOperation) return null;
    const firstReturn = this.#firstReturns[laterFrom];
    const later = this.sorted.subarray(laterFrom);
    return { late, earlier: later.find((operation) => operations.returnOf(operation) === firstReturn) ?? noOperation };
  }
}

/**
 * The revisions that watches had reported at each time. A member sends events and progress only for revisions that are committed. So a
 * linearizable operation that starts after such a message must see its revision, whichever member answers. Hot path: see tables.ts.
 */
class WatchRevisions {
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
