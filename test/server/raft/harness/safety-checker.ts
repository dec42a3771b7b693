/** Watches a cluster, and throws as soon as something happens that Raft rules out (Raft, figure 3). */
import type { Entry } from '../../../../src/etcd/proto/raftpb.ts';
import { sizeEntry } from '../../../../src/etcd/proto/raftpb-entry.ts';
import type { MemoryStorage } from '../../../../src/server/raft/log/storage.ts';
import type { RawNode } from '../../../../src/server/raft/raw-node.ts';

/** What the checks read of a node. */
interface WatchedNode {
  readonly id: bigint;
  /** Counts the node's crashes. */
  readonly life: number;
  readonly raw: Pick<RawNode, 'basicStatus'>;
  readonly storage: Pick<MemoryStorage, 'firstIndex' | 'lastIndex' | 'term' | 'entries'>;
}

interface Committed {
  readonly entry: Entry;
  /** The smallest term in which a node knew that the entry was committed. So it was committed in this term or an earlier one. */
  readonly byTerm: number;
}

export class SafetyChecker {
  /** The largest index that any node has known to be committed. */
  committedMax = 1;
  /**
   * The node that led each term, and in which of its lives. If a node forgets in a crash that it led a term, it must not lead that term
   * again.
   */
  readonly #leaders = new Map<number, string>();
  readonly #committed = new Map<number, Committed>();

  /** The number of elections that were won. */
  get elections(): number {
    return this.#leaders.size;
  }

  /**
   * Checks election safety: a term has one leader, in only one of its lives. Checks leader completeness: a leader has everything that was
   * committed before its term.
   */
  observe(node: WatchedNode): void {
    const { term, raftState, commit } = node.raw.basicStatus();
    this.committedMax = Math.max(this.committedMax, commit);
    if (raftState !== 'StateLeader') return;
    const leader = this.#leaders.get(term);
    const candidate = `${node.id} in life ${node.life}`;
    if (leader === candidate) return;
    if (leader !== undefined) throw new Error(`term ${term} has two leaders, ${leader} and ${candidate}`);
    this.#leaders.set(term, candidate);
    this.#checkComplete(node, term);
  }

  /** Checks state machine safety: no two nodes apply different entries at an index, and no node skips an entry. */
  applied(node: WatchedNode, entry: Entry, previous: number): void {
    if (entry.index !== previous + 1) throw new Error(`node ${node.id} applies ${entry.index} after ${previous}`);
    const known = this.#committed.get(entry.index);
    if (known !== undefined && !sameEntry(known.entry, entry))
      throw new Error(`node ${node.id} applies another entry at ${entry.index}`);
    const { term } = node.raw.basicStatus();
    this.#committed.set(entry.index, { entry, byTerm: Math.min(known?.byTerm ?? term, term) });
  }

  /** Checks that reads are linearizable: they see at least what was committed when they began. */
  readAnswered(node: WatchedNode, index: number, least: number): void {
    if (index < least) throw new Error(`node ${node.id} reads at ${index}, though ${least} was committed before`);
  }

  /** Checks log matching: if two logs have an entry with the same term and index, they are equal up to that entry. */
  checkLogs(nodes: readonly WatchedNode[]): void {
    for (const a of nodes) for (const b of nodes) if (a.id < b.id) checkMatching(a, b);
  }

  #checkComplete(node: WatchedNode, term: number): void {
    const first = node.storage.firstIndex();
    const last = node.storage.lastIndex();
    for (const [index, { entry, byTerm }] of this.#committed) {
      if (byTerm >= term || index < first) continue;
      const own = index > last ? null : node.storage.term(index);
      if (own === null || !own.ok || own.value !== entry.term)
        throw new Error(`leader ${node.id} of term ${term} lacks ${index}, which was committed by term ${byTerm}`);
    }
  }
}

function checkMatching(a: WatchedNode, b: WatchedNode): void {
  const from = Math.max(a.storage.firstIndex(), b.storage.firstIndex());
  const to = Math.min(a.storage.lastIndex(), b.storage.lastIndex()) + 1;
  if (from >= to) return;
  const left = a.storage.entries(from, to, Number.POSITIVE_INFINITY);
  const right = b.storage.entries(from, to, Number.POSITIVE_INFINITY);
  if (!left.ok || !right.ok) throw new Error('entries between first and last index are there');
  let matched = false;
  for (let position = to - from - 1; position >= 0; position--) {
    const one = left.value[position];
    const other = right.value[position];
    if (one === undefined || other === undefined) throw new Error('entries between first and last index are there');
    matched ||= one.term === other.term;
    if (matched && !sameEntry(one, other)) throw new Error(`the logs of ${a.id} and ${b.id} differ at ${one.index}`);
  }
}

function sameEntry(a: Entry, b: Entry): boolean {
  if (a === b) return true;
  if (a.type !== b.type || a.term !== b.term || a.index !== b.index || sizeEntry(a) !== sizeEntry(b)) return false;
  return a.data === null || b.data === null ? a.data === b.data : Buffer.compare(a.data, b.data) === 0;
}
