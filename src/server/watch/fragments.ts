/** Divides responses that are too large, for clients that allow it (etcd server/etcdserver/api/v3rpc/watch.go, sendFragments). */
import type { EncodedEvents } from './encoded-events.ts';

/** The size of the field `fragment`, which counts for every part. */
const fragmentFieldBytes = 2;

/**
 * Returns the events in parts, so that each response is smaller than `bytesMax` unless a single event is too large. `headBytes` is the size of
 * everything before the events.
 */
export function fragmentsOf(events: EncodedEvents, headBytes: number, bytesMax: number): readonly Uint8Array[] {
  const { bytes, ends, skipped } = events;
  if (headBytes + bytes.length < bytesMax || events.count < 2) return [bytes];
  const fragments: Uint8Array[] = [];
  const roomBytes = bytesMax - headBytes - fragmentFieldBytes;
  const firstStart = ends[skipped - 1] ?? 0;
  let start = firstStart;
  for (let next = skipped; next < ends.length;) {
    next++;
    while (next < ends.length && (ends[next] as number) - start < roomBytes) next++;
    const end = ends[next - 1] as number;
    fragments.push(bytes.subarray(start - firstStart, end - firstStart));
    start = end;
  }
  return fragments;
}
