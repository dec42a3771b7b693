/** Watches what the nodes of a cluster send and apply, and throws as soon as something happens that Raft rules out (Raft, figure 3). */
import {
  type ConfState,
  confChangeType,
  type Entry,
  entryType,
  type Message,
  messageType,
  type SnapshotMetadata,
} from '../../../../src/etcd/proto/raftpb.ts';
import { confChange } from '../../../../src/etcd/proto/raftpb-tables.ts';
import type { Work } from './cluster-node.ts';

export type Members = Pick<ConfState, 'voters' | 'learners'>;

/** An entry that a node has applied. */
interface Committed {
  readonly term: number;
  readonly content: string;
  /** The term of that node. The entry was committed in this term or an earlier one. */
  readonly byTerm: number;
  readonly members: Members;
}

export class SafetyChecker {
  /** How much has happened. A run without these proves nothing. */
  readonly counts = { elections: 0, entries: 0, reads: 0, snapshots: 0, changes: 0, transfers: 0 };
  /** The largest index that any node has known to be committed. */
  #committedMax = 1;
  /** The node that led each term, and in which of its lives. */
  readonly #leaders = new Map<number, string>();
  /** The candidate of each vote that was sent, by term and voter. */
  readonly #votes = new Map<string, bigint>();
  /** Each entry that was sent, with the term of the one before it, by its term and index. */
  readonly #sent = new Map<string, string>();
  readonly #committed: Committed[] = [];
  readonly #lives = new Map<bigint, number>();
  /** The last entry that each node has applied in its present life. */
  readonly #applied = new Map<bigint, number>();
  /** What was committed when each read began, by its number. */
  readonly #reads: number[] = [];

  constructor(founders: Members) {
    this.#committed[1] = { term: 1, content: '', byTerm: 1, members: founders };
  }

  /** The members after the newest entry that any node has applied. */
  get members(): Members {
    return this.#entryAt(this.#committed.length - 1).members;
  }

  /** Returns whether a node has applied an entry with this text. */
  hasApplied(id: bigint, text: string): boolean {
    const content = contentOf({ type: entryType.normal, data: Buffer.from(text) });
    return this.#committed.slice(0, (this.#applied.get(id) ?? 0) + 1).some((entry) => entry.content === content);
  }

  /** Returns the context for a read that begins now. */
  beginRead(): Uint8Array {
    return Buffer.from(String(this.#reads.push(this.#committedMax) - 1));
  }

  crashed(id: bigint): void {
    this.#lives.set(id, (this.#lives.get(id) ?? 0) + 1);
    this.#applied.delete(id);
  }

  worked(id: bigint, { messages, installed, applied, reads, leads, term, committed }: Work): void {
    if (leads) this.#leads(id, term);
    for (const snapshot of installed) this.#installed(id, snapshot);
    for (const entry of applied) this.#applies(id, entry, term);
    for (const message of messages) this.#sends(id, message);
    for (const { context, index } of reads) {
      const least = this.#reads[Number(Buffer.from(context ?? []).toString())] ?? Number.POSITIVE_INFINITY;
      if (index < least) throw new Error(`node ${id} reads at ${index}, though ${least} was committed before`);
      this.counts.reads++;
    }
    this.#committedMax = Math.max(this.#committedMax, committed);
  }

  /** Checks election safety. A node that has forgotten in a crash that it led a term must not lead it again. */
  #leads(id: bigint, term: number): void {
    const leader = `${id} in life ${this.#lives.get(id) ?? 0}`;
    if (!this.#leaders.has(term)) this.counts.elections++;
    if (!agrees(this.#leaders, term, leader)) throw new Error(`term ${term} has two leaders`);
  }

  #sends(id: bigint, message: Message): void {
    const { type, term, to, reject } = message;
    if (type === messageType.vote || (type === messageType.voteResp && !reject)) {
      if (!agrees(this.#votes, `${term}/${id}`, type === messageType.vote ? id : to))
        throw new Error(`node ${id} votes twice in term ${term}`);
    } else if (type === messageType.timeoutNow) this.counts.transfers++;
    else if (type === messageType.app) {
      this.#leads(id, term);
      this.#checkAppend(message);
    }
  }

  /** Checks log matching, and leader completeness: a leader has everything that was committed before its term. */
  #checkAppend({ from, term, index, logTerm, entries }: Message): void {
    let termBefore = logTerm;
    for (const entry of entries) {
      if (!agrees(this.#sent, `${entry.term}/${entry.index}`, `${termBefore} ${contentOf(entry)}`))
        throw new Error(`two logs have entry ${entry.index} of term ${entry.term}, and differ up to it`);
      termBefore = entry.term;
    }
    for (const own of [{ index, term: logTerm }, ...entries]) {
      const committed = this.#committed[own.index];
      if (committed !== undefined && committed.byTerm < term && committed.term !== own.term)
        throw new Error(`leader ${from} of term ${term} lacks the committed entry ${own.index}`);
    }
  }

  /** Checks state machine safety: no two nodes apply different entries at an index, and no node skips an entry. */
  #applies(id: bigint, entry: Entry, byTerm: number): void {
    const { index, term } = entry;
    const previous = this.#applied.get(id) ?? index - 1;
    if (index !== previous + 1) throw new Error(`node ${id} applies ${index} after ${previous}`);
    this.#applied.set(id, index);
    const content = contentOf(entry);
    if (index === this.#committed.length) {
      this.#committed.push({ term, content, byTerm, members: membersAfter(this.members, entry) });
      this.counts[entry.type === entryType.normal ? 'entries' : 'changes']++;
    }
    const known = this.#entryAt(index);
    if (known.term !== term || known.content !== content) throw new Error(`node ${id} applies another entry ${index}`);
  }

  #installed(id: bigint, { index, term, confState }: SnapshotMetadata): void {
    const known = this.#entryAt(index);
    if (index <= (this.#applied.get(id) ?? 0)) throw new Error(`node ${id} goes back to a snapshot at ${index}`);
    if (known.term !== term || textOf(known.members) !== textOf(confState))
      throw new Error(`node ${id} installs a snapshot that is not the state after entry ${index}`);
    this.#applied.set(id, index);
    this.counts.snapshots++;
  }

  #entryAt(index: number): Committed {
    const entry = this.#committed[index];
    if (entry === undefined) throw new Error(`no node has applied the entries before ${index}`);
    return entry;
  }
}

/** Notes the first value of a key. Returns whether `value` is that one. */
function agrees<Key, Value>(known: Map<Key, Value>, key: Key, value: Value): boolean {
  if (!known.has(key)) known.set(key, value);
  return known.get(key) === value;
}

function contentOf({ type, data }: Pick<Entry, 'type' | 'data'>): string {
  return `${type} ${Buffer.from(data ?? []).toString('hex')}`;
}

function textOf({ voters, learners }: Members): string {
  return `${[...voters].sort()} and ${[...learners].sort()}`;
}

function membersAfter(members: Members, entry: Entry): Members {
  if (entry.type === entryType.normal || entry.data === null) return members;
  const { type, nodeId } = confChange.decode(entry.data);
  if (nodeId === 0n || type === confChangeType.updateNode) return members;
  const listed = (ids: readonly bigint[], isIn: boolean) => [
    ...ids.filter((id) => id !== nodeId),
    ...(isIn ? [nodeId] : []),
  ];
  return {
    voters: listed(members.voters, type === confChangeType.addNode),
    learners: listed(members.learners, type === confChangeType.addLearnerNode),
  };
}
