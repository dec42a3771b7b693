/**
 * Prints a run for people. Time goes down, and each machine has a column. A message has one line where it is sent and one where it arrives.
 */
import { type Message, messageType } from '../../src/etcd/proto/raftpb.ts';

/** Something that happened on a machine, or to the whole cluster. */
export interface TraceEvent {
  readonly atMs: number;
  /** Null if it concerns the whole cluster. */
  readonly machine: number | null;
  readonly text: string;
  /** Messages are shown only near the end. */
  readonly isMessage: boolean;
}

const columnWidth = 34;
const timeWidth = 10;

/** Prints all events except messages, and the messages among the last `messagesMax` events. */
export function diagram(events: readonly TraceEvent[], names: readonly string[], messagesMax: number): string[] {
  const from = events.length - messagesMax;
  const shown = events.filter((event, at) => !event.isMessage || at >= from);
  const used = names.flatMap((_, machine) => (shown.some((event) => event.machine === machine) ? [machine] : []));
  const row = (time: string, cells: readonly string[]): string =>
    `${time.padStart(timeWidth)}  ${cells.map((cell) => cell.padEnd(columnWidth)).join('')}`.trimEnd();
  return [
    row(
      'ms',
      used.map((machine) => names[machine] ?? ''),
    ),
    ...shown.map(({ atMs, machine, text }) => {
      const time = atMs.toFixed(1);
      if (machine === null) return `${time.padStart(timeWidth)}  ── ${text}`;
      return row(
        time,
        used.map((column) => (column === machine ? fitted(text) : '')),
      );
    }),
  ];
}

function fitted(text: string): string {
  return text.length < columnWidth ? text : `${text.slice(0, columnWidth - 2)}…`;
}

const typeNames = new Map<number, string>(Object.entries(messageType).map(([name, type]) => [type, name]));

/** Describes a message. "app t3 5/2 +2 c4" is a MsgApp of term 3 with two entries after entry 5 of term 2, where 4 is committed. */
export function describeMessage({ type, term, index, logTerm, entries, commit, reject }: Message): string {
  const parts = [typeNames.get(type) ?? String(type), `t${term}`];
  if (index > 0) parts.push(logTerm > 0 ? `${index}/${logTerm}` : String(index));
  if (entries.length > 0) parts.push(`+${entries.length}`);
  if (commit > 0) parts.push(`c${commit}`);
  if (reject) parts.push('rejected');
  return parts.join(' ');
}
