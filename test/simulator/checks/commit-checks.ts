/** Checks that a leader commits what it knows a quorum to have (Raft, figure 2). Otherwise clients would wait for the next write. */
import type { RaftView } from '../../../src/server/member/consensus/raft-view.ts';
import { Violation } from '../violation.ts';

export class CommitChecks {
  readonly #termOf: (id: bigint, index: number) => number | null;

  /** `termOf` returns the term of an entry in a member's log, or null if the member has not saved it. */
  constructor(termOf: (id: bigint, index: number) => number | null) {
    this.#termOf = termOf;
  }

  /** Must be called after everything that a member does. */
  observe(id: bigint, name: string, { role, term, committed, lastIndex, voters, matchOf }: RaftView): void {
    // A leader that was removed leaves what follows its removal to the next one.
    if (role !== 'leader' || committed === lastIndex || !voters.includes(id)) return;
    const matches = voters.map(matchOf);
    const isOfQuorum = (index: number): boolean =>
      matches.filter((other) => other >= index).length * 2 > matches.length;
    let match = committed;
    for (const index of matches) if (index > match && isOfQuorum(index)) match = index;
    // Entries of earlier terms have to wait for one of this term (Raft §5.4.2).
    if (match > committed && this.#termOf(id, match) === term)
      throw new Violation('progress', `${name} does not commit entry ${match}, which it knows a quorum to have`);
  }
}
