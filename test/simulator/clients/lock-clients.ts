/**
 * Clients that compete for one lock, through the Lock and the Election service. Each round has a lease of its own. They give up at any
 * moment and ask another member with the same lease, or delete their place in the queue and ask again. Winners proclaim, and others observe.
 */
import type { Random } from '../../../src/base/ports.ts';
import { type LeaderKey, leaderRequest, leaderResponse } from '../../../src/etcd/proto/v3electionpb.ts';
import { LockChecks } from '../checks/lock-checks.ts';
import type { Cluster } from '../cluster.ts';
import { Violation } from '../violation.ts';
import { anyServer, type CallOptions, hurry } from './channel.ts';
import { Script } from './script.ts';

const clients = 3;
/** It comes before the keys of other clients, which delete all keys from one of theirs on. */
const name = Buffer.from('door');
/** Nobody renews these leases, so some end while their clients wait or hold the lock. */
const ttl = 8;
const beginMaxMs = 100;
const holdMaxMs = 600;
const timeoutMaxMs = 3_000;
/** A client that is in no hurry waits for this long. It may have asked a member that does not know of its removal. */
const longTimeoutMs = 12_000;
/** The most requests for the lock in one round. */
const attemptsMax = 5;
const observeMs = 2_000;

export class LockClients {
  /** How often a client has got the lock. */
  wins = 0;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #checks: LockChecks;
  #rounds = 0;
  #isStopped = false;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
    this.#checks = new LockChecks(cluster.checks.model, name.toString());
  }

  /** Lets clients begin a round whenever much happens. */
  begin(): void {
    const join = (): void => {
      if (this.#random.below(3) === 0 && !this.#isStopped) this.#observe();
      for (let count = this.#random.below(2) * clients; this.#rounds < count && !this.#isStopped; this.#rounds++) {
        const script = new Script(this.#cluster, this.#random);
        script.run(this.#round(script).finally(() => this.#rounds--));
      }
    };
    this.#cluster.onBurst.add(join);
    this.#cluster.onUpheaval.add(join);
  }

  /** Lets nobody begin another round. */
  stop(): void {
    this.#isStopped = true;
  }

  areDone(): boolean {
    return this.#rounds === 0;
  }

  async #round(script: Script): Promise<void> {
    const { model } = this.#cluster.checks;
    await script.pause(beginMaxMs);
    const granted = await script.ask('/etcdserverpb.Lease/LeaseGrant', { ttl }, { timeoutMs: timeoutMaxMs });
    if (granted?.outcome.ok !== true) return;
    const { id } = granted.outcome.value;
    if (this.#random.below(4) === 0) await this.#forfeit(script, id);
    else await this.#hold(script, id);
    await script.insist('/etcdserverpb.Lease/LeaseRevoke', { id }, () => !model.hasLease(id));
  }

  async #hold(script: Script, lease: bigint): Promise<void> {
    let rev: number | null = null;
    for (let left = attemptsMax; left > 0 && rev === null && this.#cluster.checks.model.hasLease(lease); left--)
      rev = await this.#ask(script, lease, hurry(this.#random, left === 1 ? attemptsMax : 1, timeoutMaxMs));
    if (rev === null) return;
    await script.pause(holdMaxMs);
    this.#checks.held(lease, rev);
    const key = Buffer.from(this.#checks.keyOf(lease));
    const leader = { name, key, rev, lease };
    const options = { timeoutMs: timeoutMaxMs };
    if (this.#random.below(2) === 0) await this.#proclaim(script, leader);
    if (this.#random.below(2) === 0) await script.ask('/v3lockpb.Lock/Unlock', { key }, options);
    else await script.ask('/v3electionpb.Election/Resign', { leader }, options);
    if (this.#random.below(4) === 0) await this.#proclaim(script, leader);
  }

  /** Proclaims a value, and asks who leads. */
  async #proclaim(script: Script, leader: LeaderKey): Promise<void> {
    const options = { timeoutMs: timeoutMaxMs };
    const value = `said at ${this.#cluster.world.nowMs}`;
    const output = await script.ask('/v3electionpb.Election/Proclaim', { leader, value: Buffer.from(value) }, options);
    const proclaimed = (revision: number | null) => this.#checks.proclaimed(leader.lease, leader.rev, value, revision);
    if (output?.outcome.ok === true) proclaimed(output.outcome.value.header?.revision ?? 0);
    else if (output?.outcome.error.message === 'election: not leader') proclaimed(null);
    const told = await script.ask('/v3electionpb.Election/Leader', { name }, options);
    if (told?.outcome.ok === true) this.#checks.told(told.outcome.value.kv, told.asked.committedIndex);
    else if (told?.outcome.error.message === 'election: no leader') this.#checks.told(null, told.asked.committedIndex);
  }

  /** Listens for a while to who leads. Nothing is told twice. */
  #observe(): void {
    const { checks, world } = this.#cluster;
    const sinceIndex = checks.raft.committedIndex;
    const heard = new Set<number | undefined>();
    const call = anyServer(this.#cluster, this.#random)?.services?.call('/v3electionpb.Election/Observe', null, {
      isFull: false,
      message: (message) =>
        checks.compare(() => {
          const { kv } = leaderResponse.decode(message);
          this.#checks.told(kv, sinceIndex);
          if (heard.has(kv?.modRevision)) throw new Violation('locks', `an observer hears twice of ${kv?.modRevision}`);
          heard.add(kv?.modRevision);
        }),
      ended: () => undefined,
    });
    call?.send(() => leaderRequest.encode({ name }));
    world.after(observeMs, () => call?.cancel());
  }

  /** Deletes the place while a request waits for its turn, and asks again beside that request. */
  async #forfeit(script: Script, lease: bigint): Promise<void> {
    const first = this.#ask(script, lease, {});
    script.run(first.then(() => undefined));
    await script.pause(beginMaxMs);
    const key = Buffer.from(this.#checks.keyOf(lease));
    await script.ask('/v3lockpb.Lock/Unlock', { key }, { timeoutMs: timeoutMaxMs });
    await Promise.all([first, this.#ask(script, lease, {})]);
  }

  /** Asks for the lock. Resolves to the revision at which the place was created, or to null if the client has not got it. */
  async #ask(script: Script, lease: bigint, how: CallOptions): Promise<number | null> {
    const options = { timeoutMs: longTimeoutMs, ...how };
    const value = Buffer.from(`${this.#random.below(2)}`);
    const reply = await (this.#random.below(2) === 0
      ? script.ask('/v3lockpb.Lock/Lock', { name, lease }, options)
      : script.ask('/v3electionpb.Election/Campaign', { name, lease, value }, options));
    if (reply?.outcome.ok !== true) return null;
    this.wins++;
    return this.#checks.won(lease, reply.asked);
  }
}
