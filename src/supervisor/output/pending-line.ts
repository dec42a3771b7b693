/**
 * Tells when a stream has left a line unfinished for long enough to count, as `printf listening` or a question does. Most chunks of a flood
 * end within a line, and those do not count.
 */

/** A line counts once it has been unfinished for this long. If it grows, it is reported again at this interval. */
const countsAfterMs = 100;
/** Readers that get each line only once hear of an unfinished one when it has not changed for this long. */
export const restsAfterMs = 1_000;

export interface PendingEvents {
  /** The line counts, or has grown since. */
  onCounts(): void;
  onRests(): void;
  /** A line that has counted is complete now. */
  onFinished(): void;
}

export class PendingLine {
  readonly #events: PendingEvents;
  /** `young`: there is an unfinished line, but not yet since the timer was set. */
  #state: 'none' | 'young' | 'waiting' = 'none';
  #hasCounted = false;
  #counting: NodeJS.Timeout | null = null;
  #resting: NodeJS.Timeout | undefined;

  constructor(events: PendingEvents) {
    this.#events = events;
  }

  /** Call this when the stream has an unfinished line, or more of it. */
  grown(): void {
    if (this.#state === 'none') this.#state = 'young';
    clearTimeout(this.#resting);
    if (this.#counting === null) this.#wait();
  }

  /** Call this when the stream has completed a line, or has ended. */
  finished(): void {
    this.#state = 'none';
    if (!this.#hasCounted) return;
    this.#hasCounted = false;
    clearTimeout(this.#resting);
    this.#events.onFinished();
  }

  #wait(): void {
    this.#state = 'waiting';
    this.#counting = setTimeout(() => this.#look(), countsAfterMs).unref();
  }

  #look(): void {
    this.#counting = null;
    if (this.#state === 'young') this.#wait();
    else if (this.#state === 'waiting') {
      this.#hasCounted = true;
      this.#resting = setTimeout(() => this.#events.onRests(), restsAfterMs).unref();
      this.#events.onCounts();
    }
  }
}
