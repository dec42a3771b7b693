/** Chooses what clients do next. The same plan and seed give the same choices, whatever the cluster does. */

import { seededRandom } from '../../../base/algorithms/prng.ts';
import type { Random } from '../../../base/ports.ts';
import type { LoadPlan } from './api.ts';
import { LoadKeys } from './keys.ts';
import type { Condition, Get, Part, Put, RangeGet } from './parts.ts';

/** Reads or changes keys once. */
export type KeyOperation =
  | { readonly type: 'part'; readonly part: Part | RangeGet }
  /** Reads a key, and writes it if nobody else has written it since. */
  | { readonly type: 'swap'; readonly key: string; readonly value: string; readonly by: 'value' | 'modRevision' }
  | {
      readonly type: 'txn';
      readonly compare: readonly Condition[];
      readonly success: readonly Part[];
      readonly failure: readonly Part[];
    };

/** The life of a lease: it is granted, gets a key, is renewed some times, and is then revoked or left to end. */
export interface LeaseOperation {
  readonly type: 'lease';
  readonly ttl: number;
  readonly key: string;
  readonly value: string;
  readonly renewals: number;
  readonly isRevoked: boolean;
}

/** A client takes a lock, writes under its protection, and unlocks. */
export interface LockOperation {
  readonly type: 'lock';
  readonly ttl: number;
  readonly name: string;
  /** Written when the lock is taken, and before it is released. */
  readonly values: readonly [string, string];
  readonly holdMs: number;
  /** Whether the client disappears without unlocking, so that only the end of its lease frees the lock. */
  readonly isAbandoned: boolean;
}

export interface Compaction {
  readonly type: 'compaction';
  /** How many of the last revisions stay. */
  readonly kept: number;
}

export type Operation = KeyOperation | LeaseOperation | LockOperation | Compaction;
export type OperationKind = 'put' | 'get' | 'delete' | 'swap' | 'txn' | 'lease' | 'lock' | 'compaction';

/** In seconds. etcd raises shorter ones to one and a half election time-outs. */
const leaseTtls = [2, 3, 5];
/** The second one is for clients that disappear. It is shorter, because others wait for its end. */
const lockTtls = [10, 2] as const;
const holdMsMax = 200;
/** How often clients ask for each lock: some then have to wait, and nearly all get it in the end. */
const holdersPerSecond = 1;
const keptMax = 300;

export class Choice {
  readonly #random: Random;
  readonly #keys: LoadKeys;
  readonly #clients: number;
  readonly #locks: number;
  /** How many values were given out. Each is written at most once, so that a read tells which write it has seen. */
  #values = 0;

  constructor({ keys, clients, locks }: LoadPlan, seed: number, prefix = '') {
    this.#random = seededRandom(seed);
    this.#keys = new LoadKeys(keys, prefix);
    this.#clients = clients;
    this.#locks = Math.ceil(locks / holdersPerSecond);
  }

  /** Returns the place of the client that carries out the next operation. */
  client(): number {
    return this.#random.below(this.#clients);
  }

  next(kind: OperationKind): Operation {
    switch (kind) {
      case 'put':
        return { type: 'part', part: this.put() };
      case 'get':
        return { type: 'part', part: this.#get() };
      case 'delete':
        return { type: 'part', part: { type: 'delete', key: this.#key() } };
      case 'swap':
        return { type: 'swap', key: this.#key(), value: this.#value(), by: this.#isOneOf(2) ? 'value' : 'modRevision' };
      case 'txn':
        return this.#transaction(this.#key());
      case 'lease':
        return this.#lease();
      case 'lock':
        return this.#lock();
      default:
        return { type: 'compaction', kept: this.#random.below(keptMax) };
    }
  }

  put(): Put {
    return { type: 'put', key: this.#key(), value: this.#value() };
  }

  #get(): Get | RangeGet {
    const serializable = this.#isOneOf(4);
    if (!this.#isOneOf(8)) return { type: 'get', key: this.#key(), serializable };
    return { type: 'get', ...this.#keys.page(this.#random.below(this.#keys.count)), serializable };
  }

  /** One key decides what happens to it and to others, so half a transaction shows. */
  #transaction(key: string): KeyOperation {
    const others = new Set([this.#key(), this.#key()]);
    others.delete(key);
    const puts = () => [...others].map((other): Part => ({ type: 'put', key: other, value: this.#value() }));
    return {
      type: 'txn',
      compare: [{ key, modRevision: 0 }],
      success: [{ type: 'put', key, value: this.#value() }, ...puts()],
      failure: [{ type: 'get', key, serializable: false }, { type: 'delete', key }, ...puts()],
    };
  }

  #lease(): LeaseOperation {
    const value = this.#value();
    return {
      type: 'lease',
      ttl: leaseTtls[this.#random.below(leaseTtls.length)] ?? 0,
      key: this.#keys.leased(value),
      value,
      renewals: this.#random.below(4),
      isRevoked: this.#isOneOf(3),
    };
  }

  #lock(): LockOperation {
    const isAbandoned = this.#isOneOf(20);
    return {
      type: 'lock',
      ttl: lockTtls[isAbandoned ? 1 : 0],
      name: this.#keys.lock(this.#random.below(this.#locks)),
      values: [this.#value(), this.#value()],
      holdMs: this.#random.below(holdMsMax),
      isAbandoned,
    };
  }

  #value(): string {
    return String(++this.#values);
  }

  #key(): string {
    return this.#keys.name(this.#random.below(this.#keys.count));
  }

  #isOneOf(count: number): boolean {
    return this.#random.below(count) === 0;
  }
}
