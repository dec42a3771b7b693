/**
 * Notices when the disk of a leader no longer stores the log, without an error. The others commit without it, so they see no reason to elect
 * anybody. But a leader applies only what it has stored, and nobody else renews leases or answers its clients. In etcd, such a save stops the
 * heartbeats. Pure.
 */
export interface LogProgress {
  readonly isLeader: boolean;
  readonly committed: number;
  /** The last entry that is durable on this member's own disk. */
  readonly saved: number;
}

export class StalledLog {
  readonly #ticksMax: number;
  /** A committed entry that was not saved when it was first seen here, and the ticks since then. */
  #awaited: { readonly index: number; ticks: number } | null = null;

  /** `ticksMax` is an election time-out. Ticks count, and not time, because a process that stood still has saved nothing meanwhile. */
  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax;
  }

  /** Must be called at each tick. Returns whether this leader should hand over, and does so again after another time-out. */
  ticked({ isLeader, committed, saved }: LogProgress): boolean {
    if (!isLeader || saved >= (this.#awaited?.index ?? committed)) {
      this.#awaited = null;
      return false;
    }
    this.#awaited ??= { index: committed, ticks: 0 };
    this.#awaited.ticks++;
    if (this.#awaited.ticks <= this.#ticksMax) return false;
    this.#awaited = null;
    return true;
  }
}
