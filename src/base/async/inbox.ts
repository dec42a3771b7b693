/** Hands what a stream brings to a reader who takes one after the other. The stream is paused while too many wait. */

/** How many may wait before the stream is paused. What is already on its way still comes. */
const waitingMax = 64;

export interface Flow {
  pause(): void;
  resume(): void;
}

export class Inbox<T> implements AsyncIterableIterator<T> {
  readonly #waiting: T[] = [];
  readonly #readers: ((result: IteratorResult<T, undefined>) => void)[] = [];
  readonly #onReturn: () => void;
  #flow: Flow | null = null;
  #isPaused = false;
  #isEnded = false;

  /** `onReturn` is called when the reader stops before the end. */
  constructor(onReturn: () => void) {
    this.#onReturn = onReturn;
  }

  /** Sets what to pause from now on. */
  follow(flow: Flow): void {
    this.#flow = flow;
    if (this.#isPaused) flow.pause();
  }

  put(value: T): void {
    if (this.#isEnded) return;
    const reader = this.#readers.shift();
    if (reader !== undefined) {
      reader({ done: false, value });
      return;
    }
    this.#waiting.push(value);
    if (this.#isPaused || this.#waiting.length < waitingMax) return;
    this.#isPaused = true;
    this.#flow?.pause();
  }

  /** The reader gets what still waits, and then the end. */
  end(): void {
    this.#isEnded = true;
    for (const reader of this.#readers.splice(0)) reader({ done: true, value: undefined });
  }

  next(): Promise<IteratorResult<T, undefined>> {
    const value = this.#waiting.shift();
    if (value === undefined) {
      if (this.#isEnded) return Promise.resolve({ done: true, value: undefined });
      return new Promise((resolve) => this.#readers.push(resolve));
    }
    if (this.#isPaused && this.#waiting.length < waitingMax / 2) {
      this.#isPaused = false;
      this.#flow?.resume();
    }
    return Promise.resolve({ done: false, value });
  }

  return(): Promise<IteratorResult<T, undefined>> {
    this.#waiting.length = 0;
    this.end();
    this.#onReturn();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}
