/**
 * Notices when the kernel may have dropped events, which Node does not report. All watchers of a process share one
 * queue, and one turn of the event loop drains it. So an overflow shows as a turn with many events.
 */
import { readFileSync } from 'node:fs';
import { tryOr } from '../../base/try-or.ts';

/** Far below Linux's default of 16,384, because macOS has no known limit. */
const eventsPerTurnMax = 1_000;

export class Overflows {
  /** The number of turns so far in which events may have been dropped. */
  count = 0;
  #events = 0;
  #limit: number | undefined;

  noteEvent(): void {
    if (this.#events++ === 0)
      setImmediate(() => {
        this.#events = 0;
      });
    this.#limit ??= Math.min(eventsPerTurnMax, Math.ceil(queueLength() / 2));
    if (this.#events === this.#limit) this.count++;
  }
}

function queueLength(): number {
  const text = tryOr(() => readFileSync('/proc/sys/fs/inotify/max_queued_events', 'utf8'), '');
  return Number(text) || Number.POSITIVE_INFINITY;
}
