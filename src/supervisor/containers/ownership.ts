/** Decides from the requests of an entry's clients which containers the entry owns. Pure. */
import { type Container, isAlive } from './container.ts';

/** A request for the output or the exit of a container. */
export interface Attachment {
  /** The container at the time of the request. */
  readonly container: Container;
  readonly isByCompose: boolean;
  isOpen(): boolean;
}

/**
 * A client that runs a container in the foreground attaches before it starts it, so as to miss no output. `run -d` and
 * `up -d` only start, and `logs`, `exec` and `attach` do not start.
 *
 * `compose up` only attaches to a container that is already running, but stops it when it exits. It subscribes to the
 * engine's events, whereas `compose attach` waits for the one container. If a container of its services is recreated
 * from elsewhere, it requests the logs of the successor, and stops that too. `compose logs` has not attached before.
 */
export class Ownership {
  readonly #attachments = new Map<string, Attachment>();
  readonly #awaited = new Set<string>();
  #followers: readonly Attachment[] = [];
  /** The subscriptions of Compose to events, each with the services to which it was attached then. */
  readonly #subscriptions: { readonly services: readonly string[]; isOpen(): boolean }[] = [];

  attached(attachment: Attachment): void {
    this.#attachments.set(attachment.container.id, attachment);
  }

  waited({ id }: Container): void {
    this.#awaited.add(id);
  }

  /** Call this for each `attach`, `logs` and `wait`. */
  followed(attachment: Attachment): void {
    this.#followers = [...this.#followers.filter(({ isOpen }) => isOpen()), attachment];
  }

  composeSubscribed(isOpen: () => boolean): void {
    const services = this.#attachedByCompose.flatMap(({ composeService }) => composeService ?? []);
    this.#subscriptions.push({ services, isOpen });
  }

  /** Whether a request to start the container, which is in this state, makes it the entry's. */
  ownsByStart(container: Container): boolean {
    return !isAlive(container) && this.#attachments.get(container.id)?.isOpen() === true;
  }

  /** The running containers that `compose up` has taken over. */
  get adopted(): readonly Container[] {
    const services = this.#subscriptions.flatMap((subscription) =>
      subscription.isOpen() ? subscription.services : [],
    );
    const successors = this.#followers
      .flatMap(({ container, isByCompose, isOpen }) => (isByCompose && isOpen() ? container : []))
      .filter(({ composeService }) => services.some((service) => service === composeService));
    return [...(this.#subscriptions.length > 0 ? this.#attachedByCompose : []), ...successors].filter(isAlive);
  }

  /** The ids of the containers whose output or exit a client still waits for, whoever owns them. */
  get followedIds(): ReadonlySet<string> {
    return new Set(this.#followers.flatMap(({ container, isOpen }) => (isOpen() ? container.id : [])));
  }

  get #attachedByCompose(): readonly Container[] {
    return [...this.#attachments.values()].flatMap(({ container, isByCompose, isOpen }) =>
      isByCompose && isOpen() && !this.#awaited.has(container.id) ? container : [],
    );
  }

  /** The containers that `run --rm` has created and attached to. The engine removes them only if they start. */
  get disposable(): readonly Container[] {
    return [...this.#attachments.values()]
      .map(({ container }) => container)
      .filter(({ state, isAutoRemoved }) => state === 'created' && isAutoRemoved);
  }
}
