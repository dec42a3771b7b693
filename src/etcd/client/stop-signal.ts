import { setMaxListeners } from 'node:events';

/** Calls back when the signal aborts. Any number of calls may share a signal, so Node must not warn that its many listeners are a leak. */
export function listenForAbort(signal: AbortSignal, callback: () => void): void {
  setMaxListeners(0, signal);
  signal.addEventListener('abort', callback);
}

/** Something that runs until it is stopped, either by its owner or by the AbortSignal of a caller. */
export class StopSignal {
  readonly #own = new AbortController();
  readonly #given: AbortSignal | null;
  readonly stop = () => this.#own.abort();

  /** The owner must release it in the end, because the caller's signal may live longer. */
  constructor(given: AbortSignal | null) {
    this.#given = given;
    if (given?.aborted === true) this.stop();
    else if (given !== null) listenForAbort(given, this.stop);
  }

  get signal(): AbortSignal {
    return this.#own.signal;
  }

  release(): void {
    this.#given?.removeEventListener('abort', this.stop);
  }
}
