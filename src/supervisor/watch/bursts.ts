/** Gathers changes of files into bursts, each of which causes one restart, and notices files that would restart a process for ever. Pure. */

/** A burst waits a millisecond longer for each of its files, up to this many. A checkout pauses now and then, but a save must feel quick. */
const extraDebounceMsMax = 1_000;
/** A file that keeps changing holds its burst back for this long. It then counts as restless, until it has rested for as long. */
const restlessAfterMs = 2_000;
/** A burst ends after this time even if new files keep coming. */
const burstMsMax = 5_000;

export interface Burst {
  /** In the order of their first change. */
  readonly files: readonly string[];
  /** Those of them that have not come to rest. Their next changes cause no burst until they do. */
  readonly restless: readonly string[];
  readonly beganMs: number;
}

/** All times are on one clock, which never goes back. */
export class Bursts {
  readonly #debounceMs: number;
  /** When each file of the present burst changed first and last. */
  readonly #changes = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  /** When each restless file last changed. */
  readonly #restless = new Map<string, number>();
  #beganMs = 0;
  #lastMs = 0;

  constructor(debounceMs: number) {
    this.#debounceMs = debounceMs;
  }

  noteChange(file: string, nowMs: number): void {
    if (this.#restless.has(file)) {
      this.#restless.set(file, nowMs);
      return;
    }
    if (this.#changes.size === 0) this.#beganMs = nowMs;
    const firstMs = this.#changes.get(file)?.firstMs ?? nowMs;
    this.#changes.set(file, { firstMs, lastMs: nowMs });
    if (nowMs - firstMs <= this.#patienceMs) this.#lastMs = nowMs;
  }

  /** When to call `take`. Infinite if nothing has changed. */
  get dueMs(): number {
    return [...this.#restless.values()].reduce((due, lastMs) => Math.min(due, lastMs + this.#patienceMs), this.#endMs);
  }

  /** Returns the burst that has ended, or null. A restless file that has come to rest begins one, so that its last version is not lost. */
  take(nowMs: number): Burst | null {
    for (const [file, lastMs] of this.#restless)
      if (nowMs >= lastMs + this.#patienceMs && this.#restless.delete(file)) this.noteChange(file, nowMs);
    if (nowMs < this.#endMs) return null;
    const changes = [...this.#changes];
    this.#changes.clear();
    const restless = changes.filter(([, { lastMs }]) => lastMs > this.#lastMs);
    for (const [file, { lastMs }] of restless) this.#restless.set(file, lastMs);
    return { files: changes.map(([file]) => file), restless: restless.map(([file]) => file), beganMs: this.#beganMs };
  }

  get #patienceMs(): number {
    return restlessAfterMs + this.#debounceMs;
  }

  get #endMs(): number {
    if (this.#changes.size === 0) return Number.POSITIVE_INFINITY;
    const quietMs = this.#lastMs + Math.min(this.#changes.size, extraDebounceMsMax);
    return Math.min(quietMs, this.#beganMs + burstMsMax) + this.#debounceMs;
  }
}

/** This many bursts in a row look like a loop, if each began soon after the restart before it, and after about the same time. */
const loopBursts = 3;
const loopGapMsMax = 30_000;

/** Notices that a process seems to cause its own restarts. A person who saves a file again and again is less regular. */
export class Loops {
  #gapsMs: readonly number[] = [];
  #restartedMs = Number.NEGATIVE_INFINITY;
  #hasTold = false;

  /** Call this for each burst that causes a restart. Returns true once for each loop. */
  begins({ beganMs }: Burst, nowMs: number): boolean {
    this.#gapsMs = [...this.#gapsMs, beganMs - this.#restartedMs].slice(-loopBursts);
    this.#restartedMs = nowMs;
    const [shortest, longest] = [Math.min(...this.#gapsMs), Math.max(...this.#gapsMs)];
    const isLoop = longest < loopGapMsMax && longest < 1.1 * shortest + 500;
    const isNew = isLoop && !this.#hasTold;
    this.#hasTold = isLoop;
    return isNew;
  }
}
