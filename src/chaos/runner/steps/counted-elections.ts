/**
 * Detects two `wait: new-leader` steps that pass on one election with a command between them. That command was probably
 * meant to cause another election, but only a fault renews the baseline. Pure.
 */

import { followedLeaders, withNewLeader } from '../../../supervisor/observe/cluster-progress.ts';
import type { Observation } from '../../../supervisor/observe/model.ts';

export class CountedElections {
  /** Identifies the elections on which the last wait has passed. */
  #counted: string | null = null;
  /** The line of the last command since that wait. */
  #commandLine: number | null = null;

  commandStarted(line: number): void {
    this.#commandLine = line;
  }

  /** Records that a wait has passed on this observation. Returns a warning if it has reused an election. */
  count(now: Observation): string | undefined {
    const elections = withNewLeader(now).flatMap((cluster) =>
      followedLeaders(cluster).map(({ name, term }) => {
        // Without terms, only the time distinguishes two elections of one member.
        const change = cluster.events.findLast(({ type }) => type === 'leader-changed');
        return `${name} ${term ?? change?.atMs}`;
      }),
    );
    const isReused = elections.length > 0 && elections.join() === this.#counted;
    const line = this.#commandLine;
    this.#counted = elections.join();
    this.#commandLine = null;
    if (!isReused || line === null) return undefined;

    const advice = 'use a fault step to require another election, or wait: leader if none is expected';
    return `wait: new-leader has passed on the same election as before the command in line ${line} (${advice})`;
  }
}
