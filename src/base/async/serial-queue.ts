/** Runs asynchronous tasks one at a time, in the order in which they were added. */
export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();

  /** Resolves when all tasks that have been added so far have settled. Never rejects. */
  get done(): Promise<unknown> {
    return this.#last;
  }

  /** Runs `task` after the earlier tasks have settled. Settles with its result. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const done = this.#last.then(task);
    this.#last = done.catch(() => {});
    return done;
  }
}
