/**
 * Which leases exist and which keys are attached to them, as the log says. This is the same on every member. Only the leader decides when
 * leases end (`primary.ts`), and then writes that to the log.
 */

import type { Work } from '../../base/async/work.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { LeaseBook } from '../mvcc/store-types.ts';
import type { Backend } from '../storage/backend/backend.ts';
import { deleteLease, putLease, readLeases, type StoredLease } from '../storage/schema/leases.ts';
import { LeaseKeys } from './lease-keys.ts';

export type LeaseError = 'notFound' | 'exists' | 'ttlTooLarge';

/** The longest time to live in seconds: etcd's MaxLeaseTTL. */
const ttlSecondsMax = 9_000_000_000;

/** Is told of every change, while the entry that causes it is applied. */
export interface LeaseListener {
  granted(lease: StoredLease): void;
  revoked(id: bigint): void;
  checkpointed(lease: StoredLease): void;
}

interface Lease extends StoredLease {
  remainingTtl: number;
  /** Identifies the lease in `LeaseKeys`. */
  readonly number: number;
}

const noListener: LeaseListener = { granted: () => {}, revoked: () => {}, checkpointed: () => {} };

export class Lessor implements LeaseBook {
  /** Whether checkpoints are stored in the database even before the cluster version is 3.6 (the gate LeaseCheckpointPersist). */
  readonly persistsCheckpoints: boolean;
  listener: LeaseListener = noListener;
  readonly #ttlSecondsMin: number;
  #backend: Backend;
  #leases = new Map<bigint, Lease>();
  #keys = new LeaseKeys();

  /** Creates a lessor without leases over an empty database. A lease shorter than `ttlSecondsMin` gets that time to live instead. */
  constructor(backend: Backend, ttlSecondsMin: number, persistsCheckpoints = false) {
    this.#backend = backend;
    this.#ttlSecondsMin = ttlSecondsMin;
    this.persistsCheckpoints = persistsCheckpoints;
  }

  /** Loads the leases of a database. The store attaches their keys. Throws ProtoError for data that no etcd wrote. */
  restore(backend: Backend): void {
    this.#backend = backend;
    this.#leases = new Map();
    this.#keys = new LeaseKeys();
    for (const { id, ttl, remainingTtl } of readLeases(backend)) this.#open(id, ttl, remainingTtl);
  }

  exists(id: bigint): boolean {
    return this.#leases.has(id);
  }

  find(id: bigint): StoredLease | null {
    return this.#leases.get(id) ?? null;
  }

  all(): readonly StoredLease[] {
    return [...this.#leases.values()];
  }

  /**
   * Passes on the keys that a lease has now, and pauses now and then. As in etcd, they are in no order. There are none if the lease does
   * not exist.
   */
  *readKeys(id: bigint, take: (key: Uint8Array) => void): Work<void> {
    const lease = this.#leases.get(id);
    if (lease !== undefined) yield* this.#keys.read(lease.number, take);
  }

  /** Returns the first key of a lease that is not before `from`, or null. Valid until the next change. */
  nextKey(id: bigint, from: Uint8Array): Uint8Array | null {
    const lease = this.#leases.get(id);
    return lease === undefined ? null : this.#keys.next(lease.number, from);
  }

  /** Does the same for the keys of all leases together. */
  nextLeasedKey(from: Uint8Array): Uint8Array | null {
    return this.#keys.nextOfAny(from);
  }

  grant(id: bigint, ttlSeconds: number): Result<StoredLease, LeaseError> {
    if (id === 0n) return err('notFound');
    if (ttlSeconds > ttlSecondsMax) return err('ttlTooLarge');
    if (this.#leases.has(id)) return err('exists');
    const lease = this.#open(id, ttlSeconds, 0);
    this.#save(lease);
    this.listener.granted(lease);
    return ok(lease);
  }

  /** Visits the keys of a lease in ascending order of their bytes, and pauses after each. They may leave the lease meanwhile. */
  *visitKeys(id: bigint, visit: (key: Uint8Array) => void): Work<void> {
    const lease = this.#leases.get(id);
    if (lease !== undefined) yield* this.#keys.visit(lease.number, visit);
  }

  /** Ends a lease. Its keys must be deleted before, all in one revision. */
  revoke(id: bigint): Result<null, LeaseError> {
    const lease = this.#leases.get(id);
    if (lease === undefined) return err('notFound');
    this.#leases.delete(id);
    deleteLease(this.#backend, id);
    this.#keys.close(lease.number);
    this.listener.revoked(id);
    return ok(null);
  }

  /**
   * Records how many seconds a lease has left by the leader's clock, from which the next leader continues. `isPersisted` says whether this
   * is also stored in the database, so that it survives a restart. The value 0, which removes the checkpoint, is always stored, because the
   * database may hold an earlier one. A lease that has ended meanwhile is skipped.
   */
  checkpoint(id: bigint, remainingTtl: number, isPersisted: boolean): void {
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    lease.remainingTtl = remainingTtl;
    if (isPersisted || remainingTtl === 0) this.#save(lease);
    this.listener.checkpointed(lease);
  }

  keyLeaseChanged(key: Uint8Array, lease: bigint): void {
    if (lease === 0n && this.#keys.size === 0) return;
    this.#keys.set(key, this.#leases.get(lease)?.number ?? null);
  }

  #open(id: bigint, ttlSeconds: number, remainingTtl: number): Lease {
    const lease = { id, ttl: Math.max(ttlSeconds, this.#ttlSecondsMin), remainingTtl, number: this.#keys.open() };
    this.#leases.set(id, lease);
    return lease;
  }

  #save({ id, ttl, remainingTtl }: StoredLease): void {
    putLease(this.#backend, { id, ttl, remainingTtl });
  }
}
