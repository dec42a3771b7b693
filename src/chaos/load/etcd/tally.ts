/** Counts operations in memory that the load's thread and the supervisor share, so that the supervisor can read them at any time. */
import type { LoadTally } from './api.ts';
import type { OperationOutcome } from './outcome.ts';

/** `watches` counts the calls of `watchWrites`. `written` is that count when the newest acknowledged write was sent. */
const places = { ok: 0, failed: 1, unknown: 2, missed: 3, watches: 4, written: 5 } as const;

export class Tally implements LoadTally {
  readonly memory: SharedArrayBuffer;
  readonly #counts: Uint32Array;

  constructor(memory = new SharedArrayBuffer(Object.keys(places).length * Uint32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#counts = new Uint32Array(memory);
  }

  add(what: OperationOutcome | 'missed'): void {
    Atomics.add(this.#counts, places[what], 1);
  }

  get ok(): number {
    return Atomics.load(this.#counts, places.ok);
  }

  get failed(): number {
    return Atomics.load(this.#counts, places.failed);
  }

  get unknown(): number {
    return Atomics.load(this.#counts, places.unknown);
  }

  /** Call this before a write is sent, and the returned function when the write is acknowledged. */
  beginWrite(): () => void {
    const watches = Atomics.load(this.#counts, places.watches);
    return () => {
      if (watches > Atomics.load(this.#counts, places.written)) Atomics.store(this.#counts, places.written, watches);
    };
  }

  /**
   * Returns a function that says whether a write that was sent after this call has been acknowledged. An earlier write
   * may have been committed before a fault, and shows no recovery.
   */
  watchWrites(): () => boolean {
    const earlier = Atomics.add(this.#counts, places.watches, 1);
    return () => Atomics.load(this.#counts, places.written) > earlier;
  }

  get missed(): number {
    return Atomics.load(this.#counts, places.missed);
  }
}
