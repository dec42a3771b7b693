/** Finds messages that no node sends. Raft trusts its peers, but a stray request to the peer port must not stop a node or damage its log. */
import { ProtoError } from '../../etcd/proto/codec.ts';
import { confChangeType, type Entry, entryType, type Message, messageType } from '../../etcd/proto/raftpb.ts';
import { confChange } from '../../etcd/proto/raftpb-tables.ts';

/** Returns what is wrong with a message to the node `id`, or null. */
export function flawOf(message: Message, id: bigint): string | null {
  const { type, from, term, entries, snapshot } = message;
  // These requests keep their first sender when they are passed on, so they may come back to it.
  const isRequest = type === messageType.prop || type === messageType.readIndex || type === messageType.transferLeader;
  if (from === 0n || (from === id && !isRequest)) return 'it is from no other node';
  if (term === 0 && !isRequest) return 'it has no term';
  switch (type) {
    case messageType.app:
      return isSequence(message) ? null : 'its entries do not follow each other';
    case messageType.prop:
      return entries.every(canBeApplied) ? null : 'it proposes an entry that nobody can apply';
    case messageType.readIndex:
    case messageType.readIndexResp:
      return entries.length === 1 ? null : 'it does not name one read';
    case messageType.snap:
      return snapshot?.metadata.confState.votersOutgoing.length === 0 ? null : 'it has no snapshot of an etcd cluster';
    default:
      return null;
  }
}

function isSequence({ index, logTerm, entries, term }: Message): boolean {
  let lastIndex = index;
  let lastTerm = logTerm;
  for (const entry of entries) {
    if (entry.index !== ++lastIndex || entry.term < lastTerm) return false;
    lastTerm = entry.term;
  }
  return lastTerm <= term;
}

function canBeApplied({ type, data }: Entry): boolean {
  if (type !== entryType.confChange) return type === entryType.normal;
  try {
    return Object.values(confChangeType).includes(confChange.decode(data ?? new Uint8Array(0)).type);
  } catch (error) {
    if (error instanceof ProtoError) return false;
    throw error;
  }
}
