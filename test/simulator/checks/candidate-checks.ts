/**
 * Checks that only voters campaign, and count votes by the newest configuration that is committed. A learner may lack most of the log, and a
 * removed member belongs to no quorum.
 */
import type { RaftView } from '../../../src/server/member/consensus/raft-view.ts';
import { Violation } from '../violation.ts';

export class CandidateChecks {
  /** The members that campaign or lead. */
  readonly #active = new Set<bigint>();

  /**
   * Must be called after everything that a member does. `voters` are those that the member knows, `committed` those after the last entry that
   * it knows to be committed. They count only when it begins to campaign, because it may learn of changes later.
   */
  observe(
    id: bigint,
    name: string,
    { role, term, firstIndex }: RaftView,
    appliedIndex: number,
    voters: readonly bigint[],
    committed: readonly bigint[],
  ): void {
    if (role === 'follower') this.#active.delete(id);
    else if (!this.#active.has(id)) {
      this.#active.add(id);
      if (!voters.includes(id))
        throw new Violation('election safety', `${name} is a ${role} in term ${term}, and no voter`);
      if (appliedIndex < firstIndex - 1)
        throw new Violation('election safety', `${name} campaigns before it has installed its snapshot`);
      if (role !== 'leader' && voters !== committed && voters.join() !== committed.join())
        throw new Violation('election safety', `${name} campaigns before it has applied a change of the voters`);
    }
  }
}
