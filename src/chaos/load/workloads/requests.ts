/** Chooses what the clients of a workload ask next, from a seed and from the answers so far. Pure. */
import type { Random } from '../../../base/ports.ts';
import { seededRandom } from '../../../base/prng.ts';
import { hasChanged, type Operation, type OperationType, type Request } from '../../check/workloads/history.ts';
import type { WorkloadPlan } from './plan.ts';

type Done = Request & Pick<Operation, 'outcome' | 'answer'>;

/**
 * Unless the keys are fixed, a register has this many at a time, and each is left alone after about so many writes. Otherwise the writes
 * after a fault would cover up what it has done, before the final reads could see it.
 */
const liveKeys = 3;
const writesPerKey = 12;
/** A larger set is read less often in proportion, so that the history grows no faster than the number of operations. */
const elementsPerTurn = 40;

export class Requests {
  /** The keys that an operation may have changed. */
  readonly usedKeys = new Set<string>();
  /** The acknowledged values that no dequeue has returned. */
  readonly queued = new Set<unknown>();
  readonly dequeued = new Set<unknown>();
  readonly #plan: WorkloadPlan;
  readonly #random: Random;
  /** The last acknowledged value of each key. */
  readonly #latest = new Map<string, string>();
  #values = 0;

  constructor(plan: WorkloadPlan, seed: number) {
    this.#plan = plan;
    this.#random = seededRandom(seed);
  }

  /** Returns a request with a value that no other has had. A counter grows by 1. */
  fresh(type: OperationType, key: string): Request {
    return { type, key, value: this.#plan.workload === 'counter' ? 1 : String(++this.#values) };
  }

  /** Returns the next request of a client that writes, whose last operation was `last`. */
  next(last: Done | null): Request {
    const { workload, operations } = this.#plan;
    const key = this.#key();
    const latest = this.#latest.get(key);
    const roll = this.#random.below(10);
    switch (workload) {
      case 'register':
        if (roll < 4) return { type: 'read', key: last?.type === 'write' ? last.key : key };
        if (roll < 8 || latest === undefined || !operations.includes('cas')) return this.fresh('write', key);
        return { ...this.fresh('cas', key), expected: latest };
      case 'set':
        if (roll < 8 || latest === undefined || !operations.includes('remove')) return this.fresh('add', key);
        this.#latest.delete(key);
        return { type: 'remove', key, value: latest };
      case 'counter':
        return this.fresh('add', key);
      case 'queue':
        // The queue grows, so that it has something to lose.
        return roll < 6 ? this.fresh('enqueue', key) : { type: 'dequeue', key };
      case 'lock':
        return (last && releaseAfter(last)) ?? this.fresh('acquire', key);
    }
  }

  /** Returns the next request of a client that only reads, or null if it skips this turn. */
  nextRead(): Request | null {
    const isSkipped = this.#plan.workload === 'set' && this.#random.below(this.#values + 1) > elementsPerTurn;
    return isSkipped ? null : { type: 'read', key: this.#key() };
  }

  /** Returns a time between half and one and a half of the mean, so that clients do not march in step. */
  around(meanMs: number): number {
    return meanMs * (0.5 + this.#random.below(1_000) / 1_000);
  }

  learn(done: Done): void {
    const { type, key, value, answer } = done;
    if (type !== 'read') this.usedKeys.add(key);
    if (type === 'dequeue') {
      this.dequeued.add(answer);
      this.queued.delete(answer);
    }
    if (type === 'remove') {
      if (this.#latest.get(key) === value) this.#latest.delete(key);
    } else if (hasChanged(done)) {
      this.#latest.set(key, String(value));
      if (type === 'enqueue' && !this.dequeued.has(value)) this.queued.add(value);
    }
  }

  #key(): string {
    const { keys } = this.#plan;
    const first = keys === null ? Math.floor(this.#values / writesPerKey) : 0;
    return keyAt(first + this.#random.below(keys ?? liveKeys));
  }
}

export function keyAt(place: number): string {
  return `k${place + 1}`;
}

/** Returns the release that a client owes after an operation, or null. An acquire without an answer may hold the lock too. */
export function releaseAfter({ type, key, value, token, outcome, answer }: Done): Request | null {
  const isOwed = type === 'release' ? outcome !== 'ok' : type === 'acquire' && outcome !== 'failed' && answer !== false;
  return isOwed ? { type: 'release', key, value, token: token ?? (typeof answer === 'string' ? answer : '0') } : null;
}
