/** The data of entries that Raft does not have yet. It waits for the driver's next pass, or for a leader that can take it. */
import type { Raft } from '../../raft/raft.ts';

export class QueuedProposals {
  #queued: Uint8Array[] = [];
  /** Proposals that no client waits for any more. The next hand-over removes all of them at once. */
  readonly #withdrawn = new Set<Uint8Array>();
  /** The size in bytes at which proposals are divided among several MsgProps, so that each stays below the limits of its receivers. */
  readonly #messageBytesMax: number;

  constructor(messageBytesMax: number) {
    this.#messageBytesMax = messageBytesMax;
  }

  get isEmpty(): boolean {
    return this.#queued.length === 0;
  }

  add(data: Uint8Array): void {
    this.#queued.push(data);
  }

  /** Marks a proposal to be removed. Returns false if nothing is queued, so that there is nothing to remove. */
  withdraw(data: Uint8Array): boolean {
    if (this.#queued.length === 0) return false;
    this.#withdrawn.add(data);
    return true;
  }

  /** Removes those proposals that are still queued, and returns them. */
  drop(proposals: ReadonlySet<Uint8Array>): ReadonlySet<Uint8Array> {
    const dropped = new Set(this.#queued.filter((data) => proposals.has(data)));
    if (dropped.size > 0) this.#queued = this.#queued.filter((data) => !dropped.has(data));
    return dropped;
  }

  /** Removes what was withdrawn. */
  tidy(): void {
    if (this.#withdrawn.size === 0) return;
    this.#queued = this.#queued.filter((data) => !this.#withdrawn.has(data));
    this.#withdrawn.clear();
  }

  /** Hands the queue to Raft, in order, as far as Raft takes it. */
  handTo(raft: Raft): void {
    let from = 0;
    while (from < this.#queued.length) {
      let bytes = 0;
      let to = from;
      while (to < this.#queued.length && (to === from || bytes < this.#messageBytesMax)) {
        bytes += this.#queued[to]?.length ?? 0;
        to++;
      }
      const isWhole = from === 0 && to === this.#queued.length;
      // During a transfer, as without a leader, proposals wait here. A later pass tries again, until their clients time out.
      if (!raft.propose(isWhole ? this.#queued : this.#queued.slice(from, to))) break;
      from = to;
    }
    if (from > 0) this.#queued = from === this.#queued.length ? [] : this.#queued.slice(from);
  }
}
