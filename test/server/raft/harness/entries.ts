/** Makes entries for tests. */
import { type Entry, entryType } from '../../../../src/etcd/proto/raftpb.ts';
import type { RaftLogger } from '../../../../src/server/raft/types.ts';

/** Makes an entry whose data are its term, its index and an optional text. */
export function entry(index: number, term: number, text = ''): Entry {
  return { type: entryType.normal, term, index, data: Buffer.from(`${term}/${index}${text}`) };
}

/** Makes the entries from `from` up to, but not including, `to`. All have the same term. */
export function entries(from: number, to: number, term: number): Entry[] {
  return Array.from({ length: Math.max(to - from, 0) }, (_, position) => entry(from + position, term));
}

/** Makes a logger that keeps lines of level info and above. */
export function recordingLogger(): RaftLogger & { readonly lines: string[] } {
  const lines: string[] = [];
  const keep = (text: string): void => {
    lines.push(text);
  };
  return { debugEnabled: false, debug() {}, info: keep, warning: keep, error: keep, lines };
}
