/** Reads a range in the chunks of KV.RangeStream, all at one revision. The store may change between two chunks, and may be replaced. */

import type { Work } from '../../base/async/work.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { RpcError } from '../../etcd/grpc/status.ts';
import { type RangeRequest, type RangeResponse, revisionHeader, sortTarget } from '../../etcd/proto/etcdserverpb-kv.ts';
import { keyValue } from '../../etcd/proto/mvccpb.ts';
import { keyValueTag } from '../../etcd/proto/packed-field.ts';
import type { Release } from '../../etcd/releases.ts';
import { applyRange } from './kv.ts';
import { pack } from './long-range.ts';
import { type RangeSource, revisionErrors, shapeOf } from './range.ts';

/** The number of keys in the first chunk, as in etcd. */
const firstChunkKeys = 10;

export class RangeChunks {
  readonly #request: RangeRequest;
  readonly #wantedBytes: number;
  readonly #release: Release;
  #from: Uint8Array;
  /** The most keys in the next chunk. As in etcd, a negative limit asks for everything in one. */
  #keys: number;
  #sent = 0;
  /** The store's revision when the first chunk was read, or 0 before that. */
  #began = 0;

  /** The request must have no filters, and must not descend. Chunks grow or shrink until they have about `wantedBytes`. */
  constructor(request: RangeRequest, wantedBytes: number, release: Release) {
    this.#request = request;
    this.#wantedBytes = wantedBytes;
    this.#release = release;
    this.#from = request.key;
    this.#keys = request.limit < 0 ? Number.POSITIVE_INFINITY : firstChunkKeys;
  }

  /** Reads the next chunk. The last one is the only one with a header. If the work is given up, the same chunk is the next one. */
  *next(source: RangeSource): Work<Result<RangeResponse, RpcError>> {
    // Another order needs all keys at once. etcd sorts each chunk by itself, so that keys repeat or get lost.
    if (this.#request.sortTarget !== sortTarget.key) return yield* applyRange(source, this.#request, this.#release);
    const { rangeEnd, countOnly, limit, revision: wanted } = this.#request;
    const left = limit > 0 ? limit - this.#sent : Number.POSITIVE_INFINITY;
    const keys = Math.min(this.#keys, left);
    const revision = wanted > 0 ? wanted : this.#began;
    // One key more shows whether the range goes on.
    const opened = source.scan({ key: this.#from, rangeEnd, revision, countOnly, limit: keys + 1 });
    if (!opened.ok) return err(revisionErrors[opened.error]);
    const scan = opened.value;
    try {
      this.#began ||= scan.revision;
      // Only the last chunk counts the rest of the range. If each did, the time would grow with the square of the keys.
      while (!scan.findSome() && (keys === left || scan.length <= keys)) yield;
      const more = scan.length > keys;
      const shape = shapeOf(this.#request, this.#release);
      const packed = yield* pack(scan, null, Math.min(scan.length, keys), keyValueTag.kvs, shape);
      if (!more || keys === left)
        return ok({ header: revisionHeader(this.#began), kvs: [], packed, more, count: this.#sent + scan.count });
      this.#from = Uint8Array.from(keyValue.decode(scan.read(keys)).key);
      this.#sent += keys;
      this.#keys = nextChunkKeys(keys, packed.bytes, this.#wantedBytes);
      return ok({ header: null, kvs: [], packed, more: false, count: 0 });
    } finally {
      scan.close();
    }
  }
}

/** Returns etcd's number of keys for the chunk after one of `keys` keys and `bytes` bytes. */
function nextChunkKeys(keys: number, bytes: number, wantedBytes: number): number {
  if (bytes < wantedBytes / 2) return keys * 2;
  return bytes > wantedBytes * 2 ? Math.max(1, Math.floor(keys / 2)) : keys;
}
