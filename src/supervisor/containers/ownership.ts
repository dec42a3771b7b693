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
 *
 * Such containers are only borrowed, as is one with which Compose replaces a running container of the user's. Compose
 * stops them on a signal, but not if it exits by itself.
 */
export class Ownership {
  readonly #attachments = new Map<string, Attachment>();
  readonly #awaited = new Set<string>();
  #followers: readonly Attachment[] = [];
  /** The subscriptions of Compose to events, each with the services to which it was attached then. */
  readonly #subscriptions: { readonly services: readonly string[]; isOpen(): boolean }[] = [];
  /** The services whose running container was not the entry's when Compose stopped it. */
  readonly #borrowedServices = new Set<string>();
  /** The containers that the entry has started. */
  readonly #started = new Set<string>();

  attached(attachment: Attachment): void {
    this.#attachments.set(attachment.container.id, attachment);
  }

  /** Call this with each newer state of a container. Another client may start one to which Compose has attached. */
  inspected(container: Container): void {
    const attachment = this.#attachments.get(container.id);
    if (attachment !== undefined) this.#attachments.set(container.id, { ...attachment, container });
  }

  /** The ids of the containers to which a running Compose has attached before they ran. */
  get unstartedIds(): readonly string[] {
    return this.#attachedByCompose.flatMap((container) => (isAlive(container) ? [] : container.id));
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

  /** Call this for a request to stop the container, which is in this state. */
  stopped(container: Container): void {
    const { composeService } = container;
    if (composeService !== null && isAlive(container) && this.isBorrowed(container))
      this.#borrowedServices.add(composeService);
  }

  /** Call this for a request to start the container, which is in this state. Returns whether that makes it the entry's. */
  started(container: Container): boolean {
    const isOwned = !isAlive(container) && this.#attachments.get(container.id)?.isOpen() === true;
    if (isOwned) this.#started.add(container.id);
    return isOwned;
  }

  /** Whether the container is the user's again if its client exits by itself. */
  isBorrowed({ id, composeService }: Container): boolean {
    return !this.#started.has(id) || this.#borrowedServices.has(composeService ?? '');
  }

  /** Whether a `compose up` still runs that has attached to containers. */
  get isComposeUp(): boolean {
    return this.#subscriptions.some(({ services, isOpen }) => services.length > 0 && isOpen());
  }

  /** The running containers that `compose up` has taken over. */
  get adopted(): readonly Container[] {
    const services = this.#subscriptions.flatMap((subscription) =>
      subscription.isOpen() ? subscription.services : [],
    );
    const successors = this.#followers
      .flatMap(({ container, isByCompose, isOpen }) => (isByCompose && isOpen() ? container : []))
      .filter(({ composeService }) => services.some((service) => service === composeService));
    const isSubscribed = this.#subscriptions.some(({ isOpen }) => isOpen());
    return [...(isSubscribed ? this.#attachedByCompose : []), ...successors].filter(isAlive);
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
