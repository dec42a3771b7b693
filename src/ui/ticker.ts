/** Schedules the dashboard's refreshes, so that an idle dashboard rarely wakes the process. */

/** The shortest interval between two ticks. A key press redraws without a tick. */
const activeIntervalMs = 250;
/** The longest interval. It exceeds the second between an observer's notifications, which then drive the ticks alone. */
const idleIntervalMs = 1_200;
/** How many ticks follow `wake`. Output reaches the history files a moment after it is announced. */
const ticksAfterWake = 3;

export class Ticker {
  readonly #onTick: () => void;
  #timer: NodeJS.Timeout | undefined;
  #lastTickMs = performance.now();
  #pendingTicks = 0;
  #isClosed = false;

  constructor(onTick: () => void) {
    this.#onTick = onTick;
  }

  /** Schedules at least `count` ticks at the shortest interval. Never ticks synchronously. */
  request(count = 1): void {
    const wasIdle = this.#pendingTicks === 0;
    this.#pendingTicks = Math.max(this.#pendingTicks, count);
    if (wasIdle) this.#schedule();
  }

  /** Call this on any activity. It is cheap enough for every block of output. */
  wake(): void {
    this.request(ticksAfterWake);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#isClosed) return;
    clearTimeout(this.#timer);
    const dueMs = this.#lastTickMs + (this.#pendingTicks > 0 ? activeIntervalMs : idleIntervalMs);
    this.#timer = setTimeout(() => this.#tick(), Math.max(0, Math.round(dueMs - performance.now())));
  }

  #tick(): void {
    this.#lastTickMs = performance.now();
    this.#pendingTicks = Math.max(0, this.#pendingTicks - 1);
    this.#schedule();
    this.#onTick();
  }
}
