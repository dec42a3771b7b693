/** The operations and limits that the protocols with turns share. Pure. */
import type { Operation } from '../model/call.ts';

/** An operation describes only this much of its request. */
export const labelledBytesMax = 8_192;
const labelledCommandsMax = 3;

/** Any step of a login. */
export const connect: Operation = { label: 'connect', access: 'read' };
/** Closes a connection or a statement, which does not count as a call. */
export const quit: Operation = { label: 'quit', access: 'unknown' };

/** Returns the operation of a request with several commands, or null if it has none. */
export function pipelineOf(commands: readonly Operation[]): Operation | null {
  const labels = [...new Set(commands.map(({ label }) => label))];
  if (labels.length === 0) return null;
  const label = labels.slice(0, labelledCommandsMax).join(', ');
  if (commands.some(({ access }) => access === 'write')) return { label, access: 'write' };
  // A pipeline that goes on with a write has the same truncated label.
  const isRead = labels.length < labelledCommandsMax && commands.every(({ access }) => access === 'read');
  return { label, access: isRead ? 'read' : 'unknown' };
}
