/**
 * The duties of the leader's lessor: it renews leases, revokes expired ones through the log, and records how much time long leases have
 * left. On all other members it only updates the counters. `lease/primary.ts` makes the decisions.
 */

import type { Work } from '../../../base/async/work.ts';
import type { Timer } from '../../../base/ports.ts';
import { type RpcError, rpcErrors, statusCode } from '../../../etcd/grpc/status.ts';
import {
  type LeaseTimeToLiveRequest,
  leaseRevokeRequest,
  leaseStatus,
  leaseStatusTag,
} from '../../../etcd/proto/etcdserverpb-lease.ts';
import { leaseKeysTag } from '../../../etcd/proto/lease-life.ts';
import { PackedField } from '../../../etcd/proto/packed-field.ts';
import { internalField } from '../../../etcd/proto/raft-internal.ts';
import type { LeasedKeys } from '../../auth/check-request.ts';
import { formatId } from '../../cluster/ids.ts';
import type { Lessor } from '../../lease/lessor.ts';
import { PrimaryLessor, revocationsPerSecond } from '../../lease/primary.ts';
import type { StoredLease } from '../../storage/schema/leases.ts';
import type { LeaseLife } from '../api.ts';
import type { ConsensusApi } from '../consensus/api.ts';
import type { Leadership } from '../consensus/leadership.ts';
import type { Environment } from '../ports.ts';
import type { AppliedWait } from './applied-wait.ts';
import type { ClientRequests } from './client-requests.ts';
import { LeaseCheckpoints } from './lease-checkpoints.ts';
import type { ReplacedLeases } from './replaced-leases.ts';
import type { Slices } from './slices.ts';

/** The interval between two searches for expired leases and due checkpoints. */
const roundIntervalMs = 500;
/** The most expired leases that one round takes. */
const expiredPerRound = (revocationsPerSecond * roundIntervalMs) / 1_000;
/** The most revocations that are under way at a time. The others wait. */
const revocationsInFlightMax = 16;
/** The most expired leases that wait for their revocation. Those beyond it are found again later. */
const revocationsWaitingMax = 8_000;
/** The number of leases that are listed at once. */
const idsAtOnce = 256;
/** The longest that a request waits for this member to apply what is committed and on its disk. */
const applyTimeoutMs = 1_000;

/** The answer of a member from its own state. */
export type LeaseAnswer<T> =
  | { readonly type: 'found'; readonly value: T }
  | { readonly type: 'notFound' }
  /** Only the leader knows. */
  | { readonly type: 'notPrimary' }
  | { readonly type: 'failed'; readonly error: RpcError };

export interface LeaseKeeperPorts {
  readonly memberId: bigint;
  readonly consensus: Pick<ConsensusApi, 'committedIndex' | 'leaderId'> & {
    readonly log: Pick<ConsensusApi['log'], 'durable'>;
  };
  readonly state: { appliedIndex(): number };
  readonly leadership: Leadership;
  readonly appliedWait: AppliedWait;
  readonly requests: Pick<ClientRequests, 'proposeAsLeader'>;
  readonly slices: Pick<Slices, 'run'>;
  readonly replaced: ReplacedLeases;
}

export interface LeaseKeeperSettings {
  readonly requestTimeoutMs: number;
  readonly electionTimeoutMs: number;
  /** Null means no checkpoints. */
  readonly checkpointIntervalMs: number | null;
  /** See Shortcuts. */
  readonly renewsBeforeApplying: boolean;
}

/** etcd has no status code of its own for this error. */
export const notPrimary: RpcError = { code: statusCode.unknown, message: 'not a primary lessor' };

export class LeaseKeeper {
  readonly #environment: Pick<Environment, 'clock' | 'logger' | 'metrics'>;
  readonly #settings: LeaseKeeperSettings;
  readonly #ports: LeaseKeeperPorts;
  readonly #primary: PrimaryLessor;
  readonly #checkpoints: LeaseCheckpoints;
  #lessor: Lessor;
  /** Gives up the promotion, if one is under way. */
  #endPromotion: () => void = () => {};
  /** Requests that wait for the end of the promotion. Null if none is under way. */
  #waitingForPromotion: (() => void)[] | null = null;
  #round: Timer | null = null;
  /** Expired leases whose revocation has not been proposed yet. */
  #expired: bigint[] = [];
  #revocationsInFlight = 0;
  #isRevoking = false;
  #isConfirmingExpiry = false;
  /** Renewals of an expired lease. They wait until it is revoked, or until another member leads. */
  readonly #waitingForEnd = new Map<bigint, (() => void)[]>();

  constructor(
    environment: Pick<Environment, 'clock' | 'logger' | 'metrics'>,
    settings: LeaseKeeperSettings,
    lessor: Lessor,
    ports: LeaseKeeperPorts,
  ) {
    this.#environment = environment;
    this.#settings = settings;
    this.#ports = ports;
    const { requestTimeoutMs: retryMs, checkpointIntervalMs } = settings;
    this.#primary = new PrimaryLessor({ retryMs, checkpointIntervalMs });
    this.#checkpoints = new LeaseCheckpoints(environment, checkpointIntervalMs, this.#primary, {
      leadership: ports.leadership,
      requests: ports.requests,
      replaced: ports.replaced,
      ignored: () => this.#warnNotLeader('Ignore the checkpoint request because'),
    });
    this.#lessor = lessor;
    this.#listen(lessor);
  }

  get leasedKeys(): LeasedKeys {
    return this.#lessor;
  }

  /** Continues with the leases of a snapshot. */
  replace(lessor: Lessor): void {
    this.demote();
    this.#lessor = lessor;
    this.#listen(lessor);
  }

  /**
   * Called when this member leads and has applied all entries of earlier terms. It takes over the leases in slices, because there may be
   * hundreds of thousands. Clients wait until that is done.
   */
  promote(): void {
    this.demote();
    this.#waitingForPromotion = [];
    // The work may have to wait for its first slice. What is granted until then is no lease of an earlier leader.
    const leases = this.#lessor.all();
    this.#checkpoints.promoted(leases);
    const promotion = this.#primary.promote(leases, this.#now(), this.#settings.electionTimeoutMs);
    const begin = (): void => {
      this.#round = this.#environment.clock.every(roundIntervalMs, () => this.#runRound());
      this.#releasePromotion();
    };
    // Short leases must not end while their renewals wait, so this comes before other long work.
    this.#endPromotion = this.#ports.slices.run(promotion, begin, 'urgent');
  }

  /** Called when this member does not lead, or no longer does. */
  demote(): void {
    this.#endPromotion();
    this.#round?.cancel();
    this.#round = null;
    this.#primary.demote();
    this.#expired = [];
    this.#ports.replaced.forget();
    this.#checkpoints.demoted();
    this.#releasePromotion();
    for (const id of [...this.#waitingForEnd.keys()]) this.#releaseWaiting(id);
  }

  #releasePromotion(): void {
    const waiting = this.#waitingForPromotion ?? [];
    this.#waitingForPromotion = null;
    for (const then of waiting) then();
  }

  /** See LeaseApi. */
  list(done: (packed: readonly Uint8Array[]) => void): void {
    this.#ports.slices.run(this.#listing(), done);
  }

  *#listing(): Work<readonly Uint8Array[]> {
    const ids = this.#primary.isPrimary ? yield* this.#primary.byExpiry() : this.#lessor.all().map(({ id }) => id);
    const packed = new PackedField(leaseStatusTag);
    for (const id of ids) {
      packed.add(leaseStatus.encode({ id }));
      if (packed.length % idsAtOnce === 0) yield;
    }
    return packed.parts();
  }

  /**
   * Restores the full time of a lease. `done` gets the number of seconds that the lease is sure to have, whichever member leads by then. If
   * the lease has expired, this first waits until it is revoked.
   */
  renew(id: bigint, done: (answer: LeaseAnswer<number>) => void): void {
    const { leadership } = this.#ports;
    this.#whenApplied(this.#indexBeforeRenewal(id), done, () => {
      // The client was in time, so the lease must not end while a quorum is being asked.
      if (leadership.overdueMs > 0 && !this.#primary.isExpired(id, this.#now())) this.#primary.renew(id, this.#now());
      leadership.confirm((check) => {
        if (check === 'leads') this.#renewConfirmed(id, done);
        else if (check === 'follows') done({ type: 'notPrimary' });
        // This member does not know whether another one leads, so the client should ask another member.
        else done({ type: 'failed', error: notPrimary });
      });
    });
  }

  /**
   * Returns the entry that must be applied before a renewal. Only a grant or a revocation of the lease can change the
   * response. Without one, the renewal must not wait for this member's sync, because its stream waits behind it.
   */
  #indexBeforeRenewal(id: bigint): number {
    const { consensus, state, replaced } = this.#ports;
    const committed = consensus.committedIndex();
    if (committed <= state.appliedIndex() || !this.#primary.isPrimary) return committed;
    if (!this.#lessor.exists(id) || replaced.isRevoked(id)) return committed;
    return this.#settings.renewsBeforeApplying ? 0 : Math.min(committed, consensus.log.durable);
  }

  /**
   * Looks up the remaining time of a lease. Nobody is told that a lease does not exist before its absence is certain: a new leader may not know
   * yet what was committed before it, and an old one not what its successor commits.
   */
  timeToLive(request: LeaseTimeToLiveRequest, done: (answer: LeaseAnswer<LeaseLife>) => void): void {
    this.#whenApplied(this.#ports.consensus.committedIndex(), done, () => {
      if (this.#lessor.exists(request.id)) {
        this.#tellLife(request, done);
        return;
      }
      this.#ports.leadership.confirmAnew((check) => {
        if (check === 'leads') this.#tellLife(request, done);
        else done({ type: 'notPrimary' });
      });
    });
  }

  #tellLife(request: LeaseTimeToLiveRequest, done: (answer: LeaseAnswer<LeaseLife>) => void): void {
    const lease = this.#lessor.find(request.id);
    if (lease === null) {
      done({ type: 'notFound' });
      return;
    }
    const remainingMs = this.#primary.remainingMs(request.id, this.#now());
    if (remainingMs === null) {
      if (this.#waitingForPromotion === null) done({ type: 'notPrimary' });
      else this.#waitingForPromotion.push(() => this.#tellLife(request, done));
      return;
    }
    // The result is in whole seconds, rounded towards zero as in Go.
    const life = { ttl: Math.trunc(remainingMs / 1_000) + 0, grantedTtl: lease.ttl };
    if (!request.keys) {
      done({ type: 'found', value: { ...life, packedKeys: [] } });
      return;
    }
    const keys = new PackedField(leaseKeysTag);
    const reading = this.#lessor.readKeys(request.id, (key) => keys.add(key));
    this.#ports.slices.run(reading, () => done({ type: 'found', value: { ...life, packedKeys: keys.parts() } }));
  }

  /**
   * Unlike etcd, a leader applies an entry only after its own sync. So it waits for a slow disk until the request
   * timeout: clients may give up their lease after `timeoutWaitAppliedIndex`.
   */
  #whenApplied<T>(index: number, done: (answer: LeaseAnswer<T>) => void, then: () => void): void {
    const { appliedWait, consensus, memberId } = this.#ports;
    const wait = (leftMs: number): void =>
      appliedWait.waitFor(index, applyTimeoutMs, (isApplied) => {
        if (isApplied) then();
        else if (index <= consensus.log.durable || leftMs <= applyTimeoutMs)
          done({ type: 'failed', error: rpcErrors.timeoutWaitAppliedIndex });
        else if (consensus.leaderId() === memberId) wait(leftMs - applyTimeoutMs);
        else done({ type: 'notPrimary' });
      });
    wait(this.#settings.requestTimeoutMs);
  }

  #renewConfirmed(id: bigint, done: (answer: LeaseAnswer<number>) => void): void {
    if (!this.#primary.isPrimary) {
      if (this.#waitingForPromotion === null) done({ type: 'notPrimary' });
      else this.#waitingForPromotion.push(() => this.renew(id, done));
      return;
    }
    const lease = this.#lessor.find(id);
    if (lease === null) {
      done({ type: 'notFound' });
      return;
    }
    if (this.#primary.isExpired(id, this.#now())) {
      this.#waitForEnd(id, () => this.#renewConfirmed(id, done));
      return;
    }
    if (this.#checkpoints.mayCount(lease)) {
      this.#checkpoints.takeBack(id, (outcome) => {
        if (outcome.ok) this.renew(id, done);
        else if (outcome.error === rpcErrors.notLeader) done({ type: 'notPrimary' });
        else done({ type: 'failed', error: outcome.error });
      });
      return;
    }
    // A later leader gives the lease its full time from the moment when this leader was confirmed, plus an election time-out.
    const surelyLeft = lease.ttl - Math.ceil(this.#ports.leadership.overdueMs / 1_000);
    if (surelyLeft <= 0) {
      done({ type: 'notPrimary' });
      return;
    }
    this.#primary.renew(id, this.#now());
    this.#environment.metrics.leases.renewed.inc();
    done({ type: 'found', value: surelyLeft });
  }

  #runRound(): void {
    this.#revokeExpired();
    this.#checkpoints.make();
  }

  #revokeExpired(): void {
    if (this.#isConfirmingExpiry || !this.#primary.hasExpired(this.#now())) return;
    this.#isConfirmingExpiry = true;
    this.#ports.leadership.confirm((check) => {
      this.#isConfirmingExpiry = false;
      if (check !== 'leads' || !this.#primary.isPrimary) {
        this.#warnNotLeader('Ignore the lease revoking request because');
        return;
      }
      const limit = Math.min(expiredPerRound, revocationsWaitingMax - this.#expired.length);
      this.#expired.push(...this.#primary.takeExpired(this.#now(), limit));
      this.#revokeWaiting();
    });
  }

  #revokeWaiting(): void {
    // A refused proposal calls back immediately. The loop that is already running then continues.
    if (this.#isRevoking) return;
    this.#isRevoking = true;
    while (this.#revocationsInFlight < revocationsInFlightMax) {
      const id = this.#expired.shift();
      if (id === undefined) break;
      if (this.#primary.isExpired(id, this.#now()) && !this.#ports.replaced.has(id)) this.#revoke(id);
    }
    this.#isRevoking = false;
  }

  #revoke(id: bigint): void {
    this.#revocationsInFlight++;
    this.#ports.requests.proposeAsLeader(internalField.leaseRevoke, leaseRevokeRequest.encode({ id }), (outcome) => {
      this.#revocationsInFlight--;
      if (outcome.ok) this.#environment.metrics.leases.expired.inc();
      else
        this.#environment.logger.warn('failed to revoke lease', {
          'lease-id': formatLease(id),
          error: outcome.error.message,
        });
      this.#revokeWaiting();
    });
  }

  #waitForEnd(id: bigint, then: () => void): void {
    const waiting = this.#waitingForEnd.get(id);
    if (waiting === undefined) this.#waitingForEnd.set(id, [then]);
    else waiting.push(then);
  }

  #releaseWaiting(id: bigint): void {
    const waiting = this.#waitingForEnd.get(id);
    if (waiting === undefined) return;
    this.#waitingForEnd.delete(id);
    for (const then of waiting) then();
  }

  #listen(lessor: Lessor): void {
    const counters = this.#environment.metrics.leases;
    lessor.listener = {
      granted: (lease: StoredLease) => {
        counters.granted.inc();
        counters.grantedSeconds.observe(lease.ttl);
        this.#primary.granted(lease, this.#now());
      },
      revoked: (id) => {
        counters.revoked.inc();
        this.#primary.revoked(id);
        this.#releaseWaiting(id);
      },
      checkpointed: (lease) => this.#primary.checkpointed(lease, this.#now()),
    };
  }

  #warnNotLeader(what: string): void {
    const fields = { 'local-member-id': formatId(this.#ports.memberId) };
    this.#environment.logger.warn(`${what} current member isn't a leader`, fields);
  }

  #now(): number {
    return this.#environment.clock.monotonicMs();
  }
}

function formatLease(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0');
}
