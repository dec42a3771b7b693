/** The events that lie ahead in a simulation, ordered by their times. [pure] */
import type { Timer } from '../../../src/base/ports.ts';

/** Decides whether and when a callback runs, as a process does that may be paused or have ended. */
export interface Runner {
  run(callback: () => void): void;
}

export class Event implements Timer {
  readonly atMs: number;
  /** Orders events of the same time: they run in the order in which they were requested. */
  readonly order: number;
  readonly runner: Runner | null;
  /** Null once the event is cancelled. */
  callback: (() => void) | null;

  constructor(atMs: number, order: number, callback: () => void, runner: Runner | null) {
    this.atMs = atMs;
    this.order = order;
    this.runner = runner;
    this.callback = callback;
  }

  cancel(): void {
    this.callback = null;
  }
}

/** A binary heap. */
export class EventQueue {
  readonly #heap: Event[] = [];
  #orders = 0;

  add(atMs: number, callback: () => void, runner: Runner | null): Event {
    const event = new Event(atMs, this.#orders++, callback, runner);
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent];
      if (above === undefined || !isBefore(event, above)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
    return event;
  }

  /** Removes the earliest event and returns it, even if it is cancelled. Returns null if there is none up to `endMs`. */
  takeUpTo(endMs: number): Event | null {
    const first = this.#heap[0];
    if (first === undefined || first.atMs > endMs) return null;
    this.#removeFirst();
    return first;
  }

  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      let below = heap[child] ?? last;
      const right = child + 1 < heap.length ? heap[child + 1] : undefined;
      if (right !== undefined && isBefore(right, below)) {
        child++;
        below = right;
      }
      if (!isBefore(below, last)) break;
      heap[at] = below;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.atMs === b.atMs ? a.order < b.order : a.atMs < b.atMs;
}
