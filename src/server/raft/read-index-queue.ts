/** Read requests that wait until a quorum confirms that the leader still leads (ReadIndex, thesis 6.4). */
import type { Message } from '../../etcd/proto/raftpb.ts';
import { pendingReadsMax } from './config.ts';

/** A read request and the commit index at its arrival, which the reader has to reach. */
export interface PendingRead {
  readonly request: Message;
  readonly index: number;
}

interface Waiting extends PendingRead {
  /** The nodes that answered the heartbeat with this request's context. The values are always true. */
  readonly acks: Map<bigint, boolean>;
}

/** The most contexts that are remembered after their answers. Members never have that many requests under way. */
const answeredMax = 1_024;

const noAcks: ReadonlyMap<bigint, boolean> = new Map();

/** First in, first out: confirming a request also confirms those before it. Holds at most `pendingReadsMax`. */
export class ReadIndexQueue {
  /** Unconfirmed requests by context, in order of arrival. */
  readonly #waiting = new Map<string, Waiting>();
  #newest: Uint8Array | null = null;
  /** The indexes of the last answers, by context. */
  readonly #answered = new Map<string, number>();

  /**
   * Returns the index with which a context was answered before, or null. A node that repeats a request has lost the answer, which is still
   * correct. If the request were queued again, old heartbeats that carried its context would confirm it, and with it all requests that
   * arrived in between.
   */
  answeredIndex(context: Uint8Array): number | null {
    return this.#answered.get(keyOf(context)) ?? null;
  }

  /** Queues a request. A context that is already queued counts as the same request. Returns false if the queue is full. */
  add(request: Message, index: number): boolean {
    const context = contextOf(request);
    const key = keyOf(context);
    if (this.#waiting.has(key)) return true;
    if (this.#waiting.size >= pendingReadsMax) return false;
    this.#waiting.set(key, { request, index, acks: new Map() });
    this.#newest = context;
    return true;
  }

  /** Records that `from` answered a heartbeat with this context. Returns all nodes that did. */
  acknowledge(from: bigint, context: Uint8Array): ReadonlyMap<bigint, boolean> {
    const waiting = this.#waiting.get(keyOf(context));
    if (waiting === undefined) return noAcks;
    waiting.acks.set(from, true);
    return waiting.acks;
  }

  /** Removes and returns the request with this context and all before it, in order. Returns none if the context is not queued. */
  takeThrough(context: Uint8Array): readonly PendingRead[] {
    const last = keyOf(context);
    if (!this.#waiting.has(last)) return [];
    const taken: PendingRead[] = [];
    for (const [key, read] of this.#waiting) {
      taken.push(read);
      this.#waiting.delete(key);
      this.#answered.set(key, read.index);
      if (key === last) break;
    }
    for (const key of this.#answered.keys()) {
      if (this.#answered.size <= answeredMax) break;
      this.#answered.delete(key);
    }
    if (this.#waiting.size === 0) this.#newest = null;
    return taken;
  }

  /** Returns the context of the newest request, whose confirmation confirms all of them, or null if there is none. */
  newestContext(): Uint8Array | null {
    return this.#newest;
  }

  clear(): void {
    this.#waiting.clear();
    this.#answered.clear();
    this.#newest = null;
  }
}

const noContext = new Uint8Array(0);

/** Returns the context that identifies a read request. */
export function contextOf(request: Message): Uint8Array {
  return request.entries[0]?.data ?? noContext;
}

function keyOf(context: Uint8Array): string {
  return Buffer.from(context.buffer, context.byteOffset, context.length).toString('latin1');
}
