/** Checks the answer that there is no such lease. A client that gets it gives up everything that the lease protects. */
import { decodeLoggedRequest } from '../../../src/etcd/proto/raft-internal.ts';
import { type Entry, entryType } from '../../../src/etcd/proto/raftpb.ts';
import type { RaftChecks } from '../checks/raft-checks.ts';
import { textOf } from '../model/key-history.ts';
import type { StateModel } from '../model/state-model.ts';
import { Violation } from '../violation.ts';

export interface KnownLog {
  readonly model: StateModel;
  readonly raft: Pick<RaftChecks, 'committedAfter'>;
}

/**
 * Must be called after a member has answered that a lease does not exist, of which its client had been told. The entry that ends the lease
 * must be committed by then. Nobody needs to have applied it: the leader answers as soon as the lease is gone, and may lose power before it
 * has finished the entry. If clients use the id again, `askedIndex` is the entry that was committed when the client asked.
 */
export function checkGone({ model, raft }: KnownLog, id: bigint, askedIndex = model.appliedIndex): void {
  const { appliedIndex } = model;
  if (!model.hasLease(id, askedIndex)) return;
  if (!raft.committedAfter(appliedIndex).some((entry) => isEnd(entry, id)))
    throw new Violation('leases', `a client is told that there is no lease ${id}, which has not ended`);
}

function isEnd({ type, data }: Entry, lease: bigint): boolean {
  if (type !== entryType.normal || data === null || data.length === 0) return false;
  const { body } = decodeLoggedRequest(data);
  return body.type === 'leaseRevoke' && body.request.id === lease;
}

/** Checks a list of leases against those that exist after an entry. */
export function checkListed(model: StateModel, index: number, ids: readonly bigint[]): void {
  const [listed, wanted] = [ids, model.leasesAfter(index)].map((some) => [...some].sort().join(', '));
  if (listed !== wanted)
    throw new Violation('leases', `after entry ${index}, ${listed} are listed instead of ${wanted}`);
}

/** Checks that a lease has had exactly these keys at some moment since an entry. */
export function checkKeys(model: StateModel, id: bigint, sinceIndex: number, keys: readonly Uint8Array[]): void {
  const told = keys.map(textOf).sort().join();
  const oldest = model.after(sinceIndex).revision;
  for (let revision = model.keys.newest; revision >= oldest; revision--)
    if (model.keysOfLease(id, revision).join() === told) return;
  throw new Violation('leases', `lease ${id} has not had the keys [${told}] since revision ${oldest}`);
}
