/**
 * Tells members apart that share a process. A scope knows the connections that its member has accepted, and gets the exceptions that its
 * member does not catch, so that a crash ends one member instead of all.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

type OnCrash = (error: unknown, origin: string) => void;

/** The scope whose member has caused the code that runs now. */
const current = new AsyncLocalStorage<MemberScope | null>();

export class MemberScope {
  readonly #accepted = new Set<Socket>();
  /** Null once the scope is closed. */
  #onCrash: OnCrash | null;

  /** Must be called once in a process that runs members. `elsewhere` gets the uncaught exceptions that no member has caused. */
  static install(elsewhere: (error: unknown) => void): void {
    process.on('uncaughtException', (error: unknown, origin) => {
      const scope = current.getStore() ?? null;
      if (scope === null) elsewhere(error);
      else scope.#onCrash?.(error, origin);
    });
    subscribe('net.server.socket', (message) => {
      const scope = current.getStore() ?? null;
      if (scope !== null) scope.#accept((message as { readonly socket: Socket }).socket); // as Node documents this channel
    });
  }

  constructor(onCrash: OnCrash) {
    this.#onCrash = onCrash;
  }

  /** Runs `work` in this scope, with everything that it starts. */
  run<T>(work: () => T): T {
    return current.run(this, work);
  }

  /** Breaks the accepted connections, and all that follow. What the member still throws is dropped, because it has ended. */
  close(): void {
    this.#onCrash = null;
    for (const socket of this.#accepted) socket.destroy();
  }

  #accept(socket: Socket): void {
    this.#accepted.add(socket);
    socket.once('close', () => this.#accepted.delete(socket));
    // Node makes an accepted socket outside of every context, so what arrives on it would belong to nobody.
    socket.prependListener('data', () => current.enterWith(this));
    if (this.#onCrash === null) socket.destroy();
  }
}

/** Runs `work` in no member's scope. A member calls its host process through this. */
export function outsideMembers<T>(work: () => T): T {
  return current.run(null, work);
}
