/**
 * Proposals that a fault has held back on their way to the leader. If the client has given up meanwhile, they must not be proposed any
 * more.
 */
import { type Entry, type Message, messageType } from '../../etcd/proto/raftpb.ts';

/**
 * Returns the message with only those proposals for which somebody waits, or null if none is left. Other messages are returned unchanged.
 */
export function awaitedPart(message: Message, isAwaited: (entry: Entry) => boolean): Message | null {
  if (message.type !== messageType.prop) return message;
  const entries = message.entries.filter(isAwaited);
  if (entries.length === 0) return null;
  return entries.length === message.entries.length ? message : { ...message, entries };
}
