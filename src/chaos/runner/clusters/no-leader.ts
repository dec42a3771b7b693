/** Decides whether a declared cluster that starts without a leader has a bug, or only a role query that finds none. Pure. */

import { quorumOf } from '../../../base/algorithms/quorum.ts';
import { listed } from '../../../base/text/english.ts';
import type { Member } from '../../../supervisor/observe/model.ts';

/** What the members of one cluster were seen to do while they were awaited. */
export class CampaignLog {
  readonly #firstTerms = new Map<string, number>();
  readonly #candidates = new Set<string>();
  #members: readonly string[] = [];

  note(members: readonly Member[]): void {
    this.#members = members.map(({ name }) => name);
    for (const { name, member } of members) {
      const { role, term } = member;
      if (role === 'candidate' || role === 'pre-candidate') this.#candidates.add(name);
      // A winner that is not recognized keeps its term, and so do its followers.
      if (term !== null && !this.#firstTerms.has(name)) this.#firstTerms.set(name, term);
      if (term !== null && term > (this.#firstTerms.get(name) ?? term) + risesMin) this.#candidates.add(name);
    }
  }

  get members(): readonly string[] {
    return this.#members;
  }

  /** Returns what shows that the members try to elect a leader. Null unless a majority has campaigned. */
  get evidence(): string | null {
    const names = this.#members.filter((name) => this.#candidates.has(name));
    return names.length < quorumOf(this.#members.length) ? null : `${listed(names, 'and')} campaigned`;
  }
}

/** Without a pattern for candidates, a term must rise by more than the first elections explain. */
const risesMin = 3;
