/**
 * A correct cluster in miniature, and clients that record what they see of it. The seed decides what they ask for, how requests overlap, and
 * which answers get lost.
 */
import { seededRandom } from '../../../src/base/algorithms/prng.ts';

/** A line of a history, before it is written down. */
export type Line = Readonly<Record<string, unknown>>;

interface Version {
  readonly value: string;
  readonly modRevision: number;
  readonly createRevision: number;
  readonly lease: string | null;
}

interface Change {
  readonly revision: number;
  readonly key: string;
  readonly now: Version | null;
  readonly before: Version | null;
  readonly atMs: number;
}

interface Lease {
  endsMs: number;
  readonly ttl: number;
}

interface Watch {
  readonly name: string;
  readonly key: string;
  readonly prefix: boolean;
  readonly prevKv: boolean;
  readonly noDelete: boolean;
  readonly from: number;
}

/** Somebody's place in the queue for the lock. */
interface Place {
  readonly key: string;
  readonly createRevision: number;
  readonly line: Line;
  hasLock: boolean;
}

/** Something that a client asked for without ever getting an answer. It may happen later. */
type Pending = () => void;

const keys = ['a', 'a/1', 'a/2', 'b', 'c'];

export interface ModelOptions {
  /** How many of a hundred operations get no answer. */
  readonly lostPercent: number;
  /** Whether the clients record revisions. */
  readonly hasRevisions: boolean;
  /** How many different values they write. By default, each write has a value of its own. */
  readonly values?: number;
  /** How many operations happen before anybody records them. */
  readonly unseenSteps?: number;
}

/** Returns the lines of a history in which every promise is kept. */
export function correctHistory(seed: number, steps: number, options: ModelOptions): readonly Line[] {
  const cluster = new Cluster(seed, options);
  for (let step = 0; step < (options.unseenSteps ?? 0); step++) cluster.step();
  cluster.startRecording();
  for (let step = 0; step < steps; step++) cluster.step();
  return cluster.finish();
}

class Cluster {
  readonly #random: ReturnType<typeof seededRandom>;
  readonly #hasRevisions: boolean;
  #lostPercent: number;
  readonly #lines: Line[] = [];
  readonly #state = new Map<string, Version>();
  readonly #changes: Change[] = [];
  readonly #leases = new Map<string, Lease>();
  /** The leases whose grants are in the history. Without them, nobody could say whether a lock was shared. */
  readonly #recordedLeases = new Set<string>();
  #pending: Pending[] = [];
  readonly #places: Place[] = [];
  readonly #watches: Watch[] = [];
  #revision = 1;
  #nowMs = 100;
  #writes = 0;
  #grants = 0;
  readonly #values: number;
  #isRecording = false;
  readonly #hasPast: boolean;

  constructor(seed: number, options: ModelOptions) {
    this.#random = seededRandom(seed);
    this.#hasRevisions = options.hasRevisions;
    this.#lostPercent = options.lostPercent;
    this.#values = options.values ?? Number.POSITIVE_INFINITY;
    this.#hasPast = (options.unseenSteps ?? 0) > 0;
  }

  /** From now on, clients record what they do. Nothing from before is on its way any more. */
  startRecording(): void {
    this.#isRecording = true;
    this.#pending = [];
    this.#lines.length = 0;
    this.#recordedLeases.clear();
    this.#nowMs += 10;
  }

  /** Lets one operation happen, and whatever else is due. */
  step(): void {
    this.#nowMs += this.#one(60) ? this.#random.below(1500) : this.#random.below(100) / 100;
    for (const [lease, { endsMs }] of this.#leases) if (endsMs < this.#nowMs) this.#endLease(lease);
    if (this.#pending.length > 0 && this.#one(4)) this.#pending.shift()?.();
    const actions = [
      ...[this.#put, this.#put, this.#put, this.#get, this.#get, this.#get, this.#getRange, this.#getOld],
      ...[this.#delete, this.#compareAndSet, this.#compareAndSet, this.#txn, this.#lease, this.#watch],
      ...[this.#lock, this.#unlock, this.#writeUnderLock],
    ];
    (actions[this.#random.below(actions.length)] ?? this.#get).call(this);
    this.#passLockOn();
  }

  /** Reads everything once more, and returns the history. */
  finish(): readonly Line[] {
    this.#pending = [];
    this.#nowMs += 10;
    this.#lostPercent = 0;
    this.#getRange();
    for (const watch of this.#watches) this.#deliver(watch);
    const header = { version: 1, electionTimeoutMs: 1000, start: this.#hasPast ? 'unknown' : 'empty' };
    const lines = this.#lines.toSorted((a, b) => Number(a['return'] ?? a['at']) - Number(b['return'] ?? b['at']));
    const watches = lines.filter(({ type }) => type === 'watch');
    return [header, ...watches, ...lines.filter(({ type }) => type !== 'watch')];
  }

  /** True once in `count` times. */
  #one(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #key(): string {
    return keys[this.#random.below(keys.length)] ?? 'a';
  }

  #value(): string {
    return `v${++this.#writes % this.#values}`;
  }

  /** Records an operation that happens now, or has no answer and happens later, or never. Returns whether the client has the answer. */
  #record(request: Line, work: () => Line): boolean {
    const reach = () => this.#random.below(300) / 100;
    const line = {
      ...request,
      client: this.#random.below(5),
      call: this.#nowMs - reach(),
      return: this.#nowMs + reach(),
    };
    if (this.#random.below(100) >= this.#lostPercent) {
      const answer = work();
      const revision = this.#hasRevisions ? { revision: this.#revision } : {};
      this.#lines.push({ ...revision, ...line, ...answer, outcome: 'ok' });
      return true;
    }
    this.#lines.push({ ...line, outcome: 'unknown' });
    const fate = this.#random.below(4);
    if (fate < 2) work();
    else if (fate === 2) this.#pending.push(work);
    return false;
  }

  /** Changes keys together, at the next revision. */
  #change(
    writes: readonly { readonly key: string; readonly value: string | null; readonly lease?: string | null }[],
  ): void {
    const revision = this.#revision + 1;
    const real = writes.filter(({ key, value }) => value !== null || this.#state.has(key));
    if (real.length > 0) this.#revision = revision;
    for (const { key, value, lease = null } of real) {
      const before = this.#state.get(key) ?? null;
      const createRevision = before?.createRevision ?? revision;
      const now = value === null ? null : { value, modRevision: revision, createRevision, lease };
      if (now === null) this.#state.delete(key);
      else this.#state.set(key, now);
      this.#changes.push({ revision, key, now, before, atMs: this.#nowMs });
    }
  }

  #put(): void {
    const key = this.#key();
    const value = this.#value();
    const lease = this.#one(4) ? ([...this.#leases.keys()][0] ?? null) : null;
    this.#record({ type: 'put', key, value, ...(lease !== null && { lease }) }, () => {
      // etcd refuses a put with a lease that has ended. Without an answer, the client does not hear of it.
      if (lease === null || this.#leases.has(lease)) this.#change([{ key, value, lease }]);
      return {};
    });
  }

  #found(key: string): Line {
    const version = this.#state.get(key);
    if (version === undefined) return { value: null };
    return { value: version.value, ...(this.#hasRevisions && { modRevision: version.modRevision }) };
  }

  #get(): void {
    const key = this.#key();
    this.#record({ type: 'get', key }, () => this.#found(key));
  }

  #getRange(): void {
    this.#record({ type: 'get', key: 'a', prefix: true }, () => ({
      kvs: keys
        .filter((key) => key.startsWith('a') && this.#state.has(key))
        .map((key) => ({ key, ...this.#found(key) })),
    }));
  }

  /** Reads from a member that is behind. */
  #getOld(): void {
    if (!this.#hasRevisions) return;
    const key = this.#key();
    this.#record({ type: 'get', key, serializable: true }, () => {
      const revision = 1 + this.#random.below(this.#revision);
      const last = this.#changes.findLast((change) => change.key === key && change.revision <= revision);
      const now = last?.now ?? null;
      return { revision, value: now?.value ?? null, ...(now !== null && { modRevision: now.modRevision }) };
    });
  }

  #delete(): void {
    const key = this.#key();
    const isPrefix = this.#one(3);
    this.#record({ type: 'delete', key, ...(isPrefix && { prefix: true }) }, () => {
      const found = keys.filter((one) => (isPrefix ? one.startsWith(key) : one === key) && this.#state.has(one));
      this.#change(found.map((one) => ({ key: one, value: null })));
      return { deleted: found.length };
    });
  }

  #compareAndSet(): void {
    const key = this.#key();
    const seen = this.#state.get(key);
    const value = this.#value();
    const condition = seen === undefined ? { createRevision: 0 } : { value: this.#one(4) ? 'other' : seen.value };
    const request = { type: 'txn', compare: [{ key, ...condition }], success: [{ type: 'put', key, value }] };
    this.#record(request, () => {
      const now = this.#state.get(key);
      const succeeded = 'value' in condition ? now?.value === condition.value : now === undefined;
      if (succeeded) this.#change([{ key, value }]);
      return { succeeded };
    });
  }

  /** Writes to two keys at once, and reads one of them. */
  #txn(): void {
    const value = this.#value();
    const writes = ['a', 'b'].map((key) => ({ type: 'put', key, value }));
    this.#record({ type: 'txn', success: writes }, () => {
      const seen = { type: 'get', key: 'a', ...this.#found('a') };
      this.#change(writes);
      return { succeeded: true, success: [seen, ...writes] };
    });
  }

  #lease(): void {
    const [lease] = [...this.#leases.keys()].slice(-1);
    if (lease === undefined || this.#one(3)) {
      const name = `lease${++this.#grants}`;
      const ttl = 1 + this.#random.below(3);
      const isKnown = this.#record({ type: 'grant' }, () => {
        this.#leases.set(name, { ttl, endsMs: this.#nowMs + ttl * 1000 });
        return { lease: name, ttl };
      });
      if (isKnown) this.#recordedLeases.add(name);
    } else if (this.#one(5)) {
      this.#record({ type: 'revoke', lease }, () => {
        this.#endLease(lease);
        return {};
      });
    } else {
      this.#record({ type: 'keepAlive', lease }, () => {
        const alive = this.#leases.get(lease);
        if (alive !== undefined) alive.endsMs = this.#nowMs + alive.ttl * 1000;
        return { ttl: alive?.ttl ?? 0 };
      });
    }
  }

  #endLease(lease: string): void {
    this.#leases.delete(lease);
    const attached = [...this.#state].filter(([, version]) => version.lease === lease);
    this.#change(attached.map(([key]) => ({ key, value: null })));
  }

  #watch(): void {
    if (this.#watches.length >= 5 || !this.#isRecording) return;
    const isOld = this.#one(2);
    const startRevision = isOld ? 1 + this.#random.below(this.#revision) : 0;
    const watch = {
      name: `w${this.#watches.length + 1}`,
      key: this.#key(),
      prefix: this.#one(2),
      prevKv: this.#one(2),
      noDelete: this.#one(4),
      from: isOld ? startRevision : this.#revision + 1,
    };
    const { name, key, prefix, prevKv, noDelete } = watch;
    const filters = noDelete ? ['nodelete'] : [];
    const request = { type: 'watch', watch: name, client: 9, key, prefix, prevKv, filters, startRevision };
    this.#watches.push(watch);
    this.#lines.push({ ...request, at: this.#nowMs, revision: this.#revision });
  }

  /** Tells a watch everything that it wants to know, in messages of some revisions each. */
  #deliver({ name, key, prefix, prevKv, noDelete, from }: Watch): void {
    const wanted = this.#changes.filter(
      (change) =>
        change.revision >= from &&
        (prefix ? change.key.startsWith(key) : change.key === key) &&
        !(noDelete && change.now === null),
    );
    let atMs = 0;
    while (wanted.length > 0) {
      const last = wanted[this.#random.below(Math.min(3, wanted.length))]?.revision ?? 0;
      const batch = wanted.splice(0, wanted.findLastIndex(({ revision }) => revision === last) + 1);
      atMs = Math.max(atMs, ...batch.map((change) => change.atMs)) + 0.01;
      const events = batch.map(({ now, before, revision, ...change }) => ({
        type: now === null ? 'delete' : 'put',
        key: change.key,
        ...(now !== null && { value: now.value }),
        modRevision: revision,
        ...(prevKv && before !== null && { prevValue: before.value }),
      }));
      this.#lines.push({ type: 'events', watch: name, at: atMs, events });
      const next = wanted[0]?.revision ?? this.#revision + 1;
      if (!this.#one(3)) continue;
      // A member cannot report a revision before it exists.
      atMs = Math.max(atMs, this.#changes.findLast(({ revision }) => revision < next)?.atMs ?? 0) + 0.001;
      this.#lines.push({ type: 'progress', watch: name, at: atMs, revision: next - 1 });
    }
  }

  /** Queues for the lock. */
  #lock(): void {
    const lease = [...this.#leases.keys()].findLast((one) => this.#recordedLeases.has(one));
    if (lease === undefined || !this.#isRecording) return;
    const key = `lock/${this.#places.length}`;
    this.#change([{ key, value: '', lease }]);
    const line = { type: 'lock', name: 'lock', lease, key, client: this.#random.below(5), call: this.#nowMs - 1 };
    this.#places.push({ key, createRevision: this.#revision, line, hasLock: false });
  }

  /** Gives the lock to the first in the queue. Whoever has lost the lease has lost the place. */
  #passLockOn(): void {
    const first = this.#places.find(({ key }) => this.#state.has(key));
    if (first === undefined || first.hasLock) return;
    first.hasLock = true;
    const revision = this.#hasRevisions ? { revision: this.#revision } : {};
    const answer = { createRevision: first.createRevision, return: this.#nowMs + 1, outcome: 'ok' };
    this.#lines.push({ ...first.line, ...revision, ...answer });
  }

  #unlock(): void {
    const holder = this.#places.find(({ key, hasLock }) => hasLock && this.#state.has(key));
    if (holder === undefined) return;
    const { key, createRevision } = holder;
    this.#record({ type: 'unlock', name: 'lock', key, createRevision }, () => {
      this.#change([{ key, value: null }]);
      return {};
    });
  }

  /** Writes on the condition that somebody still has the lock, or the place in the queue. */
  #writeUnderLock(): void {
    const holders = this.#places.filter(({ hasLock }) => hasLock);
    const holder = holders[this.#random.below(holders.length + 1)];
    if (holder === undefined) return;
    const { key, createRevision } = holder;
    const write = { type: 'put', key: 'c', value: this.#value() };
    this.#record({ type: 'txn', compare: [{ key, createRevision }], success: [write] }, () => {
      const succeeded = this.#state.has(key);
      if (succeeded) this.#change([write]);
      return { succeeded };
    });
  }
}
