/**
 * Tries what may go wrong with leases when the leadership changes. A leader hands over at about the time when a lease ends. Then it hears
 * nobody for a while, or everything late, or its successor does not hear it. Clients renew one lease at the old leader and another one at
 * the new leader, until they stop and both must end.
 */
import type { Random } from '../../../src/base/ports.ts';
import { type Message, messageType } from '../../../src/etcd/proto/raftpb.ts';
import type { Some } from '../choices.ts';
import { LeaseCalls } from '../clients/lease-calls.ts';
import type { Cluster } from '../cluster.ts';
import { carryOut } from '../faults/faults.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { tryWrites } from './handover-writes.ts';
import { delayMessagesTo, tryCheckpoints, tryEarlyRenewals, tryLateConfirmation } from './lease-moments.ts';

const handovers = 3;
const ttlMinSeconds = 3;
const ttlMaxSeconds = 8;
/** The time between two renewals of a lease. */
const renewalMs = 150;
/** How long a request may take while all is well, and how long before a handover the last renewal may be. */
const momentMs = 50;
/** The longest lease, plus everything that a new leader adds to it, plus some time to end it. It may first take several elections. */
const leasesMaxMs = 15_000;
const electionsMax = 10;

/** `cut`: the old leader hears nobody. `late`: it hears everything late. `vain`: its successor does not hear it, so it continues to lead. */
type Way = 'cut' | 'late' | 'vain';
const ways: Some<Way> = ['cut', 'cut', 'late', 'vain'];

/** Changes the leadership of a healthy cluster several times. */
export async function tryHandovers(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  for (let left = handovers; left > 0 && cluster.checks.violation === null; left--) {
    const leader = cluster.leader();
    if (leader !== null) await new Handover(cluster, random, electionMs, leader).run();
    await outliveLeases(cluster, electionMs);
  }
  await tryEarlyRenewals(cluster);
  await tryCheckpoints(cluster, random, electionMs);
  await outliveLeases(cluster, electionMs);
  if (cluster.recovery === 'fast') await tryWrites(cluster);
  await tryLateConfirmation(cluster, electionMs);
  await outliveLeases(cluster, electionMs);
}

/** Checks that leases end when nobody renews them. */
export async function outliveLeases(cluster: Cluster, electionMs: number): Promise<void> {
  const { world } = cluster;
  const { model } = cluster.checks;
  const withinMs = leasesMaxMs + electionsMax * electionMs;
  const isOver = (): boolean => model.leasesAfter(model.appliedIndex).length === 0;
  if (cluster.checks.violation !== null || isOver()) return;
  await cluster.run(world.nowMs + withinMs, isOver);
  cluster.checks.verify(() => {
    if (!isOver()) throw new Violation('leases', `a lease that nobody renews is still there after ${withinMs} ms`);
  });
}

class Handover {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #electionMs: number;
  readonly #old: Machine;
  readonly #calls: LeaseCalls;
  /** Renewed at the old leader. */
  #held: bigint | null = null;
  /** Renewed at the new leader only. */
  #left: bigint | null = null;
  #leftEndsMs = 0;
  #newestTerm = 0;
  #isOver = false;

  constructor(cluster: Cluster, random: Random, electionMs: number, old: Machine) {
    this.#cluster = cluster;
    this.#random = random;
    this.#electionMs = electionMs;
    this.#old = old;
    this.#calls = new LeaseCalls(cluster);
  }

  async run(): Promise<void> {
    const { world, sent } = this.#cluster;
    const random = this.#random;
    const ttl = ttlMinSeconds + random.below(1 + ttlMaxSeconds - ttlMinSeconds);
    this.#calls.grant(this.#old, ttl, (id) => {
      this.#held = id;
    });
    this.#calls.grant(this.#old, ttl, (id, endsMs) => {
      this.#left = id;
      this.#leftEndsMs = endsMs;
    });
    await this.#cluster.pass(momentMs);
    if (this.#held === null || this.#left === null) return;
    const way = ways[random.below(ways.length)] ?? ways[0];
    // If nobody has asked the leader for a while, it must ask the others before it answers.
    if (way !== 'late') this.#renewHeld();
    await this.#cluster.pass(this.#leftEndsMs - random.below(1_000) - momentMs - world.nowMs);
    sent.add(this.#elected);
    const forMs = Math.floor(this.#electionMs * (0.3 + random.below(170) / 100));
    const target = this.#cluster.target('follower');
    if (way === 'late') {
      delayMessagesTo(this.#cluster, this.#old, forMs);
      this.#renewHeld();
    }
    await this.#cluster.pass(momentMs);
    if (target !== null) this.#handOver(way, target, forMs);
    this.#renewLeft(random.below(2) === 0);
    await this.#cluster.pass(forMs + momentMs);
    if (way === 'cut' && random.below(2) === 0) await this.#return();
    this.#isOver = true;
    sent.delete(this.#elected);
  }

  #handOver(way: Way, target: Machine, forMs: number): void {
    if (way === 'cut') {
      carryOut(this.#cluster, { type: 'fallWhen', moment: 'handover', by: 'isolate', forMs });
      return;
    }
    const cut = { type: 'cut', from: this.#old.number, to: target.number, forMs: this.#electionMs } as const;
    if (way === 'vain') carryOut(this.#cluster, cut);
    this.#cluster.moveLeader(this.#old, target);
  }

  /** Returns the leadership to the first leader, which may still know something from its first time. */
  async #return(): Promise<void> {
    const leader = this.#cluster.leader();
    if (leader === null || leader === this.#old) return;
    await this.#cluster.pass(renewalMs);
    this.#cluster.moveLeader(leader, this.#old);
    await this.#cluster.pass(momentMs);
  }

  /** Renews one lease at the old leader now and again. */
  #renewHeld(): void {
    if (this.#isOver || this.#held === null) return;
    this.#calls.renew(this.#old, this.#held);
    this.#cluster.world.after(renewalMs, () => this.#renewHeld());
  }

  /** Renews the other lease at the new leader now and again. With `revokes`, the first one is ended there. Else it is renewed there once. */
  #renewLeft(revokes: boolean, isFirst = true): void {
    if (this.#isOver) return;
    const leader = this.#cluster.leader();
    const isNew = leader !== null && leader !== this.#old;
    if (isNew && this.#left !== null) this.#calls.renew(leader, this.#left);
    if (isNew && this.#held !== null && isFirst) {
      if (revokes) this.#calls.revoke(leader, this.#held);
      else this.#calls.renew(leader, this.#held);
    }
    this.#cluster.world.after(renewalMs, () => this.#renewLeft(revokes, isFirst && !isNew));
  }

  /** Asks each new leader how long the leases last, as soon as it leads. */
  readonly #elected = (machine: Machine, { type, term }: Message): void => {
    if (type !== messageType.app || term <= this.#newestTerm) return;
    this.#newestTerm = term;
    for (const id of [this.#held, this.#left]) if (id !== null) this.#calls.askLeader(machine, id);
  };
}
