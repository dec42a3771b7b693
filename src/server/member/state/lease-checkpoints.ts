/**
 * Checkpoints: the leader records in the log how much time long leases have left, and the next leader continues from there. A renewal gives
 * a lease more time than its checkpoint says. So a checkpoint that exists, or may exist, is revoked in the log before the renewal is
 * acknowledged.
 */
import type { Result } from '../../../base/result.ts';
import type { RpcError } from '../../../etcd/grpc/status.ts';
import { leaseCheckpointRequest } from '../../../etcd/proto/etcdserverpb-lease.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import type { ApplyResponse } from '../../apply/response.ts';
import type { PrimaryLessor } from '../../lease/primary.ts';
import type { StoredLease } from '../../storage/schema/leases.ts';
import type { Leadership } from '../consensus/leadership.ts';
import type { Environment } from '../ports.ts';
import type { ClientRequests } from './client-requests.ts';
import type { ReplacedLeases } from './replaced-leases.ts';

/** The most leases in one entry, and the most such entries in a round. */
const checkpointsPerEntry = 1_000;
const entriesPerRound = 500;

export interface LeaseCheckpointsPorts {
  readonly leadership: Leadership;
  readonly requests: Pick<ClientRequests, 'proposeAsLeader'>;
  readonly replaced: ReplacedLeases;
  /** Called when checkpoints were due, but this member does not lead. */
  ignored(): void;
}

export class LeaseCheckpoints {
  readonly #environment: Pick<Environment, 'clock'>;
  readonly #intervalMs: number | null;
  readonly #primary: PrimaryLessor;
  readonly #ports: LeaseCheckpointsPorts;
  #isMaking = false;
  /** Leases with a checkpoint that is on its way through the log. */
  readonly #inFlight = new Set<bigint>();
  /** Leases that may have a checkpoint which is still on its way, or which only other members know. */
  readonly #inDoubt = new Set<bigint>();

  /** Only leases that live longer than `intervalMs` get checkpoints. Null: none does. */
  constructor(
    environment: Pick<Environment, 'clock'>,
    intervalMs: number | null,
    primary: PrimaryLessor,
    ports: LeaseCheckpointsPorts,
  ) {
    this.#environment = environment;
    this.#intervalMs = intervalMs;
    this.#primary = primary;
    this.#ports = ports;
  }

  /**
   * Marks all long leases as in doubt. If databases do not store checkpoints, a member that has started since does not know them, while
   * others still use them.
   */
  promoted(leases: readonly StoredLease[]): void {
    const intervalMs = this.#intervalMs;
    if (intervalMs === null) return;
    for (const { id, ttl } of leases) if (ttl * 1_000 > intervalMs) this.#inDoubt.add(id);
  }

  demoted(): void {
    this.#inDoubt.clear();
  }

  /** Returns whether a later leader may use a checkpoint of this lease. */
  mayCount({ id, remainingTtl }: StoredLease): boolean {
    return remainingTtl > 0 || this.#inFlight.has(id) || this.#inDoubt.has(id);
  }

  /** Records in the log that the lease has its full time left. */
  takeBack(id: bigint, done: (outcome: Result<ApplyResponse, RpcError>) => void): void {
    const request = leaseCheckpointRequest.encode({ checkpoints: [{ id, remainingTtl: 0 }] });
    this.#ports.requests.proposeAsLeader(internalField.leaseCheckpoint, request, (outcome) => {
      if (outcome.ok) this.#inDoubt.delete(id);
      done(outcome);
    });
  }

  /** Writes the checkpoints that are due. */
  make(): void {
    if (this.#isMaking || !this.#primary.hasCheckpoints(this.#now())) return;
    this.#isMaking = true;
    this.#ports.leadership.confirm((check) => {
      if (check === 'leads' && this.#primary.isPrimary) this.#propose(entriesPerRound);
      else {
        this.#isMaking = false;
        this.#ports.ignored();
      }
    });
  }

  #propose(entriesLeft: number): void {
    const due = entriesLeft === 0 ? [] : this.#primary.takeCheckpoints(this.#now(), checkpointsPerEntry);
    const checkpoints = due.filter(({ id }) => !this.#ports.replaced.has(id));
    if (checkpoints.length === 0) {
      this.#isMaking = false;
      return;
    }
    for (const { id } of checkpoints) this.#inFlight.add(id);
    const request = leaseCheckpointRequest.encode({ checkpoints });
    this.#ports.requests.proposeAsLeader(internalField.leaseCheckpoint, request, (outcome) => {
      for (const { id } of checkpoints) this.#inFlight.delete(id);
      if (outcome.ok) {
        this.#propose(entriesLeft - 1);
        return;
      }
      for (const { id } of checkpoints) this.#inDoubt.add(id);
      this.#isMaking = false;
    });
  }

  #now(): number {
    return this.#environment.clock.monotonicMs();
  }
}
