/**
 * Finds out who leads the clusters that `clusterctl.yaml` declares. Their members only say whether they lead, so the rules are fewer than
 * Raft's. Pure.
 *
 * - A member leads while it claims to, unless faults cut it off from a majority, or a later term has had a leader.
 * - Of several such members, the one with the highest term leads. Without terms, the one that has led so far stays, because a server that
 *   restarts may take itself for the leader for a while. It gives way only to a claim that began after a fault had hit it.
 */
import { quorumOf } from '../../base/algorithms/quorum.ts';
import { type Claimant, Claims, type RoleSample } from './claims.ts';
import { deposedBy, isCut } from './links.ts';
import type { ClusterFacts, FaultFacts, RunEvent } from './model.ts';

interface Leader {
  readonly name: string;
  readonly term: number | null;
  readonly sinceMs: number;
  /** Since when it has not led. Null while it does. */
  readonly lostMs: number | null;
  /** True if it may have stood still before `lostMs`. */
  readonly isNoticedLate?: boolean;
}

interface Cluster {
  readonly members: readonly string[];
  readonly voters: readonly string[];
  /** Who leads, or has led last. */
  leader: Leader | null;
  rivals: readonly string[];
  rivalsSinceMs: number;
}

export class DeclaredLeadership {
  #clusters = new Map<string, Cluster>();
  readonly #claims = new Claims();
  /** The last term of each member that answers. */
  readonly #terms = new Map<string, number>();
  /** When each member began to claim the lead, in Unix time. */
  readonly #claimedMs = new Map<string, number>();

  /** Sets which clusters there are: the names of their members, by their own names. */
  declare(clusters: ReadonlyMap<string, readonly string[]>, learners: readonly string[]): void {
    const fresh = { leader: null, rivals: [], rivalsSinceMs: 0 };
    this.#clusters = new Map(
      [...clusters].map(([name, members]) => [
        name,
        { ...(this.#clusters.get(name) ?? fresh), members, voters: members.filter((one) => !learners.includes(one)) },
      ]),
    );
  }

  get facts(): readonly ClusterFacts[] {
    return [...this.#clusters].map(([name, { leader, rivals }]) => ({
      name,
      leader: leader?.lostMs === null ? leader.name : null,
      rivals,
    }));
  }

  /** Takes in an answer at `atMs`, in Unix time. */
  addSample(sample: RoleSample, atMs: number): void {
    const { process, term, leads } = sample;
    this.#claims.add(sample);
    if (term !== null) this.#terms.set(process, term);
    if (!leads) this.#claimedMs.delete(process);
    else if (!this.#claimedMs.has(process)) this.#claimedMs.set(process, atMs);
  }

  /** Drops what a process has said. `isNoticedLate`: a poll has found the process paused or silent. */
  forget(process: string, isNoticedLate = false): void {
    for (const cluster of this.#clusters.values())
      if (cluster.leader?.name === process && cluster.leader.lostMs === null)
        cluster.leader = { ...cluster.leader, isNoticedLate };
    this.#claims.forget(process);
    this.#terms.delete(process);
    this.#claimedMs.delete(process);
  }

  /** Decides who leads now, under these faults, and returns what has changed. */
  decide(faults: readonly FaultFacts[], atMs: number): readonly RunEvent[] {
    return [...this.#clusters].flatMap(([name, cluster]) => [
      ...this.#decideLeader(name, cluster, faults, atMs),
      ...this.#decideRivals(name, cluster, atMs),
    ]);
  }

  #decideLeader(id: string, cluster: Cluster, faults: readonly FaultFacts[], atMs: number): RunEvent[] {
    const { leader: last, voters } = cluster;
    const claimants = this.#claims.of(id);
    const able = claimants.filter((one) => !isOutnumbered(one.process, voters, faults) && !this.#isStale(one, cluster));
    const incumbent = last?.lostMs === null ? able.find(({ process }) => process === last.name) : undefined;
    const hitMs = last === null ? null : hitAt(last, faults);
    const beats = ({ process, term }: Claimant, other: Claimant) =>
      term !== null && other.term !== null
        ? term > other.term
        : hitMs !== null && (this.#claimedMs.get(process) ?? 0) >= hitMs;
    const [next = incumbent] = able
      .filter((one) => one !== incumbent && (incumbent === undefined || beats(one, incumbent)))
      .sort((a, b) => (b.term ?? 0) - (a.term ?? 0) || b.sinceMs - a.sinceMs);
    if (next !== undefined && next === incumbent && next.term === last?.term) return [];
    // A leader that has stepped down has led until then. One that still claims to has been of no use since the fault.
    const endMs =
      claimants.some(({ process }) => process === last?.name) && next?.process !== last?.name ? (hitMs ?? atMs) : atMs;
    if (next === undefined) {
      if (last?.lostMs !== null) return [];
      cluster.leader = { ...last, lostMs: endMs };
      return [{ type: 'leader-lost', atMs, cluster: id, from: last.name, term: last.term }];
    }
    const { process: to, term } = next;
    cluster.leader = { name: to, term, sinceMs: atMs, lostMs: null };
    const downtimeMs = last === null ? null : Math.max(0, atMs - (last.lostMs ?? endMs));
    return [
      {
        type: 'leader-changed',
        atMs,
        cluster: id,
        from: last?.name ?? null,
        to,
        term,
        downtimeMs,
        ...(last?.isNoticedLate && { isLowerBound: true }),
      },
    ];
  }

  /** Whether a later term has had a leader. If no member knows that term any more, they have all started with new data. */
  #isStale({ term }: Claimant, { leader, members }: Cluster): boolean {
    const led = leader?.term ?? null;
    return term !== null && led !== null && term < led && members.some((name) => (this.#terms.get(name) ?? 0) >= led);
  }

  #decideRivals(id: string, cluster: Cluster, atMs: number): RunEvent[] {
    const before = cluster.rivals;
    const members = this.#claims.rivalsOf(id).map(({ process }) => process);
    if (members.join() === before.join()) return [];
    cluster.rivals = members;
    if (before.length === 0) cluster.rivalsSinceMs = atMs;
    return members.length > 0
      ? [{ type: 'two-leaders', atMs, cluster: id, members }]
      : [{ type: 'two-leaders-ended', atMs, cluster: id, afterMs: atMs - cluster.rivalsSinceMs }];
  }
}

/** Whether faults that have shown their effect keep a member from more than half of the voters, all the time. */
function isOutnumbered(name: string, voters: readonly string[], faults: readonly FaultFacts[]): boolean {
  const lasting = faults.filter(({ effectiveMs, isFlapping }) => effectiveMs !== null && !isFlapping);
  const away = voters.filter((other) => isCut(lasting, name, other) || isCut(lasting, other, name));
  return away.length >= quorumOf(voters.length);
}

/** Returns when the last active fault began that can cost a leader its place, or null if none has since it was elected. */
function hitAt({ name, sinceMs }: Leader, faults: readonly FaultFacts[]): number | null {
  return faults.findLast((one) => one.injectedMs >= sinceMs && deposedBy(one).includes(name))?.injectedMs ?? null;
}
