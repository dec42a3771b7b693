/** Random requests of clients for a few keys. They use every feature of requests, but only in ways that members accept. [pure] */
import type { Random } from '../../../src/base/ports.ts';
import {
  type Compare,
  type CompareOperand,
  compareTarget,
  type DeleteRangeRequest,
  newPutRequest,
  newRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../../src/etcd/proto/etcdserverpb-kv.ts';
import { checkTxn } from '../../../src/server/apply/check-request.ts';
import { isReadOnly } from '../../../src/server/apply/kv.ts';
import { type KeyVersion, textOf } from '../model/key-history.ts';

const keysMax = 8;
const noBytes = new Uint8Array(0);
const zero = Buffer.from([0]);
/** The most operations in a transaction, as in members by default. */
const opsMax = 128;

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

  /** Keys have at least `keyBytes` bytes. */
  constructor(random: Random, keyBytes: number) {
    this.#random = random;
    this.#keys = Array.from({ length: keysMax }, (_, number) => Buffer.from(`k${number}`.padEnd(keyBytes, '.')));
  }

  put({ leases }: KnownCluster): PutRequest {
    const keeps = this.#chance(12);
    return newPutRequest({
      key: this.key(),
      value: keeps && this.#chance(2) ? noBytes : this.#value(),
      lease: !keeps && this.#chance(4) ? this.#pick(leases, 0n) : 0n,
      prevKv: this.#chance(4),
    });
  }

  /** Returns a put that keeps the key's value or lease. */
  #putAgain(): PutRequest {
    const ignoreValue = this.#chance(2);
    const value = ignoreValue ? noBytes : this.#value();
    return newPutRequest({ key: this.key(), value, ignoreValue, ignoreLease: !ignoreValue || this.#chance(2) });
  }

  delete(): DeleteRangeRequest {
    return { key: this.key(), rangeEnd: this.#chance(3) ? this.#rangeEnd() : noBytes, prevKv: this.#chance(3) };
  }

  range({ revision }: KnownCluster, serializable = false): RangeRequest {
    const earlier = (): number => Math.max(0, revision - this.#random.below(40));
    const key = this.key();
    const rangeEnd = this.#chance(2) ? this.#rangeEnd() : noBytes;
    const limit = this.#chance(3) ? this.#random.below(4) : 0;
    const asOf = this.#chance(3) ? earlier() : 0;
    // Without a sort order, etcd sorts only as many keys as the limit allows.
    const isSorted = this.#chance(4);
    return newRangeRequest({
      key,
      rangeEnd,
      limit,
      revision: asOf,
      serializable,
      sortOrder: isSorted ? 1 + this.#random.below(2) : 0,
      sortTarget: isSorted ? this.#random.below(5) : 0,
      keysOnly: this.#chance(8),
      countOnly: this.#chance(8),
      minModRevision: this.#chance(8) ? earlier() : 0,
    });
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
  txn(known: KnownCluster, depth = 1): TxnRequest {
    for (;;) {
      const request = {
        compare: listOf(this.#random.below(3), () => this.#compare(known)),
        success: this.#operations(known, 1 + this.#random.below(3), depth),
        failure: this.#operations(known, this.#random.below(3), depth),
      };
      if (checkTxn(request, opsMax) === null && (depth === 0 || !isReadOnly(request))) return request;
    }
  }

  #operations(known: KnownCluster, count: number, depth: number): RequestOp[] {
    return listOf(count, (): RequestOp => {
      const choice = this.#random.below(10);
      if (choice < 4) return { type: 'put', request: this.#chance(4) ? this.#putAgain() : this.put(known) };
      if (choice < 6) return { type: 'deleteRange', request: this.delete() };
      if (choice < 9 || depth === 0) return { type: 'range', request: this.range(known) };
      return { type: 'txn', request: this.txn(known, depth - 1) };
    });
  }

  #compare(known: KnownCluster): Compare {
    const key = this.key();
    const version = known.at(textOf(key));
    const target = this.#random.below(5);
    return {
      result: this.#random.below(4),
      target,
      key,
      operand: this.#operand(target, version),
      rangeEnd: this.#chance(4) ? this.#rangeEnd() : noBytes,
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

  key(): Buffer {
    return this.#pick(this.#keys, zero);
  }

  /** Returns the end of a range: one of the keys, the end of all keys, or the first possible key after one of them. */
  #rangeEnd(): Buffer {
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
