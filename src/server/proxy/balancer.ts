/** Chooses the member for each connection to the gateway, by the rules for SRV records (RFC 2782). Pure. */
import type { Random } from '../../base/ports.ts';
import type { ProxiedMember } from './addresses.ts';

export class Balancer {
  readonly #members: readonly ProxiedMember[];
  readonly #random: Random;
  /** Members that could not be reached, with the time until which they are left out. */
  readonly #downUntilMs = new Map<ProxiedMember, number>();
  #turn = 0;

  constructor(members: readonly ProxiedMember[], random: Random) {
    this.#members = members;
    this.#random = random;
  }

  /**
   * Returns a member that this connection has not `tried`, or null. Members that are left out come last: one that is back is better than
   * none.
   */
  choose(tried: ReadonlySet<ProxiedMember>, nowMs: number): ProxiedMember | null {
    const untried = this.#members.filter((member) => !tried.has(member));
    const up = untried.filter((member) => (this.#downUntilMs.get(member) ?? nowMs) <= nowMs);
    const candidates = up.length > 0 ? up : untried;
    const priority = Math.min(...candidates.map((member) => member.priority));
    const best = candidates.filter((member) => member.priority === priority);
    const weights = best.reduce((sum, { weight }) => sum + weight, 0);
    if (weights === 0) return best[this.#turn++ % best.length] ?? null;
    let lot = this.#random.below(weights);
    for (const member of best) {
      lot -= member.weight;
      if (lot < 0) return member;
    }
    return null;
  }

  leaveOut(member: ProxiedMember, untilMs: number): void {
    this.#downUntilMs.set(member, untilMs);
  }

  /** Notes that the member was reached. Returns whether the last attempt had failed. */
  takeBack(member: ProxiedMember): boolean {
    return this.#downUntilMs.delete(member);
  }
}
