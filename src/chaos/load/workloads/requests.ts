/** Chooses the keys and values of a workload from a seed. Pure. */

import { seededRandom } from '../../../base/algorithms/prng.ts';
import type { Random } from '../../../base/ports.ts';
import type { OperationType, Request } from '../../history/workloads/history.ts';
import type { Attempt, WorkloadPlan } from './plan.ts';

/**
 * Unless its keys are fixed, a register has this many at a time, and abandons each after about so many writes.
 * Otherwise the writes after a fault would hide a loss from the final reads.
 */
const liveKeys = 3;
const writesPerKey = 12;
/** No run has enough writes for its other keys to reach this index. */
const loneKeysFrom = 100_000_000;
/** Each key costs two final reads at each node. */
const loneKeysMax = 20;

export const firstKey = keyAt(0);

export class Requests {
  readonly random: Random;
  readonly #plan: WorkloadPlan;
  #values = 0;
  #loneSources = 0;
  #lastLoneKeys: { readonly first: number; readonly count: number } | null = null;

  constructor(plan: WorkloadPlan, seed: number) {
    this.#plan = plan;
    this.random = seededRandom(seed);
  }

  /** Returns a request with a unique value. A counter grows by 1. */
  fresh(type: OperationType, key: string): Request {
    return { type, key, value: this.#plan.workload === 'counter' ? 1 : String(++this.#values) };
  }

  /**
   * Returns a source of writes. Unless the keys are fixed, they go to new keys that the load never writes, so nothing
   * hides their loss. With `overwrite`, they go to the first half of the keys of the last source that has written new
   * ones. The other half still shows a loss.
   */
  loneWrites(overwrite = false): () => Request {
    const { workload, keys } = this.#plan;
    const type = workload === 'register' ? 'write' : workload === 'queue' ? 'enqueue' : 'add';
    if (keys !== null) return () => this.fresh(type, this.key());

    const last = overwrite ? this.#lastLoneKeys : null;
    const first = last?.first ?? loneKeysFrom + loneKeysMax * this.#loneSources++;
    const keyCount = last === null ? loneKeysMax : Math.ceil(last.count / 2);
    let count = 0;
    return () => {
      const key = keyAt(first + (count % keyCount));
      count++;
      if (last === null) this.#lastLoneKeys = { first, count: Math.min(count, loneKeysMax) };
      return this.fresh(type, key);
    };
  }

  /** Returns a key to write to. Unless the keys are fixed, the first key keeps its value from before any fault. */
  key(): string {
    const { keys } = this.#plan;
    const first = keys === null ? 1 + Math.floor(this.#values / writesPerKey) : 0;
    return keyAt(first + this.random.below(keys ?? liveKeys));
  }
}

export function keyAt(index: number): string {
  return `k${index + 1}`;
}

/** Returns the release that a client owes after an operation, or null. An unanswered acquire may hold the lock too. */
export function releaseAfter({ type, key, value, token, outcome, answer }: Attempt): Request | null {
  const isOwed = type === 'release' ? outcome !== 'ok' : type === 'acquire' && outcome !== 'failed' && answer !== false;
  return isOwed ? { type: 'release', key, value, token: token ?? (typeof answer === 'string' ? answer : '0') } : null;
}
