/**
 * The primary lessor, which is the leader's. Beside the leases themselves it knows when each of them ends. No other member lets leases end.
 * The times are not in the log, so another leader starts afresh, and gives each lease more time but never less (etcd
 * server/lease/lessor.go).
 *
 * Times are in milliseconds of the caller's monotonic clock, which is never read here.
 */
import { sortInSteps } from '../../base/algorithms/sort.ts';
import type { Work } from '../../base/async/work.ts';
import type { StoredLease } from '../storage/schema/leases.ts';
import { TimeQueue } from './time-queue.ts';

/** The most leases that are revoked in a second. */
export const revocationsPerSecond = 1_000;

/** The most leases in a second that come from an earlier leader. The rest is for leases that expire now. */
const inheritedPerSecond = (revocationsPerSecond * 3) / 4;

/**
 * The interval between two checkpoints of a lease's remaining time, if checkpoints are enabled. Leases that live no longer than this get
 * none.
 */
export const checkpointIntervalMs = 5 * 60_000;

/** The number of leases that are taken over in one step. It takes less than a millisecond. */
const leasesAtOnce = 64;

export interface PrimarySettings {
  /** An expired lease that still exists this long after it was handed out is handed out again. */
  readonly retryMs: number;
  /** Null means that no checkpoints are made. */
  readonly checkpointIntervalMs: number | null;
}

/** The remaining time of a lease, in seconds. */
export interface DueCheckpoint {
  readonly id: bigint;
  readonly remainingTtl: number;
}

interface Life {
  /** In seconds. */
  readonly ttl: number;
  expiryMs: number;
}

export class PrimaryLessor {
  readonly #settings: PrimarySettings;
  readonly #lives = new Map<bigint, Life>();
  /** When to check a lease next: at its end, and after that repeatedly until it is gone. */
  readonly #ends = new TimeQueue();
  readonly #checkpoints = new TimeQueue();
  #promoted = false;
  /** The leases that were revoked during a promotion. Null at any other time. */
  #revokedMeanwhile: Set<bigint> | null = null;

  constructor(settings: PrimarySettings) {
    this.#settings = settings;
  }

  get isPrimary(): boolean {
    return this.#promoted && this.#revokedMeanwhile === null;
  }

  /**
   * Becomes the primary lessor for these leases, which are all that exist now. Each gets the time that was left at its last checkpoint, or
   * its full time, plus `extensionMs`, because its client may have renewed it at the previous leader. If many would end at once, their ends
   * are spread over time. Leases may be granted and revoked from now on, even before the work begins. Those that are granted get no
   * extension.
   */
  promote(leases: readonly StoredLease[], nowMs: number, extensionMs: number): Work<void> {
    this.demote();
    this.#promoted = true;
    const revoked = new Set<bigint>();
    this.#revokedMeanwhile = revoked;
    return this.#takeOver(leases, revoked, nowMs, extensionMs);
  }

  *#takeOver(
    leases: readonly StoredLease[],
    revoked: ReadonlySet<bigint>,
    nowMs: number,
    extensionMs: number,
  ): Work<void> {
    const ends = new Float64Array(leases.length);
    for (const [place, lease] of leases.entries()) ends[place] = nowMs + extensionMs + secondsLeft(lease) * 1_000;
    const order = yield* sortInSteps(leases.length, (a, b) => (ends[a] as number) - (ends[b] as number));
    if (leases.length >= revocationsPerSecond) spread(ends, order);
    let count = 0;
    for (const place of order) {
      const lease = leases[place] as StoredLease;
      if (!revoked.has(lease.id)) this.#begin(lease, nowMs, ends[place] as number);
      if (++count % leasesAtOnce === 0) yield;
    }
    this.#revokedMeanwhile = null;
  }

  /** Stops being the primary lessor. No lease ends here any more. */
  demote(): void {
    this.#promoted = false;
    this.#revokedMeanwhile = null;
    this.#lives.clear();
    this.#ends.clear();
    this.#checkpoints.clear();
  }

  granted(lease: StoredLease, nowMs: number): void {
    if (this.#promoted) this.#begin(lease, nowMs, nowMs + lease.ttl * 1_000);
  }

  revoked(id: bigint): void {
    this.#revokedMeanwhile?.add(id);
    this.#lives.delete(id);
    this.#ends.delete(id);
    this.#checkpoints.delete(id);
  }

  /** Plans the next checkpoint of a lease, after one was applied. */
  checkpointed(lease: StoredLease, nowMs: number): void {
    if (this.#lives.has(lease.id)) this.#planCheckpoint(lease, nowMs);
  }

  /**
   * Restores the full time of a lease, which must not have expired. A lease never ends earlier because of it: the last leader may have renewed
   * it as well, and after this leader was elected.
   */
  renew(id: bigint, nowMs: number): void {
    const life = this.#lives.get(id);
    if (life !== undefined) this.#endAt(id, life, Math.max(life.expiryMs, nowMs + life.ttl * 1_000));
  }

  /**
   * Returns the time until a lease ends, which is negative after that. Returns null if there is no such lease, or if this is not the
   * primary lessor.
   */
  remainingMs(id: bigint, nowMs: number): number | null {
    const life = this.#lives.get(id);
    return life === undefined ? null : life.expiryMs - nowMs;
  }

  isExpired(id: bigint, nowMs: number): boolean {
    const life = this.#lives.get(id);
    return life !== undefined && life.expiryMs <= nowMs;
  }

  /** Returns whether `takeExpired` would return any lease. */
  hasExpired(nowMs: number): boolean {
    const first = this.#ends.first();
    return first !== null && first.atMs <= nowMs;
  }

  /** Returns leases that have ended, the earliest first. They still exist until they are revoked, but nobody can renew them. */
  takeExpired(nowMs: number, limit: number): readonly bigint[] {
    const taken: bigint[] = [];
    while (taken.length < limit) {
      const first = this.#ends.first();
      if (first === null || first.atMs > nowMs) break;
      taken.push(first.id);
      this.#ends.set(first.id, nowMs + this.#settings.retryMs);
    }
    return taken;
  }

  /** Returns whether `takeCheckpoints` might return any checkpoint. */
  hasCheckpoints(nowMs: number): boolean {
    const first = this.#checkpoints.first();
    return first !== null && first.atMs <= nowMs;
  }

  /** Returns the checkpoints that are due. A lease gets its next one after this one was applied. */
  takeCheckpoints(nowMs: number, limit: number): readonly DueCheckpoint[] {
    const taken: DueCheckpoint[] = [];
    const interval = this.#settings.checkpointIntervalMs ?? 0;
    while (taken.length < limit) {
      const first = this.#checkpoints.first();
      if (first === null || first.atMs > nowMs) break;
      const { id } = first;
      const life = this.#lives.get(id);
      this.#checkpoints.delete(id);
      if (life === undefined || life.expiryMs <= nowMs) continue;
      const remainingTtl = Math.ceil((life.expiryMs - nowMs) / 1_000);
      // The lease was renewed just now, so there is nothing to record yet.
      if (remainingTtl >= life.ttl) this.#checkpoints.set(id, nowMs + interval);
      else taken.push({ id, remainingTtl });
    }
    return taken;
  }

  /** Returns all leases that there are at the start, sorted by their end. Empty if this is not the primary lessor. */
  *byExpiry(): Work<readonly bigint[]> {
    const ids = [...this.#lives.keys()];
    const ends = Float64Array.from(this.#lives.values(), ({ expiryMs }) => expiryMs);
    const order = yield* sortInSteps(ids.length, (a, b) => (ends[a] as number) - (ends[b] as number));
    return Array.from(order, (place) => ids[place] as bigint);
  }

  #begin(lease: StoredLease, nowMs: number, expiryMs: number): void {
    const life = { ttl: lease.ttl, expiryMs };
    this.#lives.set(lease.id, life);
    this.#ends.set(lease.id, expiryMs);
    this.#planCheckpoint(lease, nowMs);
  }

  #endAt(id: bigint, life: Life, expiryMs: number): void {
    life.expiryMs = expiryMs;
    this.#ends.set(id, expiryMs);
  }

  #planCheckpoint(lease: StoredLease, nowMs: number): void {
    const { checkpointIntervalMs: interval } = this.#settings;
    if (interval === null || secondsLeft(lease) * 1_000 <= interval || this.#checkpoints.has(lease.id)) return;
    this.#checkpoints.set(lease.id, nowMs + interval);
  }
}

/**
 * Delays the ends of leases, which `order` lists from the earliest to the latest, just enough that no second has more than
 * `inheritedPerSecond` of them: each ends at least a second after the one that many places before it.
 */
function spread(ends: Float64Array, order: Uint32Array): void {
  for (let rank = inheritedPerSecond; rank < order.length; rank++) {
    const [earlier, place] = [order[rank - inheritedPerSecond] as number, order[rank] as number];
    ends[place] = Math.max(ends[place] as number, (ends[earlier] as number) + 1_000);
  }
}

/** Returns the time that was left at the last checkpoint, or the full time. */
function secondsLeft({ ttl, remainingTtl }: StoredLease): number {
  return remainingTtl > 0 ? remainingTtl : ttl;
}
