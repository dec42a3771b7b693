/** Clients that hold leases. They renew them now and then, or at the last moment, and let some expire. Some choose the ids, and reuse them. */
import type { Random } from '../../../src/base/ports.ts';
import type { Asked } from '../checks/client-checks.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../world/machine.ts';
import { type Attempt, call } from './channel.ts';
import { grant, write } from './checked-calls.ts';
import { checkGone, checkKeys, checkListed } from './lease-absence.ts';

/** The most leases that clients hold at a time. */
const leasesMax = 6;
/** The time to live of some leases, in seconds. They stay in the queue of ends while shorter ones come and go. */
const longTtl = 15;
/** The time around the end of a lease: when it begins before the end, and how long it lasts, in milliseconds. */
const lastMoment = { beforeMs: 200, forMs: 1_200 };
/** The leases whose ids clients choose. Each id always has the same time, so that a late answer is true of the next lease, too. */
const chosen = [
  { id: 1n, ttl: 2 },
  { id: -2n, ttl: 4 },
  { id: 2n ** 63n - 1n, ttl: 5 },
] as const;

export class LeaseClients {
  ids: bigint[] = [];
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #lateRenewals: number;
  readonly #try: (attempt: Attempt, machine?: Machine) => void;

  /**
   * Some answers to renewals are followed by `lateRenewals` others at about the end of the lease. `tryAt` makes a call, by default at any
   * member, unless all clients have stopped.
   */
  constructor(
    cluster: Cluster,
    random: Random,
    lateRenewals: number,
    tryAt: (attempt: Attempt, machine?: Machine) => void,
  ) {
    this.#lateRenewals = lateRenewals;
    this.#cluster = cluster;
    this.#random = random;
    this.#try = tryAt;
  }

  act(machine: Machine): void {
    const id = this.ids[this.#random.below(leasesMax)];
    const action = this.#random.below(8);
    if (id === undefined) this.#try(this.#grant(this.#anyLease()), machine);
    else if (action === 0) this.#try(this.#list, machine);
    else if (action === 1) this.#try(this.#revoke(id), machine);
    else if (action < 4) for (const one of this.ids) this.#try(this.#renew(one), machine);
    else if (action < 6) this.#try(this.#lookUp(id), machine);
    else this.#try(this.#renew(id), machine);
  }

  #anyLease(): { readonly id: bigint; readonly ttl: number } {
    const ttl = this.#random.below(5) === 0 ? longTtl : 2 + this.#random.below(4);
    return chosen[this.#random.below(2 * chosen.length)] ?? { id: 0n, ttl };
  }

  #grant(request: { readonly id: bigint; readonly ttl: number }): Attempt {
    return (machine, options, done) =>
      grant(this.#cluster, machine, request, options, (reply) => {
        done(reply);
        if (reply?.outcome.ok !== true) return;
        const { id, ttl } = reply.outcome.value;
        if (!this.ids.includes(id)) this.ids.push(id);
        this.#renewLater(id, reply.asked, ttl);
      });
  }

  #revoke(id: bigint): Attempt {
    this.#forget(id);
    return (machine, options, done) =>
      write(this.#cluster, machine, '/etcdserverpb.Lease/LeaseRevoke', { id }, options, (reply) => {
        done(reply);
        if (reply !== null) this.#grantAgain(id);
      });
  }

  /** Asks for a lease with the same id as one that has just ended, if a client has chosen it. */
  #grantAgain(id: bigint): void {
    const again = chosen.find((one) => one.id === id);
    if (again !== undefined) this.#try(this.#grant(again));
  }

  readonly #list: Attempt = (machine, options, done) =>
    call(this.#cluster, machine, '/etcdserverpb.Lease/LeaseLeases', {}, options, (reply) => {
      done(reply);
      // It may have taken a while, and leases may have changed meanwhile.
      if (reply?.outcome.ok !== true || reply.appliedIndex !== reply.asked.appliedIndex || reply.isChanging) return;
      const ids = reply.outcome.value.leases.map((lease) => lease.id);
      checkListed(this.#cluster.checks.model, reply.appliedIndex, ids);
    });

  /** The leader answers this. It may be one that lags behind, and does not know yet that it leads no more. */
  #lookUp(id: bigint): Attempt {
    const { checks } = this.#cluster;
    return (machine, options, done) => {
      const oldest = Math.min(...this.#cluster.running().map(({ member }) => member?.appliedIndex() ?? 0));
      call(this.#cluster, machine, '/etcdserverpb.Lease/LeaseTimeToLive', { id, keys: true }, options, (reply) => {
        done(reply);
        if (reply?.outcome.ok !== true || reply.outcome.value.grantedTtl === 0) return;
        checks.leases.checkTtl(id, reply.outcome.value.grantedTtl);
        checkKeys(checks.model, id, oldest, reply.outcome.value.keys);
      });
    };
  }

  #renew(id: bigint): Attempt {
    const { checks } = this.#cluster;
    return (machine, options, done) =>
      call(this.#cluster, machine, '/etcdserverpb.Lease/LeaseKeepAlive', { id }, options, (reply) => {
        done(reply);
        if (reply?.outcome.ok !== true) return;
        const { asked } = reply;
        const { ttl } = reply.outcome.value;
        if (ttl > 0) {
          checks.leases.renewed(id, asked.atMs, ttl);
          this.#renewLater(id, asked, ttl);
          return;
        }
        checkGone(checks, id, asked.committedIndex);
        this.#forget(id);
        this.#grantAgain(id);
      });
  }

  /** Renews some leases at about their end. */
  #renewLater(id: bigint, { atMs }: Asked, ttl: number): void {
    const { world } = this.#cluster;
    if (this.#random.below(this.#lateRenewals + 1) < this.#lateRenewals) return;
    for (let count = this.#lateRenewals; count > 0; count--) {
      const renewMs = atMs + ttl * 1_000 - lastMoment.beforeMs + this.#random.below(lastMoment.forMs);
      world.after(renewMs - world.nowMs, () => {
        if (this.ids.includes(id)) this.#try(this.#renew(id));
      });
    }
  }

  #forget(id: bigint): void {
    this.ids = this.ids.filter((one) => one !== id);
  }
}
