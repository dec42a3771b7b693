import type { ServiceFacts } from '../observe/model.ts';
import { QuietCheck, type Target } from '../ports/quiet-check.ts';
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
  /** Watches the address or socket that has accepted the last connection. Null while the service is down. */
  quiet: { readonly target: Target; readonly check: QuietCheck } | null;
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
    const states = await Promise.all(
      services.map(async (service) => ({ service, ...(await connectTo(service, null)) })),
    );
    for (const { timer } of this.#watched) clearTimeout(timer);
    const attempt = Promise.resolve();
    this.#watched = states.map((state) => ({ ...state, attemptedMs, attempt }));
    for (const watched of this.#watched) this.#pollIfDown(watched);
    if (services.length > 0) this.onChanged();
  }

  /** Checks the services that were last seen up longer ago than this. */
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
    if (await watched.quiet?.check.showsUp()) return;
    const { error, quiet } = await connectTo(watched.service, watched.quiet);
    if (this.#isClosed || !this.#watched.includes(watched)) return;
    const hasChanged = error !== watched.error;
    watched.error = error;
    watched.quiet = quiet;
    this.#pollIfDown(watched);
    if (hasChanged) this.onChanged();
  }

  #pollIfDown(watched: Watched): void {
    clearTimeout(watched.timer);
    if (watched.error !== null && watched.service.unset === undefined)
      watched.timer = setTimeout(() => void this.#attempt(watched), downPollMs).unref();
  }
}

/** The error is null if any address or socket accepts a connection, or else the first one. `before` is kept if its target does. */
async function connectTo(
  { addresses, sockets, unset }: Service,
  before: Watched['quiet'],
): Promise<Pick<Watched, 'error' | 'quiet'>> {
  if (unset !== undefined) return { error: unset.message, quiet: null };
  const targets: readonly Target[] = [...addresses, ...sockets.map((path) => ({ path }))];
  // The other addresses are spared while this one is up.
  if (before !== null && (await connectionError(before.target, closeWaitMs)) === null)
    return { error: null, quiet: before };
  const errors = await Promise.all(targets.map((target) => connectionError(target, closeWaitMs)));
  const target = targets[errors.indexOf(null)];
  if (target === undefined) return { error: errors[0] ?? null, quiet: null };
  return { error: null, quiet: { target, check: new QuietCheck(target, 'server') } };
}
