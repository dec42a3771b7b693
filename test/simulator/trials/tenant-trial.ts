/**
 * Tries leases as their clients know them, in a healthy cluster. Any member renews a lease soon, even while the leadership changes. An id
 * that is in use is granted to nobody else. A lease that nobody renews any more ends at its time, and not much later.
 */
import type { Random } from '../../../src/base/ports.ts';
import { grant, write } from '../clients/checked-calls.ts';
import { LeaseCalls } from '../clients/lease-calls.ts';
import type { Cluster } from '../cluster.ts';
import { oneOf } from '../one-of.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { anyMember } from './any-member.ts';

const tenants = 9;
/** The number of requests for these leases while the leader stays, and the most by which clients wait longer than for an answer. */
const visits = 18;
const visitGapMs = 600;
/** Clients do not ask again for a lease that ends so soon. */
const nearlyOverMs = 1_000;
/** Members give a lease more time if it asks for less than an election may take. Some ask for up to this many seconds more. */
const ttlMoreSeconds = 4;
/** How late a lease may end. The leader looks for such leases twice a second. */
const endsLateMaxMs = 700;

const handovers = 2;
const tenantsAtHandover = 3;
/** A leader that nobody has asked for this many election time-outs must ask the others before it renews a lease. */
const quietElections = 1.4;
/** Before that, it keeps confirming itself for this many election timeouts after the last request. */
const probingElections = 3;
/** Leases are still there for up to this time after their end. */
const unnoticedMs = 400;
/** The most by which messages of the old leader are late during a handover. */
const delayMaxMs = 100;
const renewalsAtHandover = 6;
/** How long a renewal may take while all members are well, apart from late messages. */
const answerMaxMs = 1_000;
/** How long a healthy cluster takes at most for other requests. */
const momentMs = 50;

interface Tenant {
  readonly id: bigint;
  readonly ttl: number;
  /** When the lease ends if nobody renews it any more, and the leader stays. */
  endsMs: number;
}

export async function tryTenants(cluster: Cluster, random: Random, electionMs: number): Promise<void> {
  const trial = new TenantTrial(cluster, random);
  await trial.liveAndLeave();
  for (let left = handovers; left > 0 && cluster.checks.violation === null; left--) await trial.handOver(electionMs);
}

class TenantTrial {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #calls: LeaseCalls;
  #tenants: Tenant[] = [];
  /** How much longer a lease may live because a new leader does not know when it was renewed. */
  #extensionMs = 0;

  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
    this.#calls = new LeaseCalls(cluster);
  }

  /** Clients renew their leases in no particular order, until they stop one after the other. */
  async liveAndLeave(): Promise<void> {
    const random = this.#random;
    await this.#moveIn(tenants);
    for (let left = visits; left > 0; left--) {
      await this.#cluster.pass(momentMs + random.below(visitGapMs));
      const tenant = this.#anyTenant();
      if (tenant === undefined || tenant.endsMs < this.#nowMs + nearlyOverMs) continue;
      const choice = random.below(10);
      if (choice < 2) this.#grantAgain(tenant);
      else if (choice === 2) this.#calls.lookUp(this.#anyMachine(), tenant.id, tenant.ttl);
      else if (choice === 3) this.#revoke(tenant);
      else this.#renew(tenant, this.#anyMachine());
    }
    const lastMs = Math.max(0, ...this.#tenants.map(({ endsMs }) => endsMs));
    await this.#cluster.pass(lastMs + endsLateMaxMs + 1 - this.#nowMs);
  }

  /** Clients renew leases all the time while the leadership changes, which happens shortly before or after these end. */
  async handOver(electionMs: number): Promise<void> {
    const random = this.#random;
    this.#extensionMs = electionMs;
    await this.#cluster.pass(probingElections * electionMs);
    await this.#moveIn(tenantsAtHandover);
    if (this.#tenants.length === 0) return;
    const quietMs = Math.round(quietElections * electionMs);
    const endMs = 1_000 * Math.min(...this.#tenants.map(({ ttl }) => ttl));
    await this.#cluster.pass(quietMs + random.below(Math.max(1, endMs + unnoticedMs - quietMs)));
    const leader = this.#cluster.leader();
    const next = this.#anyMachine();
    if (leader === null || next === leader) return;
    const delayMs = random.below(delayMaxMs);
    const isLateBefore = random.below(2) === 0;
    if (isLateBefore) this.#delay(leader, delayMs);
    if (random.below(2) === 0) this.#renew(this.#anyTenant(), leader);
    await this.#cluster.pass(random.below(momentMs));
    this.#delay(leader, delayMs);
    this.#cluster.moveLeader(leader, next);
    for (let left = renewalsAtHandover; left > 0; left--) {
      this.#renew(this.#anyTenant(), random.below(2) === 0 ? leader : this.#anyMachine());
      await this.#cluster.pass(random.below(1 + (delayMs >> 1)));
    }
    this.#delay(leader, 0);
    await this.#cluster.pass(this.#renewalMaxMs);
  }

  /** During a handover, etcd polls for the new leader once per election timeout. */
  get #renewalMaxMs(): number {
    return answerMaxMs + delayMaxMs + (this.#cluster.recovery === 'etcd' ? this.#extensionMs : 0);
  }

  async #moveIn(count: number): Promise<void> {
    this.#tenants = [];
    for (let left = count; left > 0; left--) this.#grant(this.#anyMachine());
    await this.#cluster.pass(momentMs);
  }

  #grant(machine: Machine): void {
    this.#calls.grant(machine, 1 + this.#random.below(ttlMoreSeconds), (id, _, ttl) => {
      const tenant = { id, ttl, endsMs: 0 };
      this.#tenants.push(tenant);
      this.#expectEnd(tenant);
      const key = Buffer.from(`tenant ${this.#tenants.length}`);
      write(this.#cluster, machine, '/etcdserverpb.KV/Put', { key, lease: id });
    });
  }

  /** Asks for a lease that is there already, like a client that got no answer the first time. */
  #grantAgain({ id, ttl }: Tenant): void {
    grant(this.#cluster, this.#anyMachine(), { id, ttl });
  }

  #revoke(tenant: Tenant): void {
    this.#tenants = this.#tenants.filter((one) => one !== tenant);
    this.#calls.revoke(this.#anyMachine(), tenant.id);
  }

  #renew(tenant: Tenant | undefined, machine: Machine): void {
    if (tenant === undefined) return;
    this.#calls.renewInTime(machine, tenant.id, this.#renewalMaxMs, () => this.#expectEnd(tenant));
  }

  /** Checks later that a lease has ended that was granted or renewed a moment ago, unless that happens again or the leader changes. */
  #expectEnd(tenant: Tenant): void {
    const { world, checks } = this.#cluster;
    const { elections } = checks.raft;
    const endsMs = world.nowMs + tenant.ttl * 1_000 + this.#extensionMs;
    tenant.endsMs = endsMs;
    world.after(endsMs + endsLateMaxMs - world.nowMs, () => {
      if (tenant.endsMs !== endsMs || checks.raft.elections !== elections) return;
      checks.verify(() => {
        if (checks.model.leasesAfter(checks.model.appliedIndex).includes(tenant.id))
          throw new Violation('leases', `lease ${tenant.id} is there ${endsLateMaxMs} ms after its end`);
      });
    });
  }

  /** Delays everything that a machine sends from now on. */
  #delay({ number }: Machine, byMs: number): void {
    const { machines, network } = this.#cluster;
    for (const other of machines) if (other.number !== number) network.slow(number, other.number, byMs);
  }

  get #nowMs(): number {
    return this.#cluster.world.nowMs;
  }

  #anyTenant(): Tenant | undefined {
    return oneOf(this.#tenants, this.#random);
  }

  #anyMachine(): Machine {
    return anyMember(this.#cluster, this.#random);
  }
}
