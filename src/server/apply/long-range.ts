/** Filters, sorts and limits a range of many keys, with pauses. range.ts does the same for few keys at once. */

import { sortInSteps } from '../../base/algorithms/sort.ts';
import type { Work } from '../../base/async/work.ts';
import { ok, type Result } from '../../base/result.ts';
import type { RpcError } from '../../etcd/grpc/status.ts';
import {
  type RangeRequest,
  type RangeResponse,
  revisionHeader,
  sortOrder,
  sortTarget,
} from '../../etcd/proto/etcdserverpb-kv.ts';
import { type EncodedKeyValue, KeyValueHead, keyValue } from '../../etcd/proto/mvccpb.ts';
import { type KeyValueTag, keyValueTag, PackedField } from '../../etcd/proto/packed-field.ts';
import { defaultRelease, type Release } from '../../etcd/releases.ts';
import type { Scan } from '../mvcc/scan.ts';
import { hasFilter, passesFilter, type RangeSource, revisionErrors, shapeOf, toOptions, unchanged } from './range.ts';

/** The most key-values that are read between two pauses. Each may need a page from the disk, whose checksum is computed. */
const readsAtOnce = 16;
/** The most bytes that they may have together. */
const bytesAtOnce = 256 * 1024;

/** Reads a range with pauses, during which the store may change. The answer is that of a single revision. */
export function* readMany(
  source: RangeSource,
  request: RangeRequest,
  release = defaultRelease,
): Work<Result<RangeResponse, RpcError>> {
  const opened = source.scan(toOptions(request));
  if (!opened.ok) return { ok: false, error: revisionErrors[opened.error] };
  const scan = opened.value;
  try {
    while (!scan.findSome()) yield;
    const { packed, more } = yield* packScan(scan, request, release);
    return ok({ header: revisionHeader(scan.revision), kvs: [], packed, more, count: scan.count });
  } finally {
    scan.close();
  }
}

/** Reads all key-values of a scan in key order, and closes the scan. */
export function* packAll(scan: Scan, tag: KeyValueTag): Work<PackedField> {
  try {
    while (!scan.findSome()) yield;
    return yield* pack(scan, null, scan.length, tag, unchanged);
  } finally {
    scan.close();
  }
}

/** Reads what a scan has found, in the form that the request asks for. `more` says whether there was more than the request's limit. */
function* packScan(scan: Scan, request: RangeRequest, release: Release): Work<{ packed: PackedField; more: boolean }> {
  const places = yield* orderPlaces(scan, request);
  const length = places === null ? scan.length : places.length;
  const more = request.limit > 0 && length > request.limit;
  const shape = shapeOf(request, release);
  return { packed: yield* pack(scan, places, more ? request.limit : length, keyValueTag.kvs, shape), more };
}

/** Reads the first `count` key-values, in the order of `places`. Null means key order. */
export function* pack(
  scan: Scan,
  places: Uint32Array | null,
  count: number,
  tag: KeyValueTag,
  shape: (kv: EncodedKeyValue) => EncodedKeyValue,
): Work<PackedField> {
  const packed = new PackedField(tag);
  const pace = new ReadingPace(scan.keysAtOnce);
  for (let at = 0; at < count; at++) {
    const kv = scan.read(places === null ? at : (places[at] as number));
    packed.add(shape(kv));
    if (pace.isDue(kv.length)) yield;
  }
  return packed;
}

/** Tells readers of many key-values when to pause. */
export class ReadingPace {
  readonly #keysAtOnce: number;
  #keys = 0;
  #bytes = 0;

  constructor(keysAtOnce: number) {
    this.#keysAtOnce = Math.min(keysAtOnce, readsAtOnce);
  }

  isDue(bytes: number): boolean {
    this.#keys++;
    this.#bytes += bytes;
    if (this.#keys < this.#keysAtOnce && this.#bytes < bytesAtOnce) return false;
    this.#keys = 0;
    this.#bytes = 0;
    return true;
  }
}

/**
 * Returns the positions of the key-values that pass the filter, in the requested order as far as the limit goes. Null means all, in key
 * order.
 */
function* orderPlaces(scan: Scan, request: RangeRequest): Work<Uint32Array | null> {
  const descends = request.sortOrder === sortOrder.descend;
  const column = columnOf(request.sortTarget);
  if (column === null && !descends && !hasFilter(request)) return null;
  const places = new Uint32Array(scan.length);
  const pace = new ReadingPace(scan.keysAtOnce);
  const head = new KeyValueHead();
  const sign = descends ? -1 : 1;
  let count = 0;
  let first = 0;
  for (let place = 0; place < scan.length; place++) {
    const encoded = scan.read(place);
    head.read(encoded, 0, encoded.length);
    if (passesFilter(request, head)) {
      column?.add(head, encoded);
      if (request.limit === 1 && column !== null && sign * column.compare(count, first) < 0) first = count;
      places[count++] = place;
    }
    if (pace.isDue(encoded.length)) yield;
  }
  const passed = places.subarray(0, count);
  if (column === null) return descends ? passed.reverse() : passed;
  // Each client that waits for a lock asks for one key of its queue, which takes no sort.
  if (request.limit === 1) return passed.copyWithin(0, first, first + 1);
  const order = yield* sortInSteps(count, (a, b) => sign * column.compare(a, b));
  for (let at = 0; at < count; at++) order[at] = passed[order[at] as number] as number;
  return order;
}

/** The values by which key-values are sorted, added in key order. */
interface Column {
  add(head: KeyValueHead, encoded: EncodedKeyValue): void;
  compare(a: number, b: number): number;
}

/** Returns null if the sort target is the key, or is unknown to etcd. */
function columnOf(target: number): Column | null {
  switch (target) {
    case sortTarget.version:
      return new NumberColumn((kv) => kv.version);
    case sortTarget.create:
      return new NumberColumn((kv) => kv.createRevision);
    case sortTarget.mod:
      return new NumberColumn((kv) => kv.modRevision);
    case sortTarget.value:
      return new ValueColumn();
    default:
      return null;
  }
}

class NumberColumn implements Column {
  readonly #numbers: number[] = [];
  readonly #numberOf: (kv: KeyValueHead) => number;

  constructor(numberOf: (kv: KeyValueHead) => number) {
    this.#numberOf = numberOf;
  }

  add(kv: KeyValueHead): void {
    this.#numbers.push(this.#numberOf(kv));
  }

  compare(a: number, b: number): number {
    return (this.#numbers[a] as number) - (this.#numbers[b] as number);
  }
}

const valueChunkBytes = 1024 * 1024;

/**
 * A column of values. They are copied, because views of what was read are invalid after a pause. They are in a few large buffers, because
 * there may be a million.
 */
class ValueColumn implements Column {
  readonly #chunks: Buffer[] = [];
  #used = valueChunkBytes;
  readonly #chunkOf: number[] = [];
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];

  add(_: KeyValueHead, encoded: EncodedKeyValue): void {
    const { value } = keyValue.decode(encoded);
    if (this.#chunks.length === 0 || this.#used + value.length > valueChunkBytes) {
      this.#chunks.push(Buffer.allocUnsafeSlow(Math.max(value.length, valueChunkBytes)));
      this.#used = 0;
    }
    const last = this.#chunks.length - 1;
    (this.#chunks[last] as Buffer).set(value, this.#used);
    this.#chunkOf.push(last);
    this.#starts.push(this.#used);
    this.#used += value.length;
    this.#ends.push(this.#used);
  }

  compare(a: number, b: number): number {
    const left = this.#chunks[this.#chunkOf[a] as number] as Buffer;
    const right = this.#chunks[this.#chunkOf[b] as number] as Buffer;
    return left.compare(right, this.#starts[b], this.#ends[b], this.#starts[a], this.#ends[a]);
  }
}
