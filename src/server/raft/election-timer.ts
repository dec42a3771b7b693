/** Counts the ticks until a node campaigns. The time is random, so that nodes seldom campaign together and split the votes (Raft §5.2). */
import type { RaftSettings } from './state.ts';

export class ElectionTimer {
  /** The ticks since the node has heard its leader, voted, or taken its role. */
  elapsed = 0;
  readonly #timeout: number;

  constructor({ electionTicks, random }: RaftSettings) {
    this.#timeout = electionTicks + random.below(electionTicks);
  }

  get left(): number {
    return Math.max(0, this.#timeout - this.elapsed);
  }
}
