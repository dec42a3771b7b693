/** Tells since when members have been running, and reaching each other. */
import type { Machine } from '../world/machine.ts';
import type { Network } from '../world/network.ts';

export class Reach {
  readonly #network: Network;
  /** Returns the machine whose member has this id, or null if none has opened it yet. */
  readonly #machineOf: (id: bigint) => Machine | null;

  constructor(network: Network, machineOf: (id: bigint) => Machine | null) {
    this.#network = network;
    this.#machineOf = machineOf;
  }

  /** Returns since when the member has been running without interruption, or null if it is not running. */
  runningSince(id: bigint): number | null {
    const machine = this.#machineOf(id);
    if (machine === null || machine.member === null || machine.isPaused) return null;
    return machine.steadySinceMs;
  }

  /** Returns since when both members have been running and reaching each other in both directions, or null if they do not. */
  connectedSince(one: bigint, other: bigint): number | null {
    return this.#linkedSince(one, other, (a, b) => this.#network.connectedSince(a, b));
  }

  /** Returns since when both members have been running and no message between them can have been lost, or null. */
  reliableSince(one: bigint, other: bigint): number | null {
    return this.#linkedSince(one, other, (a, b) => this.#network.reliableSince(a, b));
  }

  /** Returns since when both members have been running and `linkSince` has been true of their link, or null if either is not so. */
  #linkedSince(one: bigint, other: bigint, linkSince: (one: number, other: number) => number | null): number | null {
    const [a, b] = [this.#machineOf(one), this.#machineOf(other)];
    const [runs, otherRuns] = [this.runningSince(one), this.runningSince(other)];
    if (a === null || b === null || runs === null || otherRuns === null) return null;
    // Members ignore those that they know to be removed.
    if (a.member?.membership.isRemoved(other) === true || b.member?.membership.isRemoved(one) === true) return null;
    const linkedMs = linkSince(a.number, b.number);
    return linkedMs === null ? null : Math.max(linkedMs, runs, otherRuns);
  }
}
