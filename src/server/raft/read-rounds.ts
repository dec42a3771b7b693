/**
 * The reads that wait at a leader (thesis §6.4). A leader may have been deposed without knowing. So it notes its commit index, and answers
 * only when a quorum has accepted a heartbeat that it sent after that. Each such round has a number, which the followers send back.
 */
import type { Entry } from '../../etcd/proto/raftpb.ts';

export interface Read {
  readonly from: bigint;
  /** Identifies the read for the node that has asked. It goes back unchanged. */
  readonly entry: Entry;
}

export interface Round {
  readonly number: number;
  /** The commit index when the round began. */
  readonly index: number;
  readonly reads: readonly Read[];
}

/** Further reads are dropped while so many wait. Their nodes ask again. */
const waitingMax = 4_096;
const contextBytes = 8;

export class ReadRounds {
  /** The number of the last round that has begun. */
  latest = 0;
  /** The reads for the next round. They cannot join one that has begun: its answers may have been given before they came. */
  #arrived: Read[] = [];
  /** The rounds that are not confirmed yet, oldest first. */
  readonly #rounds: Round[] = [];
  #waiting = 0;

  get hasArrivals(): boolean {
    return this.#arrived.length > 0;
  }

  get isAsking(): boolean {
    return this.#rounds.length > 0;
  }

  add(read: Read): void {
    if (this.#waiting === waitingMax) return;
    this.#waiting++;
    this.#arrived.push(read);
  }

  /** Begins a round for all reads that have arrived. */
  begin(committed: number): void {
    this.#rounds.push({ number: ++this.latest, index: committed, reads: this.#arrived });
    this.#arrived = [];
  }

  /** Returns the context for heartbeats. Every heartbeat asks for the latest round, which makes up for lost ones. */
  context(): Uint8Array | null {
    if (!this.isAsking) return null;
    const context = Buffer.allocUnsafe(contextBytes);
    context.writeDoubleBE(this.latest);
    return context;
  }

  /** Returns the number of the round that an answer with this context confirms, or 0. It confirms all earlier ones as well. */
  numberIn(context: Uint8Array | null): number {
    if (context?.length !== contextBytes) return 0;
    const number = new DataView(context.buffer, context.byteOffset).getFloat64(0);
    return number <= this.latest ? number : 0;
  }

  /** Removes and returns the rounds up to one that a quorum has confirmed. */
  takeUpTo(number: number): Round[] {
    const open = this.#rounds.findIndex((round) => round.number > number);
    const rounds = this.#rounds.splice(0, open === -1 ? this.#rounds.length : open);
    for (const { reads } of rounds) this.#waiting -= reads.length;
    return rounds;
  }
}
