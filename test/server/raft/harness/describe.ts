/** Prints entries, messages and Readys like the transcripts of etcd-io/raft do. */
import { goQuoteBytes } from '../../../../src/base/go/quote.ts';
import {
  type ConfChangeSingle,
  type ConfState,
  confChangeType,
  type Entry,
  entryType,
  type HardState,
  type Message,
  type Snapshot,
} from '../../../../src/etcd/proto/raftpb.ts';
import { confChange, confChangeV2 } from '../../../../src/etcd/proto/raftpb-tables.ts';
import { messageTypeName } from '../../../../src/server/raft/describe.ts';
import type { Ready } from '../../../../src/server/raft/ready.ts';
import { hex, localAppendThread, localApplyThread, none } from '../../../../src/server/raft/types.ts';
import { id } from './arguments.ts';

export function describeReady(ready: Ready): string {
  let text = '';
  if (ready.softState !== null) text += `Lead:${ready.softState.lead} State:${ready.softState.raftState}\n`;
  if (ready.hardState !== null) text += `HardState ${describeHardState(ready.hardState)}\n`;
  if (ready.readStates.length > 0) {
    const states = ready.readStates.map((state) => `{${state.index} [${state.requestContext.join(' ')}]}`);
    text += `ReadStates [${states.join(' ')}]\n`;
  }
  if (ready.entries.length > 0) text += `Entries:\n${describeEntries(ready.entries)}`;
  if (ready.snapshot !== null) text += `Snapshot ${describeSnapshot(ready.snapshot)}\n`;
  if (ready.committedEntries.length > 0) text += `CommittedEntries:\n${describeEntries(ready.committedEntries)}`;
  if (ready.messages.length > 0) text += `Messages:\n${ready.messages.map((m) => `${describeMessage(m)}\n`).join('')}`;
  return text === '' ? '<empty Ready>' : `Ready MustSync=${ready.mustSync}:\n${text}`;
}

export function describeEntries(entries: readonly Entry[]): string {
  return entries.map((entry) => `${describeEntry(entry)}\n`).join('');
}

export function describeMessage(m: Message, indent = ''): string {
  let text = `${indent}${describeTarget(m.from)}->${describeTarget(m.to)} ${messageTypeName(m.type)}`;
  text += ` Term:${m.term} Log:${m.logTerm}/${m.index}`;
  if (m.reject) text += ` Rejected (Hint: ${m.rejectHint})`;
  if (m.commit !== 0) text += ` Commit:${m.commit}`;
  if (m.vote !== none) text += ` Vote:${m.vote}`;
  const [first] = m.entries;
  if (m.entries.length === 1 && first !== undefined) text += ` Entries:[${describeEntry(first)}]`;
  else if (m.entries.length > 1)
    text += ` Entries:[${m.entries.map((entry) => `\n${indent}  ${describeEntry(entry)}`).join('')}\n${indent}]`;
  if (m.snapshot !== null && m.snapshot.metadata.index !== 0)
    text += `\n${indent}  Snapshot: ${describeSnapshot(m.snapshot)}`;
  if (m.responses.length > 0) {
    const responses = m.responses.map((response) => `\n${describeMessage(response, `${indent}  `)}`);
    text += ` Responses:[${responses.join('')}\n${indent}]`;
  }
  return text;
}

function describeHardState({ term, vote, commit }: HardState): string {
  return `Term:${term}${vote === none ? '' : ` Vote:${vote}`} Commit:${commit}`;
}

function describeSnapshot({ metadata }: Snapshot): string {
  return `Index:${metadata.index} Term:${metadata.term} ConfState:${describeConfState(metadata.confState)}`;
}

function describeConfState(state: ConfState): string {
  const list = (ids: readonly bigint[]): string => `[${ids.join(' ')}]`;
  return (
    `Voters:${list(state.voters)} VotersOutgoing:${list(state.votersOutgoing)} ` +
    `Learners:${list(state.learners)} LearnersNext:${list(state.learnersNext)} AutoLeave:${state.autoLeave}`
  );
}

function describeTarget(id: bigint): string {
  if (id === none) return 'None';
  if (id === localAppendThread) return 'AppendThread';
  return id === localApplyThread ? 'ApplyThread' : hex(id);
}

const noBytes = new Uint8Array(0);

function describeEntry({ type, term, index, data }: Entry): string {
  const bytes = data ?? noBytes;
  const head = `${term}/${index}`;
  switch (type) {
    case entryType.normal:
      return `${head} EntryNormal ${goQuoteBytes(bytes)}`;
    case entryType.confChange: {
      const { type: changeType, nodeId } = confChange.decode(bytes);
      return `${head} EntryConfChange ${describeChanges([{ type: changeType, nodeId }])}`;
    }
    case entryType.confChangeV2: {
      const changes = describeChanges(confChangeV2.decode(bytes).changes);
      return `${head} EntryConfChangeV2${changes === '' ? '' : ` ${changes}`}`;
    }
  }
}

const changeLetters = 'vrul';

/** Uses the letters of the change types: v(oter), r(emove), u(pdate), l(earner). */
function describeChanges(changes: readonly ConfChangeSingle[]): string {
  return changes.map(({ type, nodeId }) => `${changeLetters[type] ?? 'unknown'}${nodeId}`).join(' ');
}

/** Parses `v1 l2 r3 u4`. */
export function parseChanges(text: string): ConfChangeSingle[] {
  return (text.match(/\S+/g) ?? []).map((word) => {
    const type = Object.values(confChangeType).find((one) => word.startsWith(changeLetters.charAt(one)));
    if (type === undefined) throw new Error(`${word} is no change`);
    return { type, nodeId: id(word.slice(1)) };
  });
}
