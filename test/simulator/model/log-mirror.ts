/** A member's log as its saves describe it, and how far it is on the disk. */
import type { Entry } from '../../../src/etcd/proto/raftpb.ts';

export class LogMirror {
  /** The log begins after this entry. */
  #start: { readonly index: number; readonly term: number };
  #entries: Entry[] = [];
  /** Everything up to this index is synced. */
  durableIndex: number;

  constructor(start: { readonly index: number; readonly term: number }, entries: readonly Entry[]) {
    this.#start = start;
    this.#entries = [...entries];
    this.durableIndex = this.lastIndex;
  }

  get firstIndex(): number {
    return this.#start.index + 1;
  }

  get lastIndex(): number {
    return this.#start.index + this.#entries.length;
  }

  entry(index: number): Entry | null {
    return index < this.firstIndex || index > this.lastIndex ? null : (this.#entries[index - this.firstIndex] ?? null);
  }

  /** Returns null if the entry is not in the log. */
  term(index: number): number | null {
    return index === this.#start.index ? this.#start.term : (this.entry(index)?.term ?? null);
  }

  /** Appends entries, replacing everything from their first index on. */
  append(entries: readonly Entry[]): void {
    const [first] = entries;
    if (first === undefined) return;
    if (first.index !== this.lastIndex + 1) this.#entries.length = first.index - this.#start.index - 1;
    for (const entry of entries) this.#entries.push(entry);
    this.durableIndex = Math.min(this.durableIndex, first.index - 1);
  }

  /** Records that everything up to an entry is on the disk, unless the entry was replaced meanwhile. */
  synced({ index, term }: { readonly index: number; readonly term: number }): void {
    if (this.term(index) === term) this.durableIndex = Math.max(this.durableIndex, index);
  }

  /** Replaces the whole log by a snapshot. */
  replace(start: { readonly index: number; readonly term: number }): void {
    this.#start = start;
    this.#entries = [];
    this.durableIndex = start.index;
  }
}
