/**
 * Keeps who claims to lead, and finds members that have claimed it at the same time. Pure.
 *
 * Members are not asked at the same moment, so two answers alone prove nothing: leadership may have moved between them. Two members are
 * rivals only if each has repeated its claim when it was asked after both had made theirs.
 */

/** One answer to the question whether a member leads. `askedMs` and `heardMs` are on the monotonic clock. */
export interface RoleSample {
  readonly process: string;
  readonly cluster: string;
  readonly leads: boolean;
  /** Whether it is a candidate in `term`. */
  readonly campaigns?: boolean;
  /** Null if the member names none. */
  readonly term: number | null;
  /** Present if a leader's `term` is only a lower bound of the term that it leads. */
  readonly isTermUnconfirmed?: true;
  /** The answer was true at some moment from `askedMs` to `heardMs`. `-Infinity` if nobody has asked, as for a log line. */
  readonly askedMs: number;
  readonly heardMs: number;
}

/** A member whose last answer is that it leads. */
export interface Claimant extends RoleSample {
  /** When it was first heard to lead in this term, with no other answer since. */
  readonly sinceMs: number;
}

export class Claims {
  readonly #claimants = new Map<string, Claimant>();

  add(sample: RoleSample): void {
    const { process, term, leads, askedMs, heardMs } = sample;
    const known = this.#claimants.get(process);
    if (!leads) this.#claimants.delete(process);
    else if (known?.term !== term) this.#claimants.set(process, { ...sample, sinceMs: heardMs });
    else this.#claimants.set(process, { ...known, askedMs: Math.max(known.askedMs, askedMs), heardMs });
  }

  /** Drops the claim of a process that has ended, is suspended, or does not answer any more. */
  forget(process: string): void {
    this.#claimants.delete(process);
  }

  /** Returns the claimants of a cluster, by name. */
  of(cluster: string): readonly Claimant[] {
    const all = [...this.#claimants.values()].filter((one) => one.cluster === cluster);
    return all.sort((a, b) => (a.process < b.process ? -1 : 1));
  }

  /** Returns those that have led at the same time as another one, and still claim to. There are none, or at least two. */
  rivalsOf(cluster: string): readonly Claimant[] {
    const all = this.of(cluster);
    const overlap = (a: Claimant, b: Claimant) => Math.min(a.askedMs, b.askedMs) > Math.max(a.sinceMs, b.sinceMs);
    return all.filter((one) => all.some((other) => other !== one && overlap(one, other)));
  }
}
