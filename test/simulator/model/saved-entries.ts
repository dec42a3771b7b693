/**
 * All entries that any member has ever saved. This checks log matching: entries with the same term and index are identical, and so are
 * those before them.
 */
import type { Entry } from '../../../src/etcd/proto/raftpb.ts';
import { Violation } from '../violation.ts';
import type { LogMirror } from './log-mirror.ts';

interface Saved {
  readonly entry: Entry;
  /** The term of the entry before it, or null if that was not in the log. */
  readonly previousTerm: number | null;
}

export class SavedEntries {
  /** By index, one for each term. */
  readonly #saved: Saved[][] = [];

  /** Checks an entry that a member saves. It must already be in the member's log. */
  add(name: string, log: LogMirror, entry: Entry): void {
    const previousTerm = log.term(entry.index - 1);
    const saved = this.#saved[entry.index] ?? [];
    this.#saved[entry.index] = saved;
    const other = saved.find((one) => one.entry.term === entry.term);
    if (other === undefined) saved.push({ entry, previousTerm });
    else if (
      !isSame(other.entry, entry) ||
      (other.previousTerm ?? previousTerm) !== (previousTerm ?? other.previousTerm)
    )
      throw new Violation('log matching', `${name} has another entry ${entry.index} of term ${entry.term}`);
  }
}

export function isSame(a: Entry, b: Entry): boolean {
  if (a === b) return true;
  if (a.type !== b.type || a.term !== b.term || a.index !== b.index) return false;
  if (a.data === null || b.data === null) return (a.data?.length ?? 0) === (b.data?.length ?? 0);
  return Buffer.compare(a.data, b.data) === 0;
}
