/** Observes the container clients of one supervised process across its restarts. */
import { existsSync, rmSync } from 'node:fs';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { pollUntil } from '../../base/poll-until.ts';
import { readIfThere } from '../small-files.ts';
import type { ClientShim, ClientShims } from './client-shims.ts';
import { type Container, isAlive, traitsOf } from './container.ts';
import { type FileLoss, hasOwnStorage, isReplacedWithoutFiles } from './container-data.ts';
import { Engine } from './engine.ts';
import { EngineSocket } from './engine-socket.ts';
import { OwnedContainers } from './owned-containers.ts';

/** A client that has sent no request for this long is not about to start a container. */
const quietMs = 1_500;
const startTimeoutMs = 30_000;

export class ProcessContainers {
  readonly #shims: ClientShims;
  readonly #tag: string;
  readonly #onChanged: () => void;
  /** The engine that a client has last connected to. */
  engine: Engine | null = null;
  #socket: EngineSocket | null = null;
  /** Null while no instance runs with the shims. */
  #shim: ClientShim | null = null;
  #owned: OwnedContainers | null = null;
  #known: readonly Container[] = [];
  /** On the clock of `performance.now`. */
  #lastActiveMs = 0;

  constructor(shims: ClientShims, tag: string, onChanged: () => void) {
    this.#shims = shims;
    this.#tag = tag;
    this.#onChanged = onChanged;
  }

  /** The containers of the newest instance. Null unless one of its clients has connected. */
  get owned(): OwnedContainers | null {
    return this.#owned;
  }

  /** The containers of the newest instance that were alive when the engine was last asked. */
  get running(): readonly Container[] {
    return this.#owned?.all.filter(isAlive) ?? [];
  }

  /** Whether a client of the running instance has been led to its socket. */
  get #isObserved(): boolean {
    return this.#shim !== null && existsSync(this.#shim.engineFile);
  }

  /** Whether the client with these arguments is observed, or is a shim that has yet to decide. */
  observes(command: string): boolean {
    return this.#isObserved || (this.#shim !== null && command.includes(this.#shim.folder));
  }

  /** The containers of the last instance that had any, so that they are known while the process is down. */
  get known(): readonly Container[] {
    return this.#known;
  }

  /** Call this before an instance starts. Returns its environment with the shims, if it needs them. */
  begin(env: EnvironmentVariables): EnvironmentVariables {
    this.#owned = null;
    this.#lastActiveMs = performance.now();
    this.#shim = this.#shims.for(this.#tag, env['PATH'] ?? '');
    if (this.#shim === null) return env;
    if (this.#socket !== null) rmSync(this.#shim.engineFile, { force: true });
    this.#socket ??= new EngineSocket(this.#shim.socket, {
      upstream: () => this.#connect()?.engine.socket ?? null,
      onRequest: async (exchange) => {
        const owned = this.#owned;
        await this.#shims.networkTurns.admit(this.#tag, exchange);
        this.#lastActiveMs = performance.now();
        return (await owned?.onRequest(exchange)) ?? false;
      },
    });
    return { ...env, PATH: this.#shim.path };
  }

  /** Call this when the instance is over. Resolves when the next one may start. */
  async end(): Promise<void> {
    this.#shim = null;
    await this.#owned?.end();
  }

  /** Waits while a client of the instance may be about to start a container. Without a ready check, nothing else does. */
  async untilStarted(): Promise<void> {
    const isStarting = () => this.#isObserved && performance.now() - this.#lastActiveMs < quietMs;
    await pollUntil(() => !isStarting(), { timeoutMs: startTimeoutMs });
    await this.#owned?.settled();
  }

  /**
   * Resolves to what the running containers lose if they exit now. A server may write its files only during a graceful
   * stop.
   */
  async lossesAtExit(isGraceful: boolean): Promise<readonly FileLoss[]> {
    const engine = this.#owned?.engine;
    const losses = this.running.map(async (container): Promise<readonly FileLoss[]> => {
      const traits = traitsOf(container);
      const { name } = container;
      if (traits.hasDataInTmpfs)
        return [{ text: `container ${name} loses the files in its tmpfs`, isCertain: () => true }];
      if (!hasOwnStorage(traits)) return [];
      if (!isGraceful && !traits.hasAnonymousVolume && !(await engine?.hasChangedFiles(container))) return [];
      if (traits.isAutoRemoved) return [{ text: `--rm removes the files of container ${name}`, isCertain: () => true }];
      const isCertain = () => isReplacedWithoutFiles(container, this.#known);
      return [{ text: `container ${name} has been replaced by one without its files`, isCertain }];
    });
    return (await Promise.all(losses)).flat();
  }

  close(): void {
    this.#socket?.close();
  }

  #connect(): OwnedContainers | null {
    if (this.#shim === null) return null;
    if (this.#owned !== null) return this.#owned;
    const socket = readIfThere(this.#shim.engineFile).replace(/\n$/, '');
    if (socket === '') return null;
    this.engine = new Engine(socket);
    const owned: OwnedContainers = new OwnedContainers(this.engine, this.#shim.client, () => {
      this.#known = owned.all;
      this.#onChanged();
    });
    this.#owned = owned;
    return owned;
  }
}
