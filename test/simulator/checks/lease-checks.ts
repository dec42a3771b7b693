/** Checks that no lease ends before its time after the last renewal of which a client was told, and that none goes on after its end. */
import { Violation } from '../violation.ts';
import type { World } from '../world/world.ts';

/** Every lease lasts for at least this many election time-outs. */
const electionsOutlived = 1.5;

export class LeaseChecks {
  readonly #world: World;
  readonly #electionMs: number;
  readonly #clockErrorMs: number;
  /** The seconds that each lease was granted. A lease that gets the id of an earlier one has the same. */
  readonly #ttls = new Map<bigint, number>();
  /** The earliest time at which each lease may end. */
  readonly #earliestMs = new Map<bigint, number>();
  /** When the log ended leases although no client asked for it. */
  readonly #endedMs = new Map<bigint, number>();
  /** When the log ended leases in any way. */
  readonly #goneMs = new Map<bigint, number>();

  /** `electionMs` is the time for which a leader may believe that it still leads. Members' clocks may be wrong by `clockErrorMs`. */
  constructor(world: World, electionMs: number, clockErrorMs: number) {
    this.#clockErrorMs = clockErrorMs;
    this.#world = world;
    this.#electionMs = electionMs;
  }

  /** Records that a client was granted a lease with this time to live. It counts from the moment when the client asked. */
  granted(id: bigint, askedMs: number, ttlSeconds: number): void {
    if (ttlSeconds * 1_000 < electionsOutlived * this.#electionMs)
      throw new Violation('leases', `lease ${id} has only ${ttlSeconds} s, so it may end during an election`);
    this.#ttls.set(id, ttlSeconds);
    this.renewed(id, askedMs, ttlSeconds);
  }

  /**
   * Records that a client was told how many seconds the lease has. They count at the earliest from the moment when the client asked. If the
   * client asked the leader itself, they count from its answer, `fromMs`.
   */
  renewed(id: bigint, askedMs: number, ttlSeconds: number, fromMs = askedMs): void {
    if (ttlSeconds > (this.#ttls.get(id) ?? ttlSeconds)) this.checkTtl(id, ttlSeconds);
    const goneForMs = askedMs - (this.#goneMs.get(id) ?? askedMs);
    if (goneForMs > this.#electionMs)
      throw new Violation('leases', `lease ${id} is renewed ${goneForMs.toFixed(0)} ms after its end`);
    this.#earliestMs.set(id, Math.max(this.#earliestMs.get(id) ?? 0, fromMs + ttlSeconds * 1_000));
    const endedMs = this.#endedMs.get(id);
    if (endedMs !== undefined) this.#check(id, endedMs);
  }

  /** Checks what a client is told about the full time of a lease. */
  checkTtl(id: bigint, ttlSeconds: number): void {
    const granted = this.#ttls.get(id) ?? ttlSeconds;
    if (ttlSeconds !== granted) throw new Violation('leases', `lease ${id} has ${ttlSeconds} s, not ${granted}`);
  }

  /** Checks how many whole seconds a lease has left according to the newest leader. */
  told(id: bigint, ttlSeconds: number): void {
    const promisedMs = (this.#earliestMs.get(id) ?? 0) - this.#world.nowMs;
    if (promisedMs - this.#clockErrorMs >= (ttlSeconds + 1) * 1_000)
      throw new Violation(
        'leases',
        `lease ${id} has ${ttlSeconds} s left, after ${promisedMs.toFixed(0)} ms were promised`,
      );
  }

  /** Called when the log grants a lease. An earlier one may have had its id. */
  begun(id: bigint): void {
    this.#endedMs.delete(id);
    this.#goneMs.delete(id);
  }

  /** Called when the log ends a lease although no client has asked for it. */
  expired(id: bigint): void {
    this.#endedMs.set(id, this.#world.nowMs);
    this.revoked(id);
    this.#check(id, this.#world.nowMs);
  }

  /** Called when the log ends a lease. */
  revoked(id: bigint): void {
    this.#goneMs.set(id, this.#world.nowMs);
  }

  #check(id: bigint, endedMs: number): void {
    const earlyMs = (this.#earliestMs.get(id) ?? 0) - endedMs;
    if (earlyMs > this.#clockErrorMs) throw new Violation('leases', `lease ${id} ended ${earlyMs.toFixed(0)} ms early`);
  }
}
