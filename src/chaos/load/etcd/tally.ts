/** Counts operations in memory that the load's thread and the supervisor share, so that the supervisor can read them at any time. */
import type { LoadTally } from './api.ts';
import type { OperationOutcome } from './outcome.ts';

const places = { ok: 0, failed: 1, unknown: 2, missed: 3, written: 4 } as const;

export class Tally implements LoadTally {
  readonly memory: SharedArrayBuffer;
  readonly #counts: Uint32Array;

  constructor(memory = new SharedArrayBuffer(Object.keys(places).length * Uint32Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#counts = new Uint32Array(memory);
  }

  add(what: OperationOutcome | 'missed' | 'written'): void {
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

  /** The acknowledged writes, which `ok` includes. */
  get written(): number {
    return Atomics.load(this.#counts, places.written);
  }

  get missed(): number {
    return Atomics.load(this.#counts, places.missed);
  }
}
