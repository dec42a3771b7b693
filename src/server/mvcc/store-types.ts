/** The inputs and outputs of the store. */
import type { EncodedKeyValue } from '../../etcd/proto/mvccpb.ts';

export interface RangeOptions {
  readonly key: Uint8Array;
  /** Empty means a single key. One zero byte means all keys from `key` on. Otherwise this is the end, exclusive. */
  readonly rangeEnd: Uint8Array;
  /** The most key-values that are returned. 0 or less means all. */
  readonly limit: number;
  /** The revision to read at. 0 or less means the current one. */
  readonly revision: number;
  readonly countOnly: boolean;
}

export interface RangeResult {
  /** In key order. */
  readonly kvs: EncodedKeyValue[];
  /** The number of keys in the range, including those beyond the limit. */
  readonly count: number;
  /** The current revision, whichever one was read. */
  readonly revision: number;
}

/** The reason why a revision cannot be read: it was compacted, or does not exist yet. */
export type RevisionError = 'compacted' | 'future';

export interface KvHash {
  readonly hash: number;
  /** -1 before the first compaction. */
  readonly compactRevision: number;
  /** The revision hashed: what was asked for, or the current one. */
  readonly hashRevision: number;
}

/** Is told of every key whose lease a write sets, replaces or removes; 0n means none. `key` must be copied if it is kept. */
export interface LeaseBook {
  keyLeaseChanged(key: Uint8Array, lease: bigint): void;
}

/** Is told of every write that has made changes, when they have become visible, and of compactions. */
export interface WriteObserver {
  written(revision: number): void;
  /** Called before a compaction. A view that is opened now keeps what the compaction would delete. */
  compacting(revision: number): void;
}

/** Counters since the start, as in etcd's metrics. */
export interface StoreTotals {
  ranges: number;
  puts: number;
  putBytes: number;
  deletes: number;
  /** Transactions with more than one operation. */
  txns: number;
  /** Revisions that compactions have deleted. */
  compactedRevisions: number;
}

/** The revision that counts as the current one for a read, and the one below which nothing can be read. */
export interface ReadMoment {
  readonly revision: number;
  readonly compactRevision: number;
}
