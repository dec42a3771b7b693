/** Keeps the Raft messages that members have reported last, in the order in which they were sent or received. Pure. */
import type { AdminMessage } from '../../etcd/admin-protocol.ts';
import { type MessageFacts, messagesMax } from './model.ts';

/** Returns the messages with others added. `wallMs` is the wall clock at 0 of the clock that messages are reported on. */
export function withMessages(
  known: readonly MessageFacts[],
  reported: readonly AdminMessage[],
  wallMs: number,
): readonly MessageFacts[] {
  const added = reported.map(({ at, ...message }) => ({ ...message, atMs: at + wallMs }));
  const all = [...known, ...added];
  // Reports of different members overlap in time.
  return all.sort((a, b) => a.atMs - b.atMs).slice(-messagesMax);
}
