/**
 * The deadlines of all calls of a server, in a hashed wheel. Adding and removing one costs a few assignments, and no call needs its own
 * timer. Pure: the owner must call `advance` every `tickMs`.
 */

/** Is notified when its deadline has passed. */
export interface Expiring {
  onExpire(): void;
}

/** One deadline in the wheel. */
export class Deadline {
  readonly owner: Expiring;
  /** In milliseconds of the monotonic clock. */
  readonly expiresAtMs: number;
  next: Deadline | null = null;
  previous: Deadline | null = null;
  /** The slot in the wheel, or -1. */
  slot = -1;

  constructor(owner: Expiring, expiresAtMs: number) {
    this.owner = owner;
    this.expiresAtMs = expiresAtMs;
  }
}

/** The most by which an expiry is late, apart from delays of the event loop. */
export const tickMs = 10;

/** The time for a request's way to the member, in milliseconds, with a margin. */
const nearMs = 50;

/** One turn of the wheel takes 5.12 s, which is about the time-out that clients use. */
const slots = 512;

export class DeadlineWheel {
  count = 0;
  readonly #heads: (Deadline | null)[] = new Array<Deadline | null>(slots).fill(null);
  /** The tick up to which everything has expired. */
  #tick: number;

  constructor(nowMs: number) {
    this.#tick = Math.floor(nowMs / tickMs);
  }

  add(member: Deadline): void {
    // A deadline in the past goes into the next slot.
    const due = Math.max(Math.ceil(member.expiresAtMs / tickMs), this.#tick + 1);
    const slot = due % slots;
    const head = this.#heads[slot] as Deadline | null;
    member.slot = slot;
    member.previous = null;
    member.next = head;
    if (head !== null) head.previous = member;
    this.#heads[slot] = member;
    this.count++;
  }

  /** Idempotent. */
  remove(member: Deadline): void {
    if (member.slot < 0) return;
    if (member.previous === null) this.#heads[member.slot] = member.next;
    else member.previous.next = member.next;
    if (member.next !== null) member.next.previous = member.previous;
    member.slot = -1;
    member.next = null;
    member.previous = null;
    this.count--;
  }

  /** Returns whether a deadline has passed or is about to. A client's own clock gets there first, and it cancels the call. */
  isNear({ expiresAtMs }: Deadline): boolean {
    return expiresAtMs <= this.#tick * tickMs + nearMs;
  }

  /** Expires all deadlines that are due. */
  advance(nowMs: number): void {
    const from = this.#tick;
    const now = Math.floor(nowMs / tickMs);
    if (now <= from) return;
    // This comes first, because expiring calls may add deadlines, which must go beyond the slots that are now processed.
    this.#tick = now;
    const steps = Math.min(now - from, slots);
    for (let step = 1; step <= steps; step++) this.#expireSlot((from + step) % slots, nowMs);
  }

  #expireSlot(slot: number, nowMs: number): void {
    const due: Deadline[] = [];
    for (let member = this.#heads[slot] as Deadline | null; member !== null; member = member.next) {
      if (member.expiresAtMs <= nowMs) due.push(member);
    }
    for (const member of due) {
      if (member.slot < 0) continue; // removed by the expiry of another one
      this.remove(member);
      member.owner.onExpire();
    }
  }
}
