/** Observes the container clients of one supervised process across the process's restarts. */
import { delimiter } from 'node:path';
import { pollUntil } from '../../base/async/poll-until.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { system } from '../../base/system/system.ts';
import { hasDaemon, type ProcessSpec } from '../process/spec.ts';
import { clientActivity, usesContainers } from '../ready/container-command.ts';
import { removeIfThere } from '../small-files.ts';
import type { ClientShim, ClientShims } from './client-shims.ts';
import { ComposeClient } from './compose-services.ts';
import { listedProject } from './compose-turns.ts';
import { type Container, isAlive, traitsOf } from './container.ts';
import { type FileLoss, hasOwnStorage, isReplacedWithoutFiles } from './container-data.ts';
import { DockerEngine } from './docker-engine.ts';
import { EngineSocket } from './engine-socket.ts';
import { type ContainerRequest, OwnedContainers, type RequestScreen } from './owned-containers.ts';
import { type Announcement, clientFolderVariable, stopFolderVariable } from './shim-script.ts';
import { StartedContainers } from './started-containers.ts';
import { StopScreen } from './stop-screen.ts';
import { type VolumeRequest, volumeRequestOf } from './volume-request.ts';

/** A client that has sent no request for this long is not about to start a container. */
const quietMs = 1_500;
const startTimeoutMs = 30_000;
/** A client that still runs, and has sent no request for this long, starts no container. The client may attach to no container. */
export const clientStartTimeoutMs = 15_000;

export class ProcessContainers {
  readonly started = new StartedContainers();
  readonly #screen: RequestScreen;
  /** The Compose clients that start services, and have yet to list their project. Only that first listing is held for a check. */
  readonly #composeClients: ComposeClient[] = [];
  /** Null unless the process belongs to a test. */
  #stopScreen: StopScreen | null = null;
  readonly #shims: ClientShims;
  readonly #tag: string;
  readonly #onChanged: () => void;
  /** The engine that a client has last connected to. */
  engine: DockerEngine | null = null;
  #socket: EngineSocket | null = null;
  /** Null while no instance runs with the shims. */
  #shim: ClientShim | null = null;
  #owned: OwnedContainers | null = null;
  #known: readonly Container[] = [];
  /** On the clock of `performance.now`. */
  #lastActiveMs = 0;

  constructor(shims: ClientShims, tag: string, onChanged: () => void, screen: RequestScreen = async () => true) {
    this.#screen = screen;
    this.#shims = shims;
    this.#tag = tag;
    this.#onChanged = onChanged;
  }

  /** The containers of the newest instance. Null unless one of the instance's clients has connected. */
  get owned(): OwnedContainers | null {
    return this.#owned;
  }

  /** The containers of the newest instance that were alive when the engine was last asked. */
  get running(): readonly Container[] {
    return this.#owned?.all.filter(isAlive) ?? [];
  }

  /** Whether the running instance has called a client through a shim, observed or not. */
  get hasCalledClient(): boolean {
    return this.#shim?.folder.has('called') === true;
  }

  /** Whether a client of the running instance has failed to connect to its socket, as a client from a snap does. */
  get isUnreachable(): boolean {
    return this.#shim?.folder.has('unreachable') === true;
  }

  /** Whether the client with these arguments is observed, or is a shim that has yet to decide. */
  observes(command: string): boolean {
    const shim = this.#shim;
    return shim !== null && (command.includes(shim.folder.socket) || command.includes(shim.programs));
  }

  /** The containers of the last instance that had any, so that the containers are known while the process is down. */
  get known(): readonly Container[] {
    return this.#known;
  }

  /** Call this before an instance starts. Returns the instance's environment, with the shims if the instance needs them. */
  begin(env: EnvironmentVariables, isObserved: boolean, screensStops = false): EnvironmentVariables {
    this.#owned = null;
    this.#lastActiveMs = performance.now();
    this.#shim = isObserved ? this.#shims.for(this.#tag, env['PATH'] ?? '') : null;
    if (this.#shim === null) return env;
    const { folder, stopFolder } = this.#shim;
    this.#socket ??= new EngineSocket(folder.socket, {
      upstream: () => this.#connect()?.engine.socket ?? null,
      onRequest: async (exchange) => {
        const owned = this.#owned;
        const ofVolumes = screensStops && owned !== null ? await volumeRequestOf(exchange, owned.engine) : null;
        if (ofVolumes !== null && !(await this.#screen(ofVolumes))) return false;
        const project = listedProject(exchange);
        if (project !== null && owned !== null && !(await this.#admitsListing(project, owned))) return false;
        await this.#shims.composeTurns.admit(this.#tag, exchange);
        this.#lastActiveMs = performance.now();
        return (await owned?.onRequest(exchange)) ?? false;
      },
    });
    if (screensStops && stopFolder.create()) this.#stopScreen ??= new StopScreen(stopFolder, this.#screen);
    this.renewSockets();
    return { ...this.#withShims(env, this.#shim), [clientFolderVariable]: folder.path };
  }

  /** Returns the environment for the stop command of the running instance. In a test, the command cannot stop development. */
  stopEnvironment(env: EnvironmentVariables): EnvironmentVariables {
    return this.#shim === null || this.#stopScreen === null ? env : this.#withShims(env, this.#shim);
  }

  /** A `start` within a test must not inherit the test's screen, which would keep that run from stopping its own containers. */
  #withShims(env: EnvironmentVariables, { programs }: ClientShim): EnvironmentVariables {
    const path = programs + delimiter + (env['PATH'] ?? '');
    return { ...env, PATH: path, [stopFolderVariable]: this.#stopScreen?.folder.path };
  }

  /** Call this regularly. Without its socket, which a cleaner may delete, a client of the running instance would go unobserved. */
  renewSockets(): void {
    if (this.#shim === null) return;
    this.#socket?.renew(this.#shim.folder);
    this.#stopScreen?.renew();
  }

  /** Call this when the instance is over. Resolves when the next instance may start. */
  async end(): Promise<void> {
    this.#shim = null;
    for (const client of this.#composeClients.splice(0)) client.close();
    await this.#owned?.end();
  }

  /** Compose is asked only if the project has running containers. About any other container, the Compose client sends a request. */
  async #admitsListing(project: string, owned: OwnedContainers): Promise<boolean> {
    // The listing does not show which client has requested it, so clients that run at once take one listing each.
    const clients = this.#composeClients;
    while (clients[0]?.isRunning === false) clients.shift()?.close();
    const client = clients.shift();
    if (client === undefined) return true;
    try {
      this.started.addComposeCall(project, []);
      const listing = await owned.engine.list();
      const all = listing.ok ? listing.value : [];
      const running = all.filter(
        ({ isAlive, isOneOff, composeService }) => isAlive && !isOneOff && composeService?.startsWith(`${project}/`),
      );
      if (running.length === 0) return true;
      const services = await client.services(project, all);
      this.started.addComposeCall(project, [...services.named, ...services.dependencies]);
      return await owned.admitsRunning(running, services);
    } finally {
      client.close();
    }
  }

  /** Waits while a client of the instance may be about to start a container. Without a ready check, nothing else does. */
  async untilStarted(): Promise<void> {
    const isStarting = () => this.hasCalledClient && performance.now() - this.#lastActiveMs < quietMs;
    await pollUntil(() => !isStarting(), { timeoutMs: startTimeoutMs });
    await this.#owned?.settled();
  }

  /**
   * Resolves to whether a client of the instance has yet to start a container, or to take a container over. Until then, only
   * another server can pass the entry's ready check. `parts` lists the processes of the instance.
   */
  async isStarting(spec: ProcessSpec, parts: () => readonly number[]): Promise<boolean> {
    const quietForMs = performance.now() - this.#lastActiveMs;
    if (this.#shim === null || quietForMs > clientStartTimeoutMs) return false;
    if (!this.hasCalledClient) return usesContainers(spec.command) && quietForMs < quietMs;

    await this.#owned?.settled();
    if (this.running.length > 0 || ((await this.#owned?.followed()) ?? []).length > 0) return false;
    const commands = parts().map((pid) => system.program(pid).command);
    // The client has failed, and the exit of the entry is about to be reported.
    if (commands.length === 0) return !hasDaemon(spec);
    return commands.some((client) => clientActivity(client) === 'runs' && this.observes(client));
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
    this.#stopScreen?.close();
  }

  #connect(): OwnedContainers | null {
    const shim = this.#shim;
    shim?.folder.respond((announcement, pipe) => this.#accepts(announcement, pipe, shim));
    return shim === null ? null : this.#owned;
  }

  /** An instance has the containers of one engine, which the instance's first client names. */
  #accepts(announcement: Announcement, variablesPipe: string, { client }: ClientShim): boolean {
    const { engine, createsProject, composeCall } = announcement;
    if (this.#owned === null) {
      this.engine = new DockerEngine(engine);
      const onChanged = (): void => {
        this.#known = owned.all;
        this.#onChanged();
      };
      const owned = new OwnedContainers(this.engine, client, onChanged, (request) => this.#admits(request));
      this.#owned = owned;
    }
    if (this.#owned.engine.socket !== engine) return false;
    if (createsProject) this.#shims.composeTurns.expect(this.#tag);
    if (composeCall === null) removeIfThere(variablesPipe);
    else this.#composeClients.push(new ComposeClient(announcement, composeCall, variablesPipe));
    return true;
  }

  async #admits(request: ContainerRequest | VolumeRequest): Promise<boolean> {
    if (!(await this.#screen(request))) return false;
    if ('verb' in request && (request.verb === 'start' || request.verb === 'restart'))
      this.started.add(request.container);
    return true;
  }
}
