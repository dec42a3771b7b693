/** Decides from the requests of an entry's clients which containers the entry owns. Pure. */
import { type Container, isAlive } from './container.ts';

export interface Attachment {
  /** The container when the client attached. */
  readonly container: Container;
  readonly isByCompose: boolean;
  isOpen(): boolean;
}

/**
 * A client that runs a container in the foreground attaches before it starts it, so as to miss no output. `run -d` and
 * `up -d` only start, and `logs`, `exec` and `attach` do not start.
 *
 * `compose up` only attaches to a container that is already running, but stops it when it exits. It subscribes to the
 * engine's events, whereas `compose attach` waits for the one container.
 */
export class Ownership {
  readonly #attachments = new Map<string, Attachment>();
  readonly #awaited = new Set<string>();
  #composeHasEvents = false;

  attached(attachment: Attachment): void {
    this.#attachments.set(attachment.container.id, attachment);
  }

  waited({ id }: Container): void {
    this.#awaited.add(id);
  }

  composeSubscribed(): void {
    this.#composeHasEvents = true;
  }

  /** Whether a request to start the container, which is in this state, makes it the entry's. */
  ownsByStart(container: Container): boolean {
    return !isAlive(container) && this.#attachments.get(container.id)?.isOpen() === true;
  }

  /** The running containers that `compose up` has taken over. */
  get adopted(): readonly Container[] {
    return [...this.#attachments.values()].flatMap(({ container, isByCompose, isOpen }) =>
      isByCompose && this.#composeHasEvents && isAlive(container) && isOpen() && !this.#awaited.has(container.id)
        ? container
        : [],
    );
  }

  /** The containers that `run --rm` has created and attached to. The engine removes them only if they start. */
  get disposable(): readonly Container[] {
    return [...this.#attachments.values()]
      .map(({ container }) => container)
      .filter(({ state, isAutoRemoved }) => state === 'created' && isAutoRemoved);
  }
}
