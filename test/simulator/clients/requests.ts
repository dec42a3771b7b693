/** Random requests of clients for a few keys. They use every feature of requests, and some have a flaw for which members must refuse them. [pure] */

import type { Random } from '../../../src/base/ports.ts';
import {
  type Compare,
  type CompareOperand,
  compareTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { putRequest, rangeRequest } from '../../../src/etcd/proto/etcdserverpb-kv-tables.ts';
import { type KeyVersion, textOf } from '../model/key-history.ts';

const noBytes = new Uint8Array(0);
const zero = Buffer.from([0]);
/** One in this many parts of a request has a flaw. */
const flawOneIn = 100;

/** What clients know about the cluster when they ask. */
export interface KnownCluster {
  readonly revision: number;
  readonly leases: readonly bigint[];
  at(key: string): KeyVersion | null;
}

export class Requests {
  readonly #random: Random;
  readonly #keys: readonly Buffer[];
  #values = 0;

  constructor(random: Random, keys: readonly string[]) {
    this.#random = random;
    this.#keys = keys.map((key) => Buffer.from(key, 'latin1'));
  }

  put({ leases }: KnownCluster): PutRequest {
    const keeps = this.#chance(6);
    const ignoreValue = keeps && this.#chance(2);
    const ignoreLease = keeps && (!ignoreValue || this.#chance(2));
    return putRequest.create({
      key: this.#askedKey(),
      value: (ignoreValue ? !this.#chance(8) : this.#chance(24)) ? noBytes : this.#value(),
      lease: this.#chance(ignoreLease ? 8 : 3) ? this.#pick(leases, 0n) : 0n,
      prevKv: this.#chance(4),
      ignoreValue,
      ignoreLease,
    });
  }

  delete(): DeleteRangeRequest {
    return { key: this.#askedKey(), rangeEnd: this.#chance(3) ? this.rangeEnd() : noBytes, prevKv: this.#chance(3) };
  }

  range({ revision }: KnownCluster, serializable = false): RangeRequest {
    const earlier = (): number => Math.max(0, revision + 1 - this.#random.below(this.#chance(2) ? 8 : 40));
    const bound = (): number => (this.#chance(12) ? earlier() : 0);
    const limit = this.#chance(3) ? this.#random.below(this.#chance(2) ? 4 : 12) : 0;
    const isSorted = this.#chance(4);
    return rangeRequest.create({
      ...(this.#chance(8) ? { key: zero, rangeEnd: zero } : this.#someKeys()),
      limit,
      revision: this.#chance(3) ? earlier() : 0,
      serializable,
      // Without a sort order, etcd sorts only as many keys as the limit allows.
      sortOrder: isSorted ? this.#upTo(2, limit === 0 ? 0 : 1) : 0,
      sortTarget: isSorted ? this.#upTo(4, 0) : 0,
      keysOnly: this.#chance(8),
      countOnly: this.#chance(8),
      minModRevision: bound(),
      maxModRevision: bound(),
      minCreateRevision: bound(),
      maxCreateRevision: bound(),
    });
  }

  #someKeys(): Pick<RangeRequest, 'key' | 'rangeEnd'> {
    return { key: this.#askedKey(), rangeEnd: this.#chance(2) ? this.rangeEnd() : noBytes };
  }

  /** Returns a value of an enumeration, or with a flaw the first that it does not have. */
  #upTo(last: number, first: number): number {
    return this.#chance(flawOneIn / 4) ? last + 1 : first + this.#random.below(last + 1 - first);
  }

  /** Returns a transaction that only reads. */
  readTxn(known: KnownCluster, serializable: boolean): TxnRequest {
    const ranges = (count: number): RequestOp[] =>
      listOf(count, () => ({ type: 'range', request: this.range(known, serializable) }));
    return {
      compare: listOf(this.#random.below(2), () => this.#compare(known)),
      success: ranges(2 + this.#random.below(3)),
      failure: ranges(this.#random.below(3)),
    };
  }

  /** Returns a transaction that goes through the log. It contains nested ones if `depth` allows it. */
  txn(known: KnownCluster, depth = 2): TxnRequest {
    for (;;) {
      const request = {
        compare: listOf(this.#random.below(3), () => this.#compare(known)),
        success: this.#operations(known, 1 + this.#random.below(3), depth),
        failure: this.#operations(known, this.#random.below(3), depth),
      };
      if ([...request.success, ...request.failure].some(({ type }) => type !== 'range')) return request;
    }
  }

  #operations(known: KnownCluster, count: number, depth: number): RequestOp[] {
    return listOf(count, (): RequestOp => {
      const choice = this.#random.below(10);
      if (choice < 4) return { type: 'put', request: this.put(known) };
      if (choice < 6) return { type: 'deleteRange', request: this.delete() };
      if (choice < 9 || depth === 0) return { type: 'range', request: this.range(known) };
      return { type: 'txn', request: this.txn(known, depth - 1) };
    });
  }

  #compare(known: KnownCluster): Compare {
    const key = this.#askedKey();
    const version = known.at(textOf(key));
    const target = this.#random.below(5);
    return {
      result: this.#random.below(4),
      target,
      key,
      operand: this.#operand(target, version),
      rangeEnd: this.#chance(4) ? this.rangeEnd() : noBytes,
    };
  }

  /** Returns something to compare a key with: what it has, or nearly that. */
  #operand(target: number, version: KeyVersion | null): CompareOperand {
    const near = (value = 0): number => Math.max(0, value + this.#random.below(3) - 1);
    switch (target) {
      case compareTarget.version:
        return { type: 'version', value: near(version?.version) };
      case compareTarget.create:
        return { type: 'createRevision', value: near(version?.createRevision) };
      case compareTarget.mod:
        return { type: 'modRevision', value: near(version?.modRevision) };
      case compareTarget.value:
        return { type: 'value', value: Buffer.from(version?.value ?? '', 'latin1') };
      default:
        return { type: 'lease', value: version?.lease ?? 0n };
    }
  }

  #askedKey(): Uint8Array {
    return this.#chance(flawOneIn) ? noBytes : this.key();
  }

  key(): Buffer {
    return this.#pick(this.#keys, zero);
  }

  /** Returns the end of a range: one of the keys, the end of all keys, or the first possible key after one of them. */
  rangeEnd(): Buffer {
    const choice = this.#random.below(6);
    if (choice === 0) return zero;
    return choice === 1 ? Buffer.concat([this.key(), zero]) : this.key();
  }

  /** Returns a value that no other put has. Some are so long that a crash may tear them, and that files fill up quickly. */
  #value(): Buffer {
    const value = `v${++this.#values}`;
    return Buffer.from(this.#chance(10) ? value.padEnd(500 + this.#random.below(2_500), '.') : value);
  }

  #chance(oneIn: number): boolean {
    return this.#random.below(oneIn) === 0;
  }

  #pick<T>(from: readonly T[], otherwise: T): T {
    return from.length === 0 ? otherwise : (from[this.#random.below(from.length)] ?? otherwise);
  }
}

function listOf<T>(count: number, make: () => T): T[] {
  const list: T[] = [];
  while (list.length < count) list.push(make());
  return list;
}
