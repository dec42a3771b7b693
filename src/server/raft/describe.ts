/** Names and texts that Raft's log lines are made of, spelled as etcd-io/raft spells them. */
import type { ConfChange, ConfChangeV2, ConfState, MessageType } from '../../etcd/proto/raftpb.ts';
import { confChangeTransitionNames, confChangeTypeNames, messageTypeNames } from '../../etcd/proto/raftpb-tables.ts';

/** The number of message types. A type on the wire that is not below this is invalid. */
export const messageTypeCount = messageTypeNames.length;

/** Returns the name in log lines, such as `MsgApp`. */
export function messageTypeName(type: MessageType): string {
  return messageTypeNames[type];
}

/** Formats a ConfChange like Go's `%v`. */
export function formatConfChange(change: ConfChange): string {
  const type = confChangeTypeNames[change.type];
  return `{${type} ${change.nodeId} ${formatBytes(change.context)} ${change.id}}`;
}

/** Formats a ConfChangeV2 like Go's `%v`. */
export function formatConfChangeV2(change: ConfChangeV2): string {
  const changes = change.changes.map((single) => `{${confChangeTypeNames[single.type]} ${single.nodeId}}`);
  return `{${confChangeTransitionNames[change.transition]} [${changes.join(' ')}] ${formatBytes(change.context)}}`;
}

/** Formats a ConfState like Go's `%v`. */
export function formatConfState(state: ConfState): string {
  const lists = [state.voters, state.learners, state.votersOutgoing, state.learnersNext];
  return `{${lists.map((ids) => `[${ids.join(' ')}]`).join(' ')} ${state.autoLeave}}`;
}

function formatBytes(bytes: Uint8Array | null): string {
  return `[${bytes === null ? '' : bytes.join(' ')}]`;
}
