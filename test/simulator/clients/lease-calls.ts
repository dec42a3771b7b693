/** The requests of clients in trials of leases. Their answers are checked. */
import type { Result } from '../../../src/base/result.ts';
import type { RpcError } from '../../../src/etcd/grpc/status.ts';
import { leaseTimeToLiveResponse } from '../../../src/etcd/proto/etcdserverpb-lease.ts';
import type { LeaseLife } from '../../../src/server/member/api.ts';
import type { Cluster } from '../cluster.ts';
import { textOf } from '../model/key-history.ts';
import { Violation } from '../violation.ts';
import type { Machine } from '../world/machine.ts';
import { grant, write } from './checked-calls.ts';
import { checkGone } from './lease-absence.ts';

export class LeaseCalls {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Renews a lease at a member that may lead. Nothing happens if it does not. */
  renew(machine: Machine, id: bigint): void {
    const { checks, world } = this.#cluster;
    const { clients, leases } = checks;
    machine.runMember((member) => {
      const asked = clients.ask(world.nowMs, member);
      member.leases.keeper.renew(id, (answer) => {
        clients.settled(asked);
        const answeredMs = world.nowMs;
        if (answer.type === 'found')
          this.#cluster.compare(member, () => leases.renewed(id, asked.atMs, answer.value, answeredMs));
        else if (answer.type === 'notFound') this.#cluster.compare(member, () => checkGone(checks, id));
      });
    });
  }

  /** Asks a leader how much time a lease has left. If it has only just been elected, it need not know. */
  askLeader(machine: Machine, id: bigint): void {
    const { leases } = this.#cluster.checks;
    machine.runMember((member) =>
      member.leases.timeToLive(
        { id, keys: false },
        () => true,
        (outcome) => {
          if (!outcome.ok || outcome.value === null || this.#cluster.leader() !== machine) return;
          const { ttl } = outcome.value;
          this.#cluster.compare(member, () => leases.told(id, ttl));
        },
      ),
    );
  }

  /** Asks a member of a healthy cluster about a lease, which must exist and change no keys meanwhile. */
  lookUp(machine: Machine, id: bigint, grantedTtl: number): void {
    const { clients, leases, model } = this.#cluster.checks;
    machine.runMember((member) => {
      const asked = clients.ask(this.#cluster.world.nowMs, member);
      const answered = (outcome: Result<LeaseLife | null, RpcError>): void => {
        clients.settled(asked);
        this.#cluster.compare(member, () => {
          if (!outcome.ok || outcome.value === null)
            throw new Violation('leases', `${machine.name} knows nothing about lease ${id}`);
          leases.told(id, outcome.value.ttl);
          const { keys } = leaseTimeToLiveResponse.decode(Buffer.concat(outcome.value.packedKeys));
          const told = `${outcome.value.grantedTtl} s for ${keys.map(textOf).sort()}`;
          const wanted = `${grantedTtl} s for ${model.keysOfLease(id, model.keys.newest)}`;
          if (told !== wanted) throw new Violation('leases', `lease ${id} has ${told}, instead of ${wanted}`);
        });
      };
      member.leases.timeToLive({ id, keys: true }, () => true, answered);
    });
  }

  /**
   * Renews a lease at any member of a healthy cluster. The answer must come within `maxMs`, and a change of the leader is no excuse for an
   * error. `done` is called if the lease goes on.
   */
  renewInTime(machine: Machine, id: bigint, maxMs: number, done: () => void): void {
    const { checks, world } = this.#cluster;
    const { clients, leases } = checks;
    machine.runMember((member) => {
      const asked = clients.ask(world.nowMs, member);
      let isAnswered = false;
      world.after(maxMs, () => {
        if (isAnswered) return;
        checks.verify(() => {
          throw new Violation('leases', `${machine.name} has not answered a renewal after ${maxMs} ms`);
        });
      });
      const answered = (outcome: Result<number | null, RpcError>): void => {
        isAnswered = true;
        clients.settled(asked);
        this.#cluster.compare(member, () => {
          if (!outcome.ok) throw new Violation('leases', `${machine.name} refuses a renewal: ${outcome.error.message}`);
          if (outcome.value === null) checkGone(checks, id);
          else {
            leases.renewed(id, asked.atMs, outcome.value);
            done();
          }
        });
      };
      member.leases.renew(id, () => true, answered);
    });
  }

  /** `done` gets the id of the lease, when it ends at the earliest, and the seconds that it has. */
  grant(machine: Machine, ttl: number, done: (id: bigint, endsMs: number, ttl: number) => void): void {
    grant(this.#cluster, machine, { id: 0n, ttl }, {}, (reply) => {
      if (reply?.outcome.ok !== true) return;
      const granted = reply.outcome.value;
      done(granted.id, reply.asked.atMs + granted.ttl * 1_000, granted.ttl);
    });
  }

  revoke(machine: Machine, id: bigint): void {
    write(this.#cluster, machine, '/etcdserverpb.Lease/LeaseRevoke', { id });
  }
}
