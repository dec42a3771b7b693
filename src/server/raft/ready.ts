/** The work that a node asks of its driver, gathered since the last time. */
import {
  changedMessage,
  type Entry,
  emptyHardState,
  type HardState,
  type Message,
  messageType,
  newMessage,
  type Snapshot,
} from '../../etcd/proto/raftpb.ts';
import type { Raft } from './raft.ts';
import { localAppendThread, localApplyThread, type ReadState, type SoftState } from './types.ts';

/**
 * A batch of work. Without asynchronous storage writes the driver stores `snapshot`, `entries` and `hardState`, in one durable write if
 * `mustSync`, sends `messages`, applies `committedEntries`, and then calls `advance`. A leader may send its messages while the write is
 * under way. A follower must not: its responses promise what is being written.
 *
 * With asynchronous storage writes, `messages` also holds everything to store or apply, addressed to the local targets. Each of those
 * messages carries the `responses` to deliver when it is done. `advance` is not called.
 */
export interface Ready {
  /** Null if nothing changed. */
  readonly softState: SoftState | null;
  /** Null if nothing changed. */
  readonly hardState: HardState | null;
  /** Reads that may proceed once their index is applied. */
  readonly readStates: readonly ReadState[];
  /** Entries to append to stable storage. They replace everything from their first index on. */
  readonly entries: readonly Entry[];
  /** The snapshot that replaces all of stable storage. It is stored before any entries. */
  readonly snapshot: Snapshot | null;
  /** Entries to apply to the application's state, in order. */
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /**
   * Whether there are entries or a vote to write, so that the write must be durable before anything depends on it. A snapshot must always
   * be durable, whatever this says.
   */
  readonly mustSync: boolean;
}

/** The state that the last Ready reported, for comparison. */
export interface Reported {
  readonly softState: SoftState;
  readonly hardState: HardState;
}

/** Builds a Ready without side effects on the node. */
export function gatherReady(raft: Raft, reported: Reported): Ready {
  const { log } = raft;
  const asynchronous = raft.config.asyncStorageWrites;
  const { term, vote } = reported.hardState;
  const hardState = hardStateChanged(raft, reported.hardState) ? raft.hardState() : null;
  const entries = log.unstable.nextEntries();
  const snapshot = log.unstable.nextSnapshot();
  const committedEntries = log.nextCommitted(!asynchronous);
  return {
    softState: softStateChange(raft, reported.softState),
    hardState,
    readStates: raft.readStates,
    entries,
    snapshot,
    committedEntries,
    messages: asynchronous
      ? withLocalMessages(raft, { hardState, entries, snapshot, committedEntries })
      : withHeldBackMessages(raft),
    mustSync: entries.length > 0 || raft.vote !== vote || raft.term !== term,
  };
}

/**
 * Reorders the messages of an asynchronous Ready so that a candidate asks for votes only once its own term and vote are durable. Otherwise
 * it could win by the votes of others, crash, forget the term, and lead it again with another log. The asynchronous mode of etcd-io/raft
 * allows that; etcd itself saves first.
 */
export function askingAfterSave(messages: readonly Message[]): readonly Message[] {
  const requests = messages.filter(({ type }) => type === messageType.vote);
  if (requests.length === 0) return messages;
  return messages
    .filter(({ type }) => type !== messageType.vote)
    .map((message) =>
      message.type === messageType.storageAppend
        ? changedMessage(message, { responses: [...message.responses, ...requests] })
        : message,
    );
}

/** Returns whether `gatherReady` would return any work. */
export function isReady(raft: Raft, reported: Reported): boolean {
  const { log } = raft;
  return (
    raft.messages.length > 0 ||
    raft.messagesAfterAppend.length > 0 ||
    raft.readStates.length > 0 ||
    log.unstable.hasNext ||
    log.unstable.nextSnapshot() !== null ||
    log.hasNextCommitted(!raft.config.asyncStorageWrites) ||
    softStateChange(raft, reported.softState) !== null ||
    hardStateChanged(raft, reported.hardState)
  );
}

/** Returns the messages that tell this node, after the write of `ready`, that it is done. */
export function responsesAfterWrite(raft: Raft, ready: Pick<Ready, 'snapshot' | 'committedEntries'>): Message[] {
  const responses: Message[] = [];
  for (const message of raft.messagesAfterAppend) if (message.to === raft.id) responses.push(message);
  const stored = appendResponse(raft, ready.snapshot);
  if (stored !== null) responses.push(stored);
  if (ready.committedEntries.length > 0) responses.push(applyResponse(raft, ready.committedEntries));
  return responses;
}

function softStateChange(raft: Raft, reported: SoftState): SoftState | null {
  if (raft.lead === reported.lead && raft.state === reported.raftState) return null;
  return { lead: raft.lead, raftState: raft.state };
}

function hardStateChanged(raft: Raft, reported: HardState): boolean {
  return raft.log.committed !== reported.commit || raft.term !== reported.term || raft.vote !== reported.vote;
}

/** Adds the held-back messages. With synchronous writes the driver sends after writing, so they may go along. */
function withHeldBackMessages(raft: Raft): readonly Message[] {
  const { messages, messagesAfterAppend } = raft;
  if (messagesAfterAppend.length === 0) return messages;
  const all = messages.slice();
  for (const message of messagesAfterAppend) if (message.to !== raft.id) all.push(message);
  return all;
}

type Writes = Pick<Ready, 'hardState' | 'entries' | 'snapshot' | 'committedEntries'>;

function withLocalMessages(raft: Raft, writes: Writes): readonly Message[] {
  const { messages, messagesAfterAppend } = raft;
  const local: Message[] = [];
  const { entries, hardState, snapshot, committedEntries } = writes;
  if (entries.length > 0 || hardState !== null || snapshot !== null || messagesAfterAppend.length > 0) {
    const stored = appendResponse(raft, snapshot);
    const responses = stored === null ? messagesAfterAppend : [...messagesAfterAppend, stored];
    const { term, vote, commit } = hardState ?? emptyHardState;
    const rest = { term, vote, commit, entries, snapshot, responses };
    local.push(newMessage(messageType.storageAppend, raft.id, localAppendThread, rest));
  }
  if (committedEntries.length > 0) {
    const responses = [applyResponse(raft, committedEntries)];
    const rest = { entries: committedEntries, responses };
    local.push(newMessage(messageType.storageApply, raft.id, localApplyThread, rest));
  }
  return local.length === 0 ? messages : [...messages, ...local];
}

/**
 * Returns a report on everything written so far: this batch, and those before it that are still under way, because writes are done in
 * order. Its term lets the node recognise an outdated report. Returns null if there is nothing unstable to report on.
 */
function appendResponse(raft: Raft, snapshot: Snapshot | null): Message | null {
  const { log } = raft;
  const unstable = log.unstable.length > 0;
  if (!unstable && snapshot === null) return null;
  const last = unstable ? log.lastId() : { term: 0, index: 0 };
  const rest = { term: raft.term, index: last.index, logTerm: last.term, snapshot };
  return newMessage(messageType.storageAppendResp, localAppendThread, raft.id, rest);
}

function applyResponse(raft: Raft, entries: readonly Entry[]): Message {
  return newMessage(messageType.storageApplyResp, localApplyThread, raft.id, { entries });
}
