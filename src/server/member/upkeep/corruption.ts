/**
 * Compares the hashes of members (etcd server/etcdserver/corrupt.go). Equal histories have equal hashes if they cover the same revisions
 * and were compacted at the same revision. If one of these differs, the hashes cannot be compared. Pure.
 */

import { quorumOf } from '../../../base/algorithms/quorum.ts';
import type { KvHash } from '../../mvcc/store-types.ts';
import type { KvHashReport } from '../api.ts';
import type { PeerHash, PeerHashError } from '../peers.ts';

/** What a member that starts learns from a peer. Only `hashDiffers` shows that one of the two is corrupt. */
export type StartFinding = 'agrees' | 'hashDiffers' | 'otherCompaction' | PeerHashError;

export function findingAtStart(own: KvHashReport, { answer }: PeerHash): StartFinding {
  if (!answer.ok) return answer.error;
  if (answer.value.hash === own.hash) return 'agrees';
  return answer.value.compactRevision === own.compactRevision ? 'hashDiffers' : 'otherCompaction';
}

/** A member that may be corrupt, and the sign of it. */
export interface Suspicion {
  readonly id: bigint;
  readonly type: 'ownHashChanged' | 'revisionAhead' | 'compactRevisionAhead' | 'hashDiffers';
}

/**
 * The periodic check of a leader. It has hashed its keys (`before`), asked the peers, confirmed that it still leads, and hashed its keys
 * again (`after`). No member can be ahead of `after`.
 */
export function suspicions(
  localId: bigint,
  before: KvHashReport,
  after: KvHashReport,
  peers: readonly { readonly id: bigint; readonly hash: KvHashReport }[],
): Suspicion[] {
  const found: Suspicion[] = [];
  const isSameState = before.hashRevision === after.hashRevision && before.compactRevision === after.compactRevision;
  if (isSameState && before.hash !== after.hash) found.push({ id: localId, type: 'ownHashChanged' });
  for (const { id, hash } of peers) {
    if (hash.currentRevision > after.currentRevision) found.push({ id, type: 'revisionAhead' });
    if (hash.compactRevision > after.compactRevision) found.push({ id, type: 'compactRevisionAhead' });
    if (hash.compactRevision === before.compactRevision && hash.hash !== before.hash)
      found.push({ id, type: 'hashDiffers' });
  }
  return found;
}

export type CompactHashVerdict =
  /** All peers have the leader's hash. */
  | { readonly type: 'equal' }
  /** All peers that could be compared have the leader's hash. */
  | { readonly type: 'incomplete'; readonly checked: number }
  /** A minority has a different hash. */
  | { readonly type: 'differ'; readonly groups: readonly HashGroup[] }
  /** There is no majority, so nobody knows which hash is right. */
  | { readonly type: 'undecidable'; readonly groups: readonly HashGroup[] };

/** Members with the same hash. */
export interface HashGroup {
  readonly hash: number;
  readonly ids: readonly bigint[];
}

/** Compares the hash of a compaction on the leader with those on the peers. */
export function compareCompactHashes(
  leaderId: bigint,
  leaderHash: KvHash,
  peers: readonly PeerHash[],
): CompactHashVerdict {
  const groups = new Map<number, bigint[]>([[leaderHash.hash, [leaderId]]]);
  let checked = 0;
  for (const { id, answer } of peers) {
    if (!answer.ok || answer.value.compactRevision !== leaderHash.compactRevision) continue;
    checked++;
    groups.set(answer.value.hash, [...(groups.get(answer.value.hash) ?? []), id]);
  }
  if (groups.size === 1) return checked === peers.length ? { type: 'equal' } : { type: 'incomplete', checked };
  const quorum = quorumOf(peers.length + 1);
  const all = [...groups].map(([hash, ids]) => ({ hash, ids }));
  const minority = all.filter(({ ids }) => ids.length < quorum);
  return minority.length < all.length ? { type: 'differ', groups: minority } : { type: 'undecidable', groups: all };
}
