/**
 * Lets some operations of a disk take so long that others overtake them. Kernels promise no order between operations that are under way at
 * the same time.
 */
import type { Random } from '../../../src/base/ports.ts';
import type { World } from './world.ts';

/** One in this many operations is late, and by how much at most. */
const lateOneIn = 4;
const lateMaxMs = 8;

export class OperationDelays {
  readonly #world: World;
  readonly #random: Random;
  /** Each lets one late operation take effect. */
  readonly #late = new Set<() => void>();

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** Resolves when the next operation takes effect. */
  next(): Promise<void> {
    if (this.#random.below(lateOneIn) > 0) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        if (this.#late.delete(end)) resolve();
      };
      this.#late.add(end);
      this.#world.after((lateMaxMs * this.#random.below(1_000)) / 1_000, end);
    });
  }

  /** Ends the delays, because the process has ended: the kernel completes what it was given before another process sees the files. */
  complete(): void {
    for (const end of this.#late) end();
  }

  /** Drops what is late, because the machine has lost power. */
  drop(): void {
    this.#late.clear();
  }
}
