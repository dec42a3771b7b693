/**
 * Finds the containers that a client was creating when its process was stopped. A `docker run` that ends between its
 * requests to create and to attach leaves a container that nothing else connects to the process.
 */
import type { Exchange } from './engine-socket.ts';

export class InterruptedCreations {
  /** The connections by their `isOpen`, each with the response to its last request to create a container. */
  readonly #connections = new Map<() => boolean, Exchange['responded'] | null>();
  #isStopping = false;

  onRequest({ path, isOpen, responded }: Exchange): void {
    if (!this.#isStopping && !this.#connections.has(isOpen)) {
      this.#forgetClosed();
      this.#connections.set(isOpen, null);
    }
    if (path === '/containers/create' && this.#connections.has(isOpen)) this.#connections.set(isOpen, responded);
  }

  /** Call this before the clients get a signal. Clients that have exited, or connect later, are not interrupted. */
  onStop(): void {
    if (!this.#isStopping) this.#forgetClosed();
    this.#isStopping = true;
  }

  /** Each resolves to the id of a container when the engine has responded, or to null if it has created none. */
  get ids(): readonly Promise<string | null>[] {
    return this.#isStopping
      ? [...this.#connections.values()].flatMap((response) => response?.then(createdId) ?? [])
      : [];
  }

  #forgetClosed(): void {
    for (const isOpen of this.#connections.keys()) if (!isOpen()) this.#connections.delete(isOpen);
  }
}

/** Returns the id in the response to a request that creates a container, or null if it has created none. */
export function createdId(response: Buffer | null): string | null {
  return /"Id":\s*"([\da-f]+)"/.exec(response?.toString() ?? '')?.[1] ?? null;
}
