/**
 * Reads keys at every node for the final reads, a few keys at once while the store copes with that.
 *
 * The checkers judge the last read of a key at each node, so a read that fails only through concurrency must not be the
 * last. Each round therefore reads its first key alone. If a concurrent read then has another outcome at its node, such
 * as a timeout or a refusal, those keys are read again, and from then on one key at a time.
 */
import type { Client } from './client.ts';
import type { Attempt } from './plan.ts';

/** One client of each node. It reads one key at a time. */
export type Lane = readonly Pick<Client, 'ask' | 'close'>[];
/** No client is in two lanes, and all have the nodes in the same order. */
export type Lanes = readonly [Lane, ...Lane[]];

export interface KeyReads {
  readonly key: string;
  readonly reads: readonly Attempt[];
  /** Whether every node has been asked, and has given a definite response. */
  readonly isComplete: boolean;
}

export class KeyReader {
  /** The time of the concurrent reads that were discarded. The store is not to blame for it. */
  lostMs = 0;
  #lanes: Lanes;
  readonly #runningMs: () => number;

  constructor(lanes: Lanes, runningMs: () => number) {
    this.#lanes = lanes;
    this.#runningMs = runningMs;
  }

  /** One round: yields the reads of each key, in order. Rejects as `Client.ask` does. */
  async *read(keys: readonly string[]): AsyncGenerator<KeyReads> {
    const [lane] = this.#lanes;
    const unread = [...keys];
    let answering = lane;
    for (let key = unread.shift(); key !== undefined; key = unread.shift()) {
      const reads = await readAt(answering, key);
      // A silent node would cost a timeout for each key.
      answering = answering.filter((_, at) => reads[at]?.outcome !== 'unknown');
      const isComplete = answering.length === lane.length;
      yield { key, reads, isComplete };
      if (!isComplete) await this.#keepOneLane();
      while (this.#lanes.length > 1 && unread.length > 0) {
        const batch = await this.#readAtOnce(unread, reads);
        unread.splice(0, batch.length);
        yield* batch;
      }
    }
  }

  /** Reads one of the first keys in each lane. Resolves to no reads if an outcome differs from that in `alone`. */
  async #readAtOnce(keys: readonly string[], alone: readonly Attempt[]): Promise<readonly KeyReads[]> {
    const startMs = this.#runningMs();
    const batch = await Promise.all(
      this.#lanes.flatMap((lane, at) => {
        const key = keys[at];
        return key === undefined ? [] : readAt(lane, key).then((reads) => ({ key, reads, isComplete: true }));
      }),
    );
    if (batch.every(({ reads }) => reads.every(({ outcome }, at) => outcome === alone[at]?.outcome))) return batch;
    await this.#keepOneLane();
    this.lostMs += this.#runningMs() - startMs;
    return [];
  }

  /** Closes the other clients, because a store may serve only one connection at a time. */
  async #keepOneLane(): Promise<void> {
    const [first, ...others] = this.#lanes;
    this.#lanes = [first];
    await Promise.all(others.flat().map((client) => client.close()));
  }
}

function readAt(lane: Lane, key: string): Promise<Attempt[]> {
  return Promise.all(lane.map((client) => client.ask({ type: 'read', key }, 'final')));
}
