/**
 * Majority quorums: the index, and the vote, on which more than half of a set of voters agree.
 *
 * An empty set agrees with everything (index ∞, vote won). A joint quorum with one empty half therefore behaves like the other half.
 */

/** `pending` means that votes not yet cast can still turn the outcome either way. */
export type VoteResult = 'pending' | 'lost' | 'won';

/**
 * Returns the largest index that a majority has reached. `acked` holds what each voter has acknowledged, 0 for one that has not answered.
 * It is sorted in place: the caller reuses it as scratch space, because this runs once for every append response.
 */
export function majorityIndex(acked: number[]): number {
  const size = acked.length;
  if (size === 0) return Number.POSITIVE_INFINITY;
  for (let i = 1; i < size; i++) {
    const value = acked[i] as number; // i < size
    let hole = i;
    while (hole > 0 && (acked[hole - 1] as number) > value) {
      acked[hole] = acked[hole - 1] as number; // hole - 1 >= 0
      hole--;
    }
    acked[hole] = value;
  }
  const quorum = Math.floor(size / 2) + 1;
  return acked[size - quorum] as number; // quorum is in [1, size]
}

/** Counts the votes of `voters`. Votes of others are ignored. A voter without an entry has not voted. */
export function majorityVote(voters: readonly bigint[], votes: ReadonlyMap<bigint, boolean>): VoteResult {
  let granted = 0;
  let missing = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  return majorityOutcome(voters.length, granted, missing);
}

/** Returns the outcome for `size` voters of which `granted` voted yes and `missing` have not voted. */
export function majorityOutcome(size: number, granted: number, missing: number): VoteResult {
  if (size === 0) return 'won';
  const quorum = Math.floor(size / 2) + 1;
  if (granted >= quorum) return 'won';
  return granted + missing >= quorum ? 'pending' : 'lost';
}

/** Formats voters as log lines show them, such as `(1 2 3)`. Ids are decimal here, as in etcd. */
export function formatVoters(voters: readonly bigint[]): string {
  return `(${voters.join(' ')})`;
}
