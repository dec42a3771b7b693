/**
 * Keeps client programs running for the reads of a sequence. A step with `reads` goes on after 100 ms, and a program
 * may need a second to start, so the read of a new client would come after the state that the sequence has built for
 * the read.
 */
import { once } from 'node:events';
import type { Client } from './client.ts';

/** A sequence may leave one read at a member waiting while it sends the next. */
export const readersPerNode = 2;

export class Readers {
  readonly #idle = new Set<Client>();
  #startMs = 0;

  /**
   * Starts the program with a read of `key`, and calls `onStarted` when the read has ended. Then offers the client to
   * `lend`, and resolves when `signal` aborts. The caller closes the client.
   */
  async keep(client: Client, key: string, signal: AbortSignal, onStarted: () => void): Promise<void> {
    const { call, return: returnMs } = await client.ask({ type: 'read', key }, 'steps');
    if (client.isConnected) {
      this.#idle.add(client);
      this.#startMs = Math.max(this.#startMs, returnMs - call);
    }
    onStarted();
    if (!signal.aborted) await once(signal, 'abort');
    this.#idle.delete(client);
  }

  /** Returns null if no client at this node is idle. `signal` must be the signal that `keep` has got. */
  lend<T>(node: string, signal: AbortSignal, use: (client: Client) => Promise<T>): Promise<T> | null {
    const client = this.#idleAt(node);
    if (client === undefined) return null;
    this.#idle.delete(client);
    return use(client).finally(() => {
      if (client.isConnected && !signal.aborted) this.#idle.add(client);
    });
  }

  /** Returns how long the next read at this node will wait for its program to start. */
  startMsAt(node: string): number {
    return this.#idleAt(node) === undefined ? this.#startMs : 0;
  }

  #idleAt(node: string): Client | undefined {
    return [...this.#idle].find((client) => client.node.name === node);
  }
}
