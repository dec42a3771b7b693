/**
 * Finds the leases that the unapplied end of a leader's log revokes, and then grants again with the same id. Entries name a lease only by
 * its id. So whatever the leader added now about the lease that it knows, its expiry or a checkpoint, would hit the new one.
 */
import { ProtoError } from '../../../etcd/proto/codec.ts';
import { decodeInternalRequest, type InternalBody } from '../../../etcd/proto/raft-internal.ts';
import { type Entry, entryType } from '../../../etcd/proto/raftpb.ts';
import type { ConsensusApi } from '../consensus/api.ts';

export interface ReplacedLeasesPorts {
  readonly consensus: Pick<ConsensusApi, 'entriesFrom'>;
  readonly state: { appliedIndex(): number };
}

/** Larger entries are not decoded. Grants and revocations have two numbers and the name of a user. */
const entryBytesMax = 4_096;

export class ReplacedLeases {
  readonly #ports: ReplacedLeasesPorts;
  /** The last entry that was read. None is read twice. */
  #readIndex = 0;
  /** The unapplied revocations by lease, oldest first. `isReplaced`: a grant follows this revocation or an earlier one. */
  readonly #revoked = new Map<bigint, { readonly index: number; isReplaced: boolean }>();

  constructor(ports: ReplacedLeasesPorts) {
    this.#ports = ports;
  }

  /** The answer holds until the next entry is appended, so it must be used in the same turn. */
  has(id: bigint): boolean {
    this.#readLog();
    return this.#revoked.get(id)?.isReplaced === true;
  }

  /** Returns whether an unapplied entry revokes the lease, whether or not a grant follows. */
  isRevoked(id: bigint): boolean {
    this.#readLog();
    return this.#revoked.has(id);
  }

  #readLog(): void {
    const appliedIndex = this.#ports.state.appliedIndex();
    for (const [revoked, { index }] of this.#revoked) {
      if (index > appliedIndex) break;
      this.#revoked.delete(revoked);
    }
    for (const entry of this.#ports.consensus.entriesFrom(Math.max(this.#readIndex, appliedIndex) + 1))
      this.#read(entry);
  }

  /** Must be called when this member stops leading, because another leader may replace the entries. */
  forget(): void {
    this.#readIndex = 0;
    this.#revoked.clear();
  }

  #read(entry: Entry): void {
    this.#readIndex = entry.index;
    const body = bodyOf(entry);
    if (body?.type !== 'leaseRevoke' && body?.type !== 'leaseGrant') return;
    const { id } = body.request;
    const earlier = this.#revoked.get(id);
    if (body.type === 'leaseRevoke') {
      this.#revoked.delete(id);
      this.#revoked.set(id, { index: entry.index, isReplaced: earlier?.isReplaced === true });
    } else if (earlier !== undefined) earlier.isReplaced = true;
  }
}

function bodyOf({ type, data }: Entry): InternalBody | null {
  if (type !== entryType.normal || data === null || data.length > entryBytesMax) return null;
  try {
    return decodeInternalRequest(data).body;
  } catch (error) {
    if (error instanceof ProtoError) return null;
    throw error;
  }
}
