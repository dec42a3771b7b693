import type { ServiceFacts } from '../observe/model.ts';
import { formatAddress } from './connection-string.ts';
import { connectionError } from './network.ts';
import type { Service } from './service.ts';

/** Docker's port forwarder accepts a connection before the container listens, and closes it within this time. */
const closeWaitMs = 50;
const downPollMs = 250;

interface Watched {
  readonly service: Service;
  /** Null if the last attempt has succeeded. */
  error: string | null;
  /** When the last attempt began, on the monotonic clock. */
  attemptedMs: number;
  attempt: Promise<void>;
  timer?: NodeJS.Timeout;
}

export class ServiceMonitor {
  /** Called when a service has come up or gone down. */
  onChanged: () => void = () => {};
  #watched: readonly Watched[] = [];
  #isClosed = false;

  get declared(): readonly Service[] {
    return this.#watched.map(({ service }) => service);
  }

  get facts(): readonly ServiceFacts[] {
    return this.#watched.map(({ service: { name, addresses, sockets }, error }) => ({
      name,
      address: (addresses.length > 0 ? addresses.map(formatAddress) : sockets).join(','),
      isUp: error === null,
      error,
    }));
  }

  /** Replaces the services. Resolves when the state of each is known. */
  async watch(services: readonly Service[]): Promise<void> {
    const attemptedMs = performance.now();
    const errors = await Promise.all(services.map((service) => failureOf(service)));
    for (const { timer } of this.#watched) clearTimeout(timer);
    const attempt = Promise.resolve();
    this.#watched = services.map((service, index) => ({ service, error: errors[index] ?? null, attemptedMs, attempt }));
    for (const watched of this.#watched) this.#pollIfDown(watched);
    if (services.length > 0) this.onChanged();
  }

  /** Contacts the services that were last seen up longer ago than this. */
  async refresh(maxAgeMs: number): Promise<void> {
    const up = this.#watched.filter(({ error }) => error === null);
    for (const watched of up)
      if (performance.now() - watched.attemptedMs > maxAgeMs) watched.attempt = this.#attempt(watched);
    await Promise.all(up.map(({ attempt }) => attempt));
  }

  close(): void {
    this.#isClosed = true;
    for (const { timer } of this.#watched) clearTimeout(timer);
  }

  async #attempt(watched: Watched): Promise<void> {
    watched.attemptedMs = performance.now();
    const error = await failureOf(watched.service);
    if (this.#isClosed || !this.#watched.includes(watched)) return;
    const hasChanged = error !== watched.error;
    watched.error = error;
    this.#pollIfDown(watched);
    if (hasChanged) this.onChanged();
  }

  #pollIfDown(watched: Watched): void {
    clearTimeout(watched.timer);
    if (watched.error !== null && watched.service.unset === undefined)
      watched.timer = setTimeout(() => void this.#attempt(watched), downPollMs).unref();
  }
}

/** Resolves to null if any address or socket of the service accepts a connection, or else to the first error. */
async function failureOf({ addresses, sockets, unset }: Service): Promise<string | null> {
  if (unset !== undefined) return unset.message;
  const targets = [...addresses, ...sockets.map((path) => ({ path }))];
  const errors = await Promise.all(targets.map((target) => connectionError(target, closeWaitMs)));
  return errors.includes(null) ? null : (errors[0] ?? null);
}
