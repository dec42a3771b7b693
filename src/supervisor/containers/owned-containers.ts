/**
 * The containers that one instance of a process owns. Signals become requests to the engine, and nothing here touches a
 * container that `Ownership` has not assigned to the instance.
 */
import { pause } from '../../base/pause.ts';
import { pollUntil } from '../../base/poll-until.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { SerialQueue } from '../../base/serial-queue.ts';
import { type Shell, standBy } from '../../base/shell.ts';
import { shellWord } from '../../base/shell-word.ts';
import { within } from '../../base/within.ts';
import { type Container, isAlive } from './container.ts';
import type { Engine } from './engine.ts';
import type { Exchange } from './engine-socket.ts';
import { InterruptedCreations } from './interrupted-creations.ts';
import { Ownership } from './ownership.ts';

/** How long the engine may take to remove a container after its exit. Until then, its name is taken. */
const removalTimeoutMs = 30_000;
/** Kills and further requests wait for a start, but not for longer than this. */
const startTimeoutMs = 30_000;
/** A restart policy, or a client outside the run, changes a container and its ports without a request of the instance. */
const refreshMs = 1_000;
/** How long a container may outlast the signal that its client has passed on, before it gets its own stop signal. */
const ownSignalAfterMs = 2_000;

export interface GracefulStop {
  readonly signal: string;
  /** The user has chosen the signal, so no other follows. */
  readonly isSignalChosen: boolean;
  readonly graceMs: number;
  note(text: string): void;
}

export class OwnedContainers {
  readonly engine: Engine;
  readonly #client: string;
  readonly #onChanged: () => void;
  readonly #ownership = new Ownership();
  readonly #interrupted = new InterruptedCreations();
  /** As last inspected, by id. Those that have exited stay. */
  readonly #containers = new Map<string, Container>();
  /** Each kills a container if the supervisor dies. */
  readonly #standbys = new Map<string, Shell>();
  /** Starts, pauses, kills and the requests of clients take turns. A graceful stop does not, because a kill cuts it short. */
  readonly #queue = new SerialQueue();
  readonly #ended = new AbortController();
  readonly #watching: Promise<void>;
  #isKilled = false;
  #gracefulStop: GracefulStop | null = null;
  /** The ids of the containers to which a client has sent a signal during the graceful stop. */
  readonly #signalled = new Set<string>();
  /** Why the engine has not carried out the last pause, resume or kill. */
  #failure: string | null = null;

  /** `client` is the path of `docker`. Inspects its containers until `end`. */
  constructor(engine: Engine, client: string, onChanged: () => void) {
    this.engine = engine;
    this.#client = client;
    this.#onChanged = onChanged;
    this.#watching = this.#watch();
  }

  get all(): readonly Container[] {
    return [...this.#containers.values()];
  }

  /** See `RequestListener.onRequest`. A container is owned before the engine gets the request that starts it. */
  onRequest(exchange: Exchange): Promise<boolean> {
    return new Promise((admit) => {
      void this.#queue.run(async () => {
        const decision = await this.#decide(exchange);
        admit(decision !== 'drop');
        if (decision !== 'start') return;
        await within(exchange.responded, startTimeoutMs);
        await this.#refresh();
      });
    });
  }

  /** `start` means that the request starts a container of the instance. */
  async #decide(exchange: Exchange): Promise<'pass' | 'start' | 'drop'> {
    const { method, path, isByCompose, closed, isOpen } = exchange;
    const [, reference, verb] =
      /^(?:GET|POST) \/containers\/([^/]+)\/(attach|kill|logs|start|wait)$/.exec(`${method} ${path}`) ?? [];
    const inspected = reference === undefined ? ok(null) : await this.engine.inspect(reference);
    // Without the inspection, the container could run unobserved.
    if (this.#isKilled || !inspected.ok) return 'drop';
    const container = inspected.value;
    this.#interrupted.onRequest(exchange);
    if (path === '/events' && isByCompose) this.#ownership.composeSubscribed(isOpen);
    if (container !== null && verb === 'kill') void this.#followUpSignal(container);
    else if (container !== null && verb !== 'start') this.#ownership.followed({ container, isByCompose, isOpen });
    if (container !== null && verb === 'wait') this.#ownership.waited(container);
    // Compose requests the logs as soon as a container has restarted.
    if (container !== null && verb === 'logs' && this.#containers.has(container.id)) await this.#refresh();
    if (container !== null && verb === 'attach') {
      this.#ownership.attached({ container, isByCompose, isOpen });
      // A script may go on after its container has exited.
      void closed.then(() => (this.#ended.signal.aborted ? [] : this.survivors()));
    }
    for (const adopted of this.#ownership.adopted) if (!this.#containers.has(adopted.id)) this.#own(adopted);
    if (container === null || verb !== 'start') return 'pass';
    if (this.#ownership.ownsByStart(container)) this.#own(container);
    return this.#containers.has(container.id) ? 'start' : 'pass';
  }

  setPaused(isPaused: boolean): void {
    this.#change(async (container) => {
      if (container.state !== (isPaused ? 'running' : 'paused')) return ok(undefined);
      return this.engine.act(container, isPaused ? 'pause' : 'unpause');
    });
  }

  /** No client of the instance reaches the engine afterwards. */
  kill(): void {
    if (this.#isKilled && this.#failure === null) return;
    this.#isKilled = true;
    this.#interrupted.onStop();
    this.#change(async (container) => {
      if (!isAlive(container)) return ok(undefined);
      const killed = await this.engine.act(container, 'kill');
      // A container that waits for its restart policy has no process to kill.
      return killed.ok ? killed : this.engine.stop(container, 0);
    });
  }

  /**
   * Call this before the clients get the stop signal. `docker run` passes that signal on, whatever the image declares, and
   * PostgreSQL then waits for its clients. A container that outlasts it gets the declared signal.
   */
  expectStop(stop: GracefulStop): void {
    this.#interrupted.onStop();
    this.#gracefulStop ??= stop;
  }

  async #followUpSignal({ id, name, stopSignal }: Container): Promise<void> {
    const stop = this.#gracefulStop;
    if (stop === null || stop.isSignalChosen) return;
    if (stopSignal === null || stopSignal === stop.signal || this.#signalled.has(id)) return;
    this.#signalled.add(id);
    await pause(ownSignalAfterMs, this.#ended.signal);
    const survivor = this.#isKilled ? undefined : (await this.survivors()).find((container) => container.id === id);
    if (survivor === undefined) return;
    stop.note(
      `still running after ${ownSignalAfterMs / 1000} s: sending container ${name} its own stop signal, ${stopSignal}`,
    );
    await this.engine.stop(survivor, stop.graceMs);
  }

  /** Sends each container its own stop signal. `survivors` shows the result. */
  stop(graceMs: number): void {
    for (const container of this.all.filter(isAlive)) void this.engine.stop(container, graceMs);
  }

  /** Resolves when the engine has responded to all requests so far, with the error of the last change. */
  async settled(): Promise<Result<void, string>> {
    await this.#queue.done;
    return this.#failure === null ? ok(undefined) : err(this.#failure);
  }

  /** Resolves to the containers that are alive. One about which the engine does not respond keeps its last state. */
  survivors(): Promise<readonly Container[]> {
    return this.#queue.run(async () => {
      await this.#refresh();
      return this.all.filter(isAlive);
    });
  }

  /** Resolves to the running containers whose output or exit a client of the instance waits for, also those of others. */
  async followed(): Promise<readonly Container[]> {
    const inspected = await Promise.all([...this.#ownership.followedIds].map((id) => this.engine.inspect(id)));
    return inspected.flatMap((result) => (result.ok ? (result.value ?? []) : [])).filter(isAlive);
  }

  /** Call this when the instance is over. Resolves when the containers of `run --rm` are gone. */
  async end(): Promise<void> {
    this.#isKilled = true;
    this.#ended.abort();
    await this.#watching;
    await this.#queue.done;
    for (const container of this.all) this.#endStandby(container);
    const removeInterrupted = async (created: Promise<string | null>) => {
      const id = await created;
      if (id !== null) await this.#untilRemoved(id);
    };
    await Promise.all(this.#ownership.disposable.map(({ id }) => this.#untilRemoved(id)));
    await within(Promise.all(this.#interrupted.ids.map(removeInterrupted)), removalTimeoutMs);
  }

  async #watch(): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      await this.survivors();
      await pause(refreshMs, signal);
    }
  }

  async #untilRemoved(id: string): Promise<void> {
    const isSettled = async () => {
      const inspected = await this.engine.inspect(id);
      if (!inspected.ok || inspected.value?.isAutoRemoved !== true || isAlive(inspected.value)) return true;
      return inspected.value.state === 'created' && (await this.engine.remove(inspected.value)).ok;
    };
    await pollUntil(isSettled, { timeoutMs: removalTimeoutMs });
  }

  #own(container: Container): void {
    // Until the engine has responded, a container that is being started counts as running.
    this.#containers.set(container.id, isAlive(container) ? container : { ...container, state: 'running' });
    if (!this.#standbys.has(container.id)) this.#standbys.set(container.id, this.#standBy(container));
    this.#onChanged();
  }

  /** The second attempt is for a start that was in flight. The shell has no tag, or a guard would kill it. */
  #standBy({ id }: Container): Shell {
    const docker = `${shellWord(this.#client)} --host ${shellWord(`unix://${this.engine.socket}`)}`;
    const { PATH, HOME } = process.env;
    const command = `${docker} kill ${id} || { sleep 2; ${docker} stop -t 0 ${id}; }`;
    return standBy(command, 'clusterctl-container', { cwd: '/', env: { PATH, HOME } });
  }

  /** The standby of a container that is still alive makes a last attempt. */
  #endStandby(container: Container): void {
    this.#standbys.get(container.id)?.child.stdin?.end(isAlive(container) ? '' : '\n');
    this.#standbys.delete(container.id);
  }

  #change(apply: (container: Container) => Promise<Result<void, string>>): void {
    if (this.#ended.signal.aborted) return;
    void this.#queue.run(async () => {
      await this.#refresh();
      const results = await Promise.all(
        this.all.map(async (container) => [container, await apply(container)] as const),
      );
      await this.#refresh();
      const failures = results.flatMap(([{ id, name }, result]) =>
        result.ok || !this.all.some((now) => now.id === id && isAlive(now)) ? [] : `container ${name}: ${result.error}`,
      );
      this.#failure = failures[0] ?? null;
    });
  }

  async #refresh(): Promise<void> {
    const before = JSON.stringify(this.all);
    const refresh = async (container: Container) => {
      const inspected = await this.engine.inspect(container.id);
      if (!inspected.ok) return;
      const now = inspected.value ?? { ...container, state: 'removed' };
      if (now.state === 'removed') this.#endStandby(now);
      // A container that has failed to start may have lost its ports to another server.
      this.#containers.set(container.id, isAlive(now) ? now : { ...now, published: [] });
    };
    await Promise.all(this.all.filter(({ state }) => state !== 'removed').map(refresh));
    if (JSON.stringify(this.all) !== before) this.#onChanged();
  }
}
