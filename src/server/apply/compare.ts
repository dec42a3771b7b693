/** The comparisons of transactions (etcd server/etcdserver/txn/txn.go, applyCompare). */

import type { Work } from '../../base/async/work.ts';
import {
  type Compare,
  type CompareOperand,
  compareResult,
  compareTarget,
  type TxnRequest,
} from '../../etcd/proto/etcdserverpb-kv.ts';
import { type KeyValue, keyValue } from '../../etcd/proto/mvccpb.ts';
import { compareKeys } from '../mvcc/key-range.ts';
import type { RangeOptions } from '../mvcc/store-types.ts';
import { ReadingPace } from './long-range.ts';
import type { RangeSource } from './range.ts';

/** The branch that each transaction of a tree takes, in the order in which they are executed. */
export type TxnPath = readonly boolean[];

/** A step ends after the comparisons of so many nested transactions. */
const txnsPerStep = 16;

/** Decides all branches by the state before the transaction: comparisons of nested transactions do not see earlier writes. */
export function* choosePath(source: RangeSource, request: TxnRequest, path: boolean[] = []): Work<TxnPath> {
  let succeeds = true;
  for (const compare of request.compare) {
    succeeds = holds(source, compare) ?? (yield* holdsForMany(source, compare));
    if (!succeeds) break;
  }
  path.push(succeeds);
  if (path.length % txnsPerStep === 0) yield;
  for (const op of succeeds ? request.success : request.failure) {
    if (op.type === 'txn') yield* choosePath(source, op.request, path);
  }
  return path;
}

const noKeyValue: KeyValue = {
  key: new Uint8Array(0),
  createRevision: 0,
  modRevision: 0,
  version: 0,
  value: new Uint8Array(0),
  lease: 0n,
};

/** Returns whether all keys in the comparison's range pass, or null if there are too many to check at once. */
function holds(source: RangeSource, compare: Compare): boolean | null {
  const read = source.few(optionsOf(compare));
  if (read === null) return null;
  if (!read.ok) return false;
  const { kvs } = read.value;
  // A missing key compares like zeros. But a missing value equals nothing, not even the empty value.
  if (kvs.length === 0) return compare.target !== compareTarget.value && passes(compare, noKeyValue);
  return kvs.every((kv) => passes(compare, keyValue.decode(kv)));
}

function* holdsForMany(source: RangeSource, compare: Compare): Work<boolean> {
  const opened = source.scan(optionsOf(compare));
  if (!opened.ok) return false;
  const scan = opened.value;
  try {
    while (!scan.findSome()) yield;
    const pace = new ReadingPace(scan.keysAtOnce);
    for (let place = 0; place < scan.length; place++) {
      const kv = scan.read(place);
      if (!passes(compare, keyValue.decode(kv))) return false;
      if (pace.isDue(kv.length)) yield;
    }
    // An empty range is treated in the same way as in `holds`.
    return scan.length > 0 || (compare.target !== compareTarget.value && passes(compare, noKeyValue));
  } finally {
    scan.close();
  }
}

function optionsOf({ key, rangeEnd }: Compare): RangeOptions {
  return { key, rangeEnd, limit: 0, revision: 0, countOnly: false };
}

function passes(compare: Compare, kv: KeyValue): boolean {
  const order = orderOf(compare, kv);
  switch (compare.result) {
    case compareResult.equal:
      return order === 0;
    case compareResult.notEqual:
      return order !== 0;
    case compareResult.greater:
      return order > 0;
    case compareResult.less:
      return order < 0;
    default:
      return true;
  }
}

function orderOf(compare: Compare, kv: KeyValue): number {
  const { target, operand } = compare;
  switch (target) {
    case compareTarget.value:
      return compareKeys(kv.value, operand.type === 'value' ? operand.value : noKeyValue.value);
    case compareTarget.create:
      return kv.createRevision - numberOf(operand, 'createRevision');
    case compareTarget.mod:
      return kv.modRevision - numberOf(operand, 'modRevision');
    case compareTarget.version:
      return kv.version - numberOf(operand, 'version');
    case compareTarget.lease: {
      const lease = operand.type === 'lease' ? operand.value : 0n;
      return kv.lease < lease ? -1 : kv.lease > lease ? 1 : 0;
    }
    default:
      return 0;
  }
}

function numberOf(operand: CompareOperand, type: 'version' | 'createRevision' | 'modRevision'): number {
  return operand.type === type ? operand.value : 0;
}
