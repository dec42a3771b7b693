/** When to renew leases, and when to give one up. All times are milliseconds on a clock that never goes back. */

/** A renewal that is not answered is sent again after this time. */
export const repeatMs = 500;

interface Lease {
  nextMs: number;
  /** Without an answer until then, the lease may have ended. */
  lostMs: number;
}

export class LeaseSchedule {
  readonly #leases = new Map<bigint, Lease>();
  readonly #firstAnswerMs: number;

  /** `firstAnswerMs` is how long the first answer for a lease may take, because nobody knows yet how long the lease lasts. */
  constructor(firstAnswerMs: number) {
    this.#firstAnswerMs = firstAnswerMs;
  }

  /** Renews a lease from now on. */
  add(id: bigint, nowMs: number): void {
    if (!this.#leases.has(id)) this.#leases.set(id, { nextMs: nowMs, lostMs: nowMs + this.#firstAnswerMs });
  }

  remove(id: bigint): void {
    this.#leases.delete(id);
  }

  /** Takes the answer to a renewal: the seconds that the lease has from now on. 0 means that it is gone. */
  answered(id: bigint, ttl: number, nowMs: number): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    lease.lostMs = nowMs + ttl * 1000;
    lease.nextMs = nowMs + (ttl * 1000) / 3;
  }

  /** Returns the leases that are lost, and forgets them. */
  takeLost(nowMs: number): bigint[] {
    const lost = [...this.#leases].filter(([, { lostMs }]) => lostMs <= nowMs).map(([id]) => id);
    for (const id of lost) this.#leases.delete(id);
    return lost;
  }

  /** Returns the leases to renew now. They are due again after `repeatMs`, unless an answer comes. */
  takeDue(nowMs: number): bigint[] {
    const due: bigint[] = [];
    for (const [id, lease] of this.#leases) {
      if (lease.nextMs > nowMs) continue;
      lease.nextMs = nowMs + repeatMs;
      due.push(id);
    }
    return due;
  }

  /** Returns when there is something to do next, or null without leases. */
  nextMs(): number | null {
    let next: number | null = null;
    for (const { nextMs, lostMs } of this.#leases.values()) {
      const first = Math.min(nextMs, lostMs);
      if (next === null || first < next) next = first;
    }
    return next;
  }
}
