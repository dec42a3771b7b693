/** The watches and leases of one process, over all its connections to etcd. Pure. */
import { type EtcdHolding, etcdHoldings } from '../../../supervisor/observe/model.ts';
import { type EtcdFeature, type EtcdUse, lastingMs, type ReadMethod, scratchKeys } from '../../model/etcd-use.ts';
import { remember } from '../remember.ts';

export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export interface OpenWatch {
  /** Equal for watches of the same keys. */
  readonly range: string;
  readonly sinceMs: number;
  lastEventMs: number;
}

interface Lease {
  readonly sinceMs: number;
  readonly expiryMs: number;
  readonly isRenewed: boolean;
  /** The member that has granted or last renewed it. Null if that member or the process has exited since. */
  member: string | null;
}

/** A process may compute a different TTL for each lease. */
const ttlsMax = 8;
/** A process may collect events for a while before it reads what has changed. */
const reactionMs = 3_000;

export class EtcdClientState {
  readonly features = new Set<EtcdFeature>();
  /** Returns monotonic milliseconds. */
  readonly now: () => number;
  unreadable: string | undefined;
  hasResponse = false;
  #watchEvents = 0;
  /** The time of the last event that no read has followed yet. */
  #unreadEventMs = Number.NEGATIVE_INFINITY;
  #readAfterEvent: ReadMethod | undefined;
  readonly #leases = new Map<bigint, Lease>();
  /** The lease of each key that stands for a lock, by the key in Latin-1. */
  readonly #locks = new Map<string, bigint>();
  readonly #ttls = { grant: new Set<number>(), renewal: new Set<number>() };
  readonly #coveredKeys = new Set<string>();
  readonly #released = { watches: 0, leases: 0 };

  constructor(now: () => number) {
    this.now = now;
  }

  addEvents(count: number): void {
    this.#watchEvents += count;
    if (count > 0) this.#unreadEventMs = this.now();
  }

  addRead(method: ReadMethod): void {
    if (this.now() - this.#unreadEventMs <= reactionMs) this.#readAfterEvent = method;
    this.#unreadEventMs = Number.NEGATIVE_INFINITY;
  }

  addRange({ key, rangeEnd }: KeyRange): void {
    const isUnbounded = rangeEnd.length === 1 && rangeEnd[0] === 0;
    for (const scratch of scratchKeys) {
      const bytes = Buffer.from(scratch);
      if (bytes.equals(key) || (bytes.compare(key) > 0 && (isUnbounded || bytes.compare(rangeEnd) < 0)))
        this.#coveredKeys.add(scratch);
    }
  }

  /** `ttl` is in seconds. etcd responds with 0 to the renewal of a lease that has expired. */
  extendLease(
    { id, ttl }: { readonly id: bigint; readonly ttl: number },
    by: 'grant' | 'renewal',
    member: string,
  ): void {
    const { sinceMs = this.now() } = this.#leases.get(id) ?? {};
    this.#leases.delete(id);
    if (ttl <= 0) return;
    if (by === 'renewal') this.features.add(by);
    if (this.#ttls[by].size < ttlsMax) this.#ttls[by].add(ttl);
    remember(this.#leases, id, { sinceMs, expiryMs: this.now() + 1_000 * ttl, isRenewed: by === 'renewal', member });
  }

  revokeLease(id: bigint): void {
    const lease = this.#leases.get(id);
    if (lease?.isRenewed && this.#isLasting(lease) && lease.expiryMs > this.now()) this.#released.leases++;
    this.#leases.delete(id);
  }

  /** Call this when a member has exited, or with null when the process has. The leases live on until they expire. */
  detachLeases(member: string | null): void {
    for (const lease of this.#leases.values()) if (member === null || lease.member === member) lease.member = null;
  }

  addLock(key: Uint8Array, leaseId: bigint): void {
    remember(this.#locks, Buffer.from(key).toString('latin1'), leaseId);
  }

  /** Call this for every key that the process deletes. */
  removeLock(key: Uint8Array): void {
    if (this.#locks.size > 0) this.#locks.delete(Buffer.from(key).toString('latin1'));
  }

  /** `watches` are those on its working connections to the member. A lease that is never renewed needs no member. */
  holdingsOn(member: string, watches: readonly OpenWatch[]): readonly EtcdHolding[] {
    const lockLeases = new Set(this.#locks.values());
    const held = new Set<EtcdHolding>(watches.length > 0 ? ['watch'] : []);
    for (const [id, lease] of this.#leases)
      if (lease.member === member && lease.isRenewed && lease.expiryMs > this.now())
        held.add(lockLeases.has(id) ? 'lock' : 'lease');
    return etcdHoldings.filter((holding) => held.has(holding));
  }

  /** Call this when the process itself ends a watch. Without a recent event, it has probably given up. */
  cancelWatch(watch: OpenWatch): void {
    if (this.#isLasting(watch) && this.now() - watch.lastEventMs < lastingMs) this.#released.watches++;
  }

  /** `watches` are those on its working connections. */
  use(process: string, watches: readonly OpenWatch[]): EtcdUse {
    const leases = [...this.#leases.values()].filter(({ expiryMs }) => expiryMs > this.now());
    const lastingLeases = leases.filter((lease) => this.#isLasting(lease));
    const rangesOf = (some: readonly OpenWatch[]) => new Set(some.map(({ range }) => range)).size;
    return {
      process,
      unreadable: this.unreadable,
      hasResponse: this.hasResponse,
      features: [...this.features].sort(),
      ttls: [...this.#ttls[this.features.has('renewal') ? 'renewal' : 'grant']].sort((a, b) => a - b),
      coveredKeys: [...this.#coveredKeys],
      watchEvents: this.#watchEvents,
      readAfterEvent: this.#readAfterEvent,
      watches: {
        open: rangesOf(watches),
        lasting: rangesOf(watches.filter((watch) => this.#isLasting(watch))),
        released: this.#released.watches,
      },
      leases: {
        open: leases.length,
        lasting: lastingLeases.length,
        renewed: lastingLeases.filter(({ isRenewed }) => isRenewed).length,
        released: this.#released.leases,
      },
    };
  }

  #isLasting({ sinceMs }: Lease | OpenWatch): boolean {
    return this.now() - sinceMs >= lastingMs;
  }
}
