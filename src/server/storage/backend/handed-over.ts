/** The batches that the engine has received but not committed yet, and the callers that wait for them. */

interface HandedBatch {
  readonly number: number;
  /** The batches of `Backend.batch` up to this one are complete once this one is committed. */
  readonly completes: number;
  readonly bytes: number;
}

interface Waiter {
  readonly number: number;
  resolve(): void;
  reject(error: Error): void;
}

export class HandedOver {
  /** The size of all batches that are handed over and not committed. */
  bytes = 0;
  #batches: HandedBatch[] = [];
  #waiters: Waiter[] = [];
  #lastNumber = 0;
  /** The number of the last committed batch. 0 means that the engine has opened the file. */
  #settledNumber = -1;

  /** Adds a batch. Returns the number by which the engine will know it. */
  add(completes: number, bytes: number): number {
    this.#batches.push({ number: ++this.#lastNumber, completes, bytes });
    this.bytes += bytes;
    return this.#lastNumber;
  }

  /** Records that the engine has opened the file. It does so again after a move. */
  opened(): void {
    if (this.#settledNumber < 0) this.settle(0);
  }

  /**
   * Records that all batches up to `number` are committed. Returns the last batch of `Backend.batch` that is now complete, or null if there
   * is none.
   */
  settle(number: number): number | null {
    this.#settledNumber = number;
    let completes: number | null = null;
    for (let [first] = this.#batches; first !== undefined && first.number <= number; [first] = this.#batches) {
      completes = first.completes;
      this.bytes -= first.bytes;
      this.#batches.shift();
    }
    const done = this.#waiters.filter((waiter) => waiter.number <= number);
    this.#waiters = this.#waiters.filter((waiter) => waiter.number > number);
    for (const waiter of done) waiter.resolve();
    return completes;
  }

  /** Resolves when the engine has opened the file and committed everything that it has received so far. */
  all(): Promise<void> {
    const number = this.#lastNumber;
    if (this.#settledNumber >= number) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiters.push({ number, resolve, reject }));
  }

  /** Rejects every waiting caller: nothing more will be committed. */
  fail(error: Error): void {
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
  }
}
