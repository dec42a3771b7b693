/**
 * Detects two waits for a new leader that pass on one election. Only a fault renews the baseline of such a wait, so the
 * second wait passes at once if a command between the waits has failed to cause another election. Pure.
 */

import { followedLeaders, withNewLeader } from '../../../supervisor/observe/cluster-progress.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';
import type { Span } from '../../result/result.ts';

export class CountedElections {
  /** When the first wait passed on each election, by a key for the election. */
  readonly #countedMs = new Map<string, number>();

  /**
   * Records that a wait has passed on this observation. Returns true if earlier waits had passed on all the
   * observation's elections before this wait began. Waits that overlap may share an election.
   */
  isReused(now: Observation, { fromMs, toMs }: Span): boolean {
    const elections = withNewLeader(now).flatMap((cluster) =>
      followedLeaders(cluster).map(({ name, term }) => {
        // Without terms, or after a restore, only the time distinguishes two elections of one member.
        const change = cluster.events.findLast((event) => event.type === 'leader-changed' && event.from !== event.to);
        return `${name} ${term} ${change?.atMs}`;
      }),
    );
    const isCounted = (key: string) => (this.#countedMs.get(key) ?? Number.POSITIVE_INFINITY) <= fromMs;
    const isReused = elections.length > 0 && elections.every(isCounted);
    for (const key of elections) if (!this.#countedMs.has(key)) this.#countedMs.set(key, toMs);
    return isReused;
  }
}
