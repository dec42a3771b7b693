/** Keeps track of work that is under way, for a caller that needs a period without any. */
export class Activity {
  #underWay = 0;
  #change = new AbortController();

  get isIdle(): boolean {
    return this.#underWay === 0;
  }

  /** Aborted as soon as any work begins or ends from now on. */
  get changed(): AbortSignal {
    return this.#change.signal;
  }

  /** Runs `work` at once, and settles with its result. */
  async track<T>(work: () => Promise<T>): Promise<T> {
    this.#count(1);
    try {
      return await work();
    } finally {
      this.#count(-1);
    }
  }

  #count(step: 1 | -1): void {
    const change = this.#change;
    this.#underWay += step;
    this.#change = new AbortController();
    change.abort();
  }
}
