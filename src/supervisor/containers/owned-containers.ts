/**
 * The containers that one instance of a process owns. Signals become requests to the engine, and nothing here touches a
 * container that `Ownership` has not assigned to the instance.
 */
import { isDeepStrictEqual } from 'node:util';
import { pause } from '../../base/async/pause.ts';
import { pollUntil } from '../../base/async/poll-until.ts';
import { SerialQueue } from '../../base/async/serial-queue.ts';
import { within } from '../../base/async/within.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { type Shell, standBy } from '../../base/shell/shell.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import type { ComposeServices } from './compose-call.ts';
import { type Container, isAlive, type ListedContainer, stopTimeoutMsOf } from './container.ts';
import type { DockerEngine } from './docker-engine.ts';
import type { Exchange } from './engine-socket.ts';
import { createdId, InterruptedCreations } from './interrupted-creations.ts';
import { Ownership } from './ownership.ts';
import { defaultStopTimeoutMs, type StopTimeout, StopTimeouts } from './stop-timeouts.ts';

/** How long the engine may take to remove a container after its exit. Until then, the container's name is taken. */
const removalTimeoutMs = 30_000;
/** Kills and further requests about a container wait for the container's start, but not for longer than this. */
const startTimeoutMs = 30_000;
/** A restart policy, or a client outside the run, changes a container and its ports without a request of the instance. */
const refreshMs = 1_000;
/** How long a container may outlast the signal that its client has passed on, before the container gets its own stop signal. */
const ownSignalAfterMs = 2_000;

export interface Grace {
  readonly graceMs: number;
  /** The user has chosen the grace period, so that period overrides the stop timeouts of containers. */
  readonly isGraceChosen: boolean;
}

export interface GracefulStop extends Grace {
  readonly signal: string;
  /** The user has chosen the signal, so no other follows. */
  readonly isSignalChosen: boolean;
  note(text: string): void;
}

import type { VolumeRequest } from './volume-request.ts';

/** A client's request about one container. */
export interface ContainerRequest {
  /**
   * The last part of the request's path, such as `start`, or `remove` for DELETE. Compose sends no request about a
   * container that Compose finds running: the verb is then `use` for a named service, and `depend` for a dependency.
   */
  readonly verb: string;
  /** Compose could not be asked whether the call needs this container. */
  readonly isGuessed?: boolean;
  /** The client only stops or removes containers, as `compose down` does. */
  readonly isOfStopCommand?: boolean;
  /** The container at the time of the request. */
  readonly container: Container;
  readonly engine: DockerEngine;
}

/** The request is held until this resolves. False drops the request. Must not reject. */
export type RequestScreen = (request: ContainerRequest | VolumeRequest) => Promise<boolean>;

type Decision = 'pass' | 'start' | 'drop';

const containerRequest =
  /^(?:(?:GET|POST) \/containers\/([^/]+)\/(attach|kill|logs|pause|rename|restart|start|stop|wait)|DELETE \/containers\/([^/]+))$/;

/** Returns the id or the name of the container that a request is about, with the verb. Null for other requests. */
export function targetOf({ method, path }: Exchange): { readonly reference: string; readonly verb: string } | null {
  const [, target, verb = 'remove', removed] = containerRequest.exec(`${method} ${path}`) ?? [];
  const reference = target ?? removed;
  return reference === undefined ? null : { reference, verb };
}

export class OwnedContainers {
  readonly engine: DockerEngine;
  readonly #client: string;
  readonly #onChanged: () => void;
  readonly #screen: RequestScreen;
  /** Each resolves to the id of a container that a client has created. */
  readonly #created: Promise<string | null>[] = [];
  #hasDroppedRequest = false;
  readonly #ownership = new Ownership();
  readonly #interrupted = new InterruptedCreations();
  /** As last inspected, by id. Containers that have exited stay. */
  readonly #containers = new Map<string, Container>();
  /** Each kills a container if the supervisor dies. */
  readonly #standbys = new Map<string, Shell>();
  /** By id. The requests about one container take turns with its pauses and kills. A stop does not, because a kill cuts a stop short. */
  readonly #queues = new Map<string, SerialQueue>();
  /** The requests about containers that have arrived, and are still held. */
  readonly #undecided = new Set<Promise<unknown>>();
  /** Orders pauses, kills and releases. No request of a client waits for this. */
  readonly #changes = new SerialQueue();
  readonly #stopTimeouts = new StopTimeouts();
  readonly #ended = new AbortController();
  readonly #watching: Promise<void>;
  #isKilled = false;
  #isPaused = false;
  #gracefulStop: GracefulStop | null = null;
  /** The ids of the containers to which a client has sent a signal during the graceful stop. */
  readonly #signalled = new Set<string>();
  /** Why the engine has not carried out the last pause, resume or kill. */
  #failure: string | null = null;

  /** `client` is the path of `docker`. Inspects the instance's containers until `end`. */
  constructor(engine: DockerEngine, client: string, onChanged: () => void, screen: RequestScreen = async () => true) {
    this.#screen = screen;
    this.engine = engine;
    this.#client = client;
    this.#onChanged = onChanged;
    this.#watching = this.#watch();
  }

  get all(): readonly Container[] {
    return [...this.#containers.values()];
  }

  /** The stop timeout for which the instance still has to wait, unless the user has chosen a grace period. */
  get stopTimeout(): StopTimeout | null {
    return this.#isKilled ? null : this.#stopTimeouts.longest(performance.now());
  }

  /**
   * See `RequestListener.onRequest`. A container is owned before the engine gets the request that starts the container. A request
   * waits only for other requests about the same container: Compose misses an exit if Compose subscribes to events after the exit.
   */
  async onRequest(exchange: Exchange): Promise<boolean> {
    const { path, isByCompose } = exchange;
    if (this.#isKilled) return false;
    this.#interrupted.onRequest(exchange);
    if (path === '/events' && isByCompose) void this.#followCompose(exchange);
    if (path === '/containers/create') this.#created.push(exchange.responded.then(createdId));
    const target = targetOf(exchange);
    if (target === null) return true;
    const admitted = this.#admit(target.reference, target.verb, exchange);
    this.#undecided.add(admitted);
    return admitted.finally(() => this.#undecided.delete(admitted));
  }

  /**
   * Call this when Compose lists a project in order to start these services. Resolves to false if the request must be
   * dropped: Compose sends no request about the `running` containers of the project, but Compose's entry would rely on those containers.
   */
  async admitsRunning(running: readonly ListedContainer[], services: ComposeServices): Promise<boolean> {
    const { named, dependencies, isGuessed } = services;
    for (const { id, composeService } of running) {
      const service = composeService?.split('/')[1] ?? '';
      const verb = named.includes(service) ? 'use' : dependencies.includes(service) ? 'depend' : null;
      const inspected = verb !== null && !this.#containers.has(id) ? await this.engine.inspect(id) : null;
      const container = inspected?.ok ? inspected.value : null;
      if (verb === null || container === null) continue;
      if (!(await this.#screen({ verb, container, engine: this.engine, isGuessed }))) return false;
    }
    return true;
  }

  async #admit(reference: string, verb: string, exchange: Exchange): Promise<boolean> {
    const found = await this.engine.inspect(reference);
    // Without the inspection, the container could run unobserved.
    if (!found.ok || found.value === null) return found.ok && !this.#isKilled;
    const { id } = found.value;
    // An earlier request may be changing a container of the instance.
    const isOutdated = this.#containers.has(id);
    return new Promise((admit) => {
      void this.#queueOf(id).run(async () => {
        const inspected = isOutdated ? await this.engine.inspect(id) : found;
        const container = inspected.ok ? inspected.value : null;
        const isRefused =
          container !== null && !this.#isKilled && !(await this.#screen({ verb, container, engine: this.engine }));
        this.#hasDroppedRequest ||= isRefused;
        const isDropped = isRefused || this.#isKilled || !inspected.ok;
        const decision = isDropped ? 'drop' : container === null ? 'pass' : this.#decide(container, verb, exchange);
        admit(decision !== 'drop');
        if (decision !== 'start') return;
        await within(exchange.responded, startTimeoutMs);
        await this.#refresh(id);
      });
    });
  }

  /** `start` means that the request starts a container of the instance. */
  #decide(container: Container, verb: string, exchange: Exchange): Decision {
    const { isByCompose, closed, isOpen } = exchange;
    const attachment = { container, isByCompose, isOpen };
    // Compose requests the logs as soon as a container has restarted, perhaps with other ports.
    this.#update(container);
    switch (verb) {
      case 'start':
        if (this.#ownership.started(container)) this.#own(container);
        return this.#containers.has(container.id) ? 'start' : 'pass';
      case 'kill':
        void this.#followUpSignal(container);
        return 'pass';
      case 'stop':
        this.#followStop(container, exchange);
        return 'pass';
      case 'wait':
        this.#ownership.waited(container);
        break;
      case 'logs':
        break;
      case 'attach':
        this.#ownership.attached(attachment);
        // A script may go on after its container has exited.
        void closed.then(() => (this.#ended.signal.aborted ? [] : this.survivors()));
        break;
      default:
        return 'pass';
    }
    this.#ownership.followed(attachment);
    this.#adopt();
    return 'pass';
  }

  /** The subscription counts after the requests that came earlier, and until the subscribing client exits. */
  async #followCompose({ isOpen, closed }: Exchange): Promise<void> {
    await Promise.all(this.#undecided);
    this.#ownership.composeSubscribed(isOpen);
    this.#adopt();
    const wasUp = this.#ownership.isComposeUp;
    await closed;
    if (wasUp && !this.#ownership.isComposeUp) this.release();
  }

  #adopt(): void {
    if (this.#isKilled) return;
    for (const adopted of this.#ownership.adopted) if (!this.#containers.has(adopted.id)) this.#own(adopted);
  }

  /** Takes over the containers that another entry has started as its dependencies, after this entry had attached. */
  async #adoptStarted(): Promise<void> {
    const adopt = async (id: string) => {
      const inspected = this.#containers.has(id) ? null : await this.engine.inspect(id);
      if (inspected?.ok !== true || inspected.value === null || !isAlive(inspected.value)) return;
      this.#ownership.inspected(inspected.value);
      this.#adopt();
    };
    await Promise.all(this.#ownership.unstartedIds.map((id) => this.#queueOf(id).run(() => adopt(id))));
  }

  #followStop(container: Container, { query, responded }: Exchange): void {
    this.#ownership.stopped(container);
    const requestedMs = stopTimeoutMsOf(Number.parseInt(new URLSearchParams(query).get('t') ?? '', 10));
    const timeoutMs = requestedMs ?? container.stopTimeoutMs ?? defaultStopTimeoutMs;
    this.#stopTimeouts.begin(container, timeoutMs, performance.now());
    void responded.then((response) => response !== null && this.#stopTimeouts.exited(container, performance.now()));
  }

  /** Call this when a client has exited. Unless a stop has begun, the borrowed containers are the user's again. */
  release(): void {
    if (this.#isKilled || this.#gracefulStop !== null) return;
    const borrowed = this.all.filter((container) => this.#ownership.isBorrowed(container));
    const giveBack = async (container: Container) => {
      if (this.#isPaused) await this.engine.act(container, 'unpause');
      this.#containers.delete(container.id);
      this.#endStandby({ ...container, state: 'stopped' });
      this.#onChanged();
    };
    void this.#changes.run(() => Promise.all(borrowed.map((one) => this.#queueOf(one.id).run(() => giveBack(one)))));
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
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
   * PostgreSQL then waits for its clients. A container that outlasts the passed signal gets the declared signal.
   */
  expectStop(stop: GracefulStop): void {
    this.#interrupted.onStop();
    if (this.#gracefulStop === null) for (const container of this.all.filter(isAlive)) this.#beginStop(container, stop);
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
    await this.engine.stop(survivor, this.#beginStop(survivor, stop));
  }

  /** Sends each container its own stop signal. `survivors` shows the result. */
  stop(grace: Grace): void {
    for (const container of this.all.filter(isAlive))
      void this.engine.stop(container, this.#beginStop(container, grace));
  }

  /** Returns the time that the container gets. A shorter timeout than the default grace period does not count. */
  #beginStop(container: Container, { graceMs, isGraceChosen }: Grace): number {
    const { stopTimeoutMs } = container;
    if (isGraceChosen || stopTimeoutMs === null) return graceMs;
    this.#stopTimeouts.begin(container, stopTimeoutMs, performance.now());
    return Math.max(graceMs, stopTimeoutMs);
  }

  /** Resolves when the engine has responded to all requests so far, with the error of the last change. */
  async settled(): Promise<Result<void, string>> {
    await Promise.all([this.#changes.done, ...this.#undecided]);
    await Promise.all([...this.#queues.values()].map((queue) => queue.done));
    return this.#failure === null ? ok(undefined) : err(this.#failure);
  }

  /** Resolves to the containers that are alive. A container about which the engine does not respond keeps its last state. */
  async survivors(): Promise<readonly Container[]> {
    await Promise.all([this.#changes.done, ...this.#undecided]);
    await Promise.all(this.all.map(({ id }) => this.#queueOf(id).run(() => this.#refresh(id))));
    return this.all.filter(isAlive);
  }

  /** Resolves to the running containers whose output or exit a client of the instance waits for, also the containers of other owners. */
  async followed(): Promise<readonly Container[]> {
    await this.#adoptStarted();
    const inspected = await Promise.all([...this.#ownership.followedIds].map((id) => this.engine.inspect(id)));
    return inspected.flatMap((result) => (result.ok ? (result.value ?? []) : [])).filter(isAlive);
  }

  /** Call this when the instance is over. Resolves when the containers of `run --rm` are gone. */
  async end(): Promise<void> {
    this.#isKilled = true;
    this.#ended.abort();
    await this.#watching;
    await this.settled();
    for (const container of this.all) this.#endStandby(container);
    const removeInterrupted = async (created: Promise<string | null>) => {
      const id = await created;
      if (id !== null) await this.#untilRemoved(id);
    };
    await Promise.all(this.#ownership.disposable.map(({ id }) => this.#untilRemoved(id)));
    await within(Promise.all(this.#interrupted.ids.map(removeInterrupted)), removalTimeoutMs);
    if (this.#hasDroppedRequest) await within(this.#removeUnstarted(), removalTimeoutMs);
  }

  /** Compose creates a successor before it stops a container. A successor that stayed would be a second container of that service. */
  async #removeUnstarted(): Promise<void> {
    for (const id of await Promise.all(this.#created)) {
      const inspected = id === null ? null : await this.engine.inspect(id);
      if (inspected?.ok === true && inspected.value?.state === 'created')
        await this.engine.remove(inspected.value, { keepsVolumes: true });
    }
  }

  async #watch(): Promise<void> {
    const { signal } = this.#ended;
    while (!signal.aborted) {
      await this.#adoptStarted();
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

  /** The second attempt is for a start that was in flight. The shell has no tag, or a guard would kill the shell. */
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

  #queueOf(id: string): SerialQueue {
    return this.#queues.getOrInsertComputed(id, () => new SerialQueue());
  }

  #change(apply: (container: Container) => Promise<Result<void, string>>): void {
    if (this.#ended.signal.aborted) return;
    const change = async ({ id, name }: Container): Promise<string | null> => {
      const before = await this.#refresh(id);
      const result = before === undefined ? ok(undefined) : await apply(before);
      const after = await this.#refresh(id);
      return result.ok || after === undefined || !isAlive(after) ? null : `container ${name}: ${result.error}`;
    };
    void this.#changes.run(async () => {
      // A start that has arrived makes its container the instance's.
      await Promise.all(this.#undecided);
      const failures = await Promise.all(this.all.map((one) => this.#queueOf(one.id).run(() => change(one))));
      this.#failure = failures.find((failure) => failure !== null) ?? null;
    });
  }

  /** Call this in the container's queue. Resolves to the container's state, or to undefined if the container is not the instance's. */
  async #refresh(id: string): Promise<Container | undefined> {
    const known = this.#containers.get(id);
    if (known === undefined || known.state === 'removed') return known;
    const inspected = await this.engine.inspect(id);
    if (inspected.ok) this.#update(inspected.value ?? { ...known, state: 'removed' });
    return this.#containers.get(id);
  }

  #update(now: Container): void {
    const before = this.#containers.get(now.id);
    if (before === undefined) return;
    if (now.state === 'removed') this.#endStandby(now);
    if (!isAlive(now)) this.#stopTimeouts.exited(now, performance.now());
    // A container that has failed to start may have lost its ports to another server.
    const after = isAlive(now) ? now : { ...now, published: [] };
    this.#containers.set(now.id, after);
    if (!isDeepStrictEqual(before, after)) this.#onChanged();
  }
}
