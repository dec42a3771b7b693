/** Supervises one process across restarts: executes the state machine's effects, and feeds it the results. */

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { unreachable } from '../../base/assert.ts';
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { system } from '../../base/system/system.ts';
import { tryOr } from '../../base/try-or.ts';
import type { ClientShims } from '../containers/client-shims.ts';
import { containerAddresses } from '../containers/container-addresses.ts';
import { ProcessContainers } from '../containers/process-containers.ts';
import type { StopTimeout } from '../containers/stop-timeouts.ts';
import type { ProcessStatus } from '../control/protocol.ts';
import { isFailureNote, requestedExitNote } from '../history/exit-notes.ts';
import type { LogChannel } from '../output/log-mux.ts';
import type { Address } from '../participant.ts';
import { checkedAddresses } from '../ready/checked-addresses.ts';
import { reusesContainer, usesContainers } from '../ready/container-command.ts';
import { findPriorListeners, type PriorListener, type PriorServers } from '../ready/prior-listeners.ts';
import { Readiness } from '../ready/readiness.ts';
import type { GracePeriod } from './grace-period.ts';
import type { ProcessGroup, Streams } from './group.ts';
import { Hints } from './hints.ts';
import { Instance, type ProcessEvents } from './instance.ts';
import { describeExit, type Effect, type Exit, type Input, idle, type Signal, type State, step } from './machine.ts';
import { needsPipes, type PipePool } from './pipes.ts';
import { statusOf } from './process-status.ts';
import { ProcessTerminal } from './process-terminal.ts';
import { Restarts } from './restarts.ts';
import type { ProcessScan } from './scan.ts';
import type { ProcessSpec } from './spec.ts';
import { Waiters } from './waiters.ts';
import type { Wish } from './wish.ts';

/** The interval for polling leftovers after they were signalled. */
const surveyIntervalMs = 20;
/** How long a leader may survive SIGKILL before it is given up. */
const lastMs = 1_000;

export class SupervisedProcess {
  /** What is still to be done with it. `start` and `stop` fulfil a wish, and `kill` cancels it. */
  wish: Wish | null = null;
  /** How often a start or restart has been requested. Restarts by the restart policy do not count. */
  startRequests = 0;
  /** What faults have set for its later starts. These override the spec, and outlast a reload. */
  variables: EnvironmentVariables = {};
  #spec: ProcessSpec;
  readonly #log: LogChannel;
  readonly #pipes: PipePool;
  readonly #events: ProcessEvents;
  readonly #readiness: Readiness;
  readonly #hints: Hints;
  #state: State = idle;
  readonly #instance: Instance;
  readonly #inputs: Input[] = [];
  #stepping = false;
  #draining = 0;
  /** A stop of this instance has been requested. */
  #told = false;
  /** The next instance starts once all output of the last one has been read, and there are pipes for it. */
  #spawnWaits = false;
  /** The servers that had the checked ports before the newest instance. It does not start until they are known. */
  #priorListeners: readonly PriorListener[] = [];
  #priorLookup: Promise<unknown> | null = null;
  #starts = 0;
  /** The number of the last instance that has been ready. */
  #lastReady = 0;
  #startedAt: Date | null = null;
  #exit: Exit | null = null;
  #delay: NodeJS.Timeout | null = null;
  readonly #restarts: Restarts;
  readonly #waiters = new Waiters();
  readonly terminal = new ProcessTerminal();
  readonly containers: ProcessContainers;

  /** `tag` marks everything that the process starts. It must be unique on this machine. */
  constructor(
    spec: ProcessSpec,
    tag: string,
    log: LogChannel,
    scan: ProcessScan,
    pipes: PipePool,
    shims: ClientShims,
    events: ProcessEvents,
  ) {
    this.#spec = spec;
    this.#log = log;
    this.#pipes = pipes;
    this.#events = events;
    this.#readiness = new Readiness(log, () => this.#changed());
    this.#hints = new Hints(log);
    this.#restarts = new Restarts(log);
    this.containers = new ProcessContainers(shims, tag, () => this.#changed(), events.onContainerRequest);
    this.#instance = new Instance(this, {
      tag,
      log,
      scan,
      events: { ...events, onChanged: () => this.#changed() },
      feed: (input) => this.#feed(input),
      onLeaderOver: () => this.#readiness.end(),
    });
  }

  get spec(): ProcessSpec {
    return this.#spec;
  }

  /** Replaces the spec. A new command applies from the next start; supervision settings apply at once. */
  adopt(spec: ProcessSpec): void {
    const isCheckNew = JSON.stringify(spec.ready) !== JSON.stringify(this.#spec.ready);
    this.#spec = spec;
    if (!isCheckNew) return;
    const ports = checkedAddresses(spec).map(({ port }) => port);
    const priors = this.#priorListeners.filter(({ port }) => this.portConflict !== null && ports.includes(port));
    this.#readiness.replace(spec.ready, spec.cwd, this.#priorServers(priors));
    this.#changed();
  }

  /**
   * True if the process is running, has passed its check since it started, and is not failing it now. If the check
   * waits for the process to finish, true once it, or its daemon's launcher, has exited with code 0.
   */
  get ready(): boolean {
    const { type } = this.#spec.ready;
    const { daemon } = this.#instance;
    const isRunning = this.#state.type === 'running';
    if (type === 'finished' && daemon !== null) return isRunning && daemon.hasLaunched;
    if (type === 'finished') return this.isDown && this.#exit?.code === 0;
    return isRunning && this.#readiness.isReady && (type !== 'started' || daemon?.lacksPid !== true);
  }

  /** Names the server that had the port of its ready check first, and still has it. Otherwise null. */
  get portConflict(): string | null {
    return this.#readiness.conflict;
  }

  /** How to fix a likely mistake in its setup, or null. */
  get hint(): string | null {
    return this.#hints.latest ?? (this.wasReady ? null : this.#hints.ofFirstStart);
  }

  get grace(): Pick<GracePeriod, 'trouble' | 'remainingMs'> {
    return this.#instance.grace;
  }

  /** The stop timeout of a container, which extends the default grace period. Null if there is none to wait for. */
  get stopTimeout(): StopTimeout | null {
    return this.#spec.isGraceChosen ? null : (this.containers.owned?.stopTimeout ?? null);
  }

  /** True if it runs and has been ready, but its check fails now. */
  get ailing(): boolean {
    return this.#state.type === 'running' && this.group !== null && this.#lastReady === this.#starts && !this.ready;
  }

  /** True if any of its instances has been ready. */
  get wasReady(): boolean {
    return this.#lastReady > 0 || this.ready;
  }

  /** True if the process starts only on request, and has not been started yet. */
  get dormant(): boolean {
    return this.#spec.isManual === true && this.#starts === 0 && this.isDown;
  }

  /** True if its stop is waiting for other processes to exit. */
  get queued(): boolean {
    return this.#state.type === 'stopping' && this.#state.isQueued === true;
  }

  get state(): State {
    return this.#state;
  }

  /** True if nothing is alive, nothing is about to start, and all output has been read. */
  get isDown(): boolean {
    return this.#state.type === 'idle' && this.#draining === 0;
  }

  /** False while it is stopping, and while its state is `running` but it has not been spawned yet. */
  get settled(): boolean {
    return this.#state.type === 'running' ? this.group !== null : this.#state.type === 'waiting' || this.isDown;
  }

  /** True while the process is suspended: it exists but does nothing. */
  get paused(): boolean {
    return this.group?.paused ?? false;
  }

  /** Suspends the whole process group and its containers until it is resumed or stopped. Does nothing unless the process runs. */
  pause(): void {
    if (this.#state.type !== 'running' || this.group === null || this.group.paused) return;
    this.group.pause();
    this.containers.owned?.setPaused(true);
    this.#changed();
  }

  resume(): void {
    if (!this.paused) return;
    this.group?.resume();
    this.containers.owned?.setPaused(false);
    this.#changed();
  }

  /** The pid of the leader (also the group id), or of its daemon. 0 before the first start. */
  get pid(): number {
    return this.group?.pid ?? 0;
  }

  /** The pid that is shown: `pid`, unless that is the shell of a simple command. */
  get programPid(): number {
    return this.group?.programPid ?? 0;
  }

  /** The operating system's processes of the newest instance. Null if it has not been started. */
  get group(): ProcessGroup | null {
    return this.#instance.group;
  }

  start(): void {
    this.wish = null;
    this.#restarts.forget();
    this.#feed({ type: 'start' });
  }

  /** Marks the process as waiting. `start` follows once others are ready. */
  hold(): void {
    if (this.wish?.type === 'run') this.wish = { ...this.wish, isGivenUp: false };
    this.#restarts.forget();
    this.#feed({ type: 'hold' });
  }

  /** Lets a process of which nothing is alive wait no longer. It keeps its wish to run. */
  giveUp(): void {
    if (this.wish?.type !== 'run') return;
    this.wish = { ...this.wish, isGivenUp: true };
    this.#feed({ type: 'stop', signal: this.wish.signal });
  }

  /** Sends the stop signal to the group once `turn` has resolved. Kills the survivors after the grace period. */
  stop(signal: Signal, turn?: Promise<unknown>): void {
    this.wish = null;
    this.#end('stop', signal, turn);
  }

  restart(signal: Signal, turn?: Promise<unknown>): void {
    this.#restarts.forget();
    this.#end('restart', signal, turn);
  }

  /**
   * Asks its bundled members not to wait for their clients' streams when they stop, as etcd would for 7 s. The request may
   * arrive after the stop signal. Call this only if this instance is about to stop, and no test judges that stop.
   */
  stopEarly(): void {
    const { stopEarlyFile } = this.#spec;
    // Without the file, as after a logout has removed its folder, the stop only takes longer.
    if (stopEarlyFile !== undefined && !this.isDown) tryOr(() => writeFileSync(stopEarlyFile, ''), undefined);
  }

  #end(type: 'stop' | 'restart', signal: Signal, turn: Promise<unknown> | undefined): void {
    const starts = this.#starts;
    const isQueued = turn !== undefined && this.#state.type === 'running' && this.group !== null;
    this.#feed({ type, signal: this.#spec.stopSignal ?? signal, isQueued });
    if (isQueued) void turn.then(() => this.#starts === starts && this.#feed({ type: 'turn' }));
  }

  /** Sends a signal to the program, or to its daemon, but not to their children. */
  forward(signal: Signal): void {
    this.#instance.forward(signal);
  }

  kill(): void {
    this.wish = null;
    this.#instance.grace.cutShort();
    this.#feed({ type: 'kill' });
  }

  /**
   * Kills it so that it ends no server that it has not started: without a signal that a client or a trap could pass on,
   * without its stop command, and without its borrowed containers.
   */
  killAlone(): void {
    this.withholdStop();
    this.containers.owned?.release();
    this.kill();
    this.group?.signal('SIGKILL');
  }

  /** The stop command will not run for the running instance, which gets the stop signal in its place. */
  withholdStop(): void {
    this.#instance.daemon?.withholdStop();
  }

  /** Resolves to whether it has to wait for its container before it counts as ready. See `awaitsContainer`. */
  async isStartingContainer(): Promise<boolean> {
    if (this.#spec.awaitsContainer !== true || this.#state.type !== 'running') return false;
    return this.containers.isStarting(this.#spec, () => this.group?.findParts() ?? []);
  }

  /**
   * Kills everything without waiting for it. This is the last resort when the supervisor itself must exit immediately.
   */
  killNow(): void {
    if (this.#state.type === 'idle') return;
    this.#readiness.end();
    this.group?.signal('SIGKILL');
    this.group?.signalStrays('SIGKILL');
  }

  /** How often it has been started. */
  get starts(): number {
    return this.#starts;
  }

  /** When it was last started. Null before the first start. */
  get startedAt(): Date | null {
    return this.#startedAt;
  }

  /** How it last exited. Null if it never has. */
  get exit(): Exit | null {
    return this.#exit;
  }

  /** Resolves to true once `condition` holds, or to false after `timeoutMs`. It is checked after every change. */
  until(condition: () => boolean, timeoutMs: number | null = null): Promise<boolean> {
    return this.#waiters.until(condition, timeoutMs);
  }

  status(now: Date): ProcessStatus {
    return statusOf(this, now);
  }

  note(text: string): void {
    this.#log.note(text);
  }

  #feed(input: Input): void {
    this.#inputs.push(input);
    if (this.#stepping) return;
    this.#stepping = true;
    for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
      const { state, effects } = step(this.#state, next);
      this.#state = state;
      this.#told ||= state.type === 'stopping';
      for (const effect of effects) this.#carryOut(effect);
    }
    this.#stepping = false;
    this.#changed();
  }

  #changed(): void {
    if (this.ready) this.#lastReady = this.#starts;
    this.#waiters.wake();
    this.#events.onChanged();
  }

  #carryOut(effect: Effect): void {
    switch (effect.type) {
      case 'spawn':
        this.#instance.group = null;
        this.#spawnWaits = true;
        this.#findPriorListeners();
        this.#trySpawn();
        return;
      case 'signal':
        this.#instance.signal(effect);
        if (!this.#spawnWaits) return;
        this.#spawnWaits = false;
        this.#feed({ type: 'exited', exit: { code: null, signal: effect.signal } });
        return;
      case 'armGrace':
        this.#instance.grace.begin(
          this.#spec.graceMs,
          () => this.#instance.graceElapsed(),
          () => this.stopTimeout !== null,
        );
        return;
      case 'armLast':
        this.#instance.grace.begin(this.#lastMs, () => this.#feed({ type: 'graceElapsed' }));
        return;
      case 'disarmGrace':
        this.#instance.grace.cancel();
        return;
      case 'armDelay':
        this.#delay = setTimeout(() => this.#feed({ type: 'delayElapsed' }), effect.delayMs);
        return;
      case 'disarmDelay':
        clearTimeout(this.#delay ?? undefined);
        this.#delay = null;
        return;
      case 'survey':
        if (effect.delayed) setTimeout(() => this.#instance.survey(), surveyIntervalMs);
        else this.#instance.survey();
        return;
      case 'ended':
        this.#ended(effect.exit);
        return;
      case 'abandoned':
        this.#instance.abandon();
        return;
      case 'disown':
        this.wish = null;
        this.#instance.leaderOver({ code: null, signal: 'SIGKILL' });
        return;
      default:
        unreachable(effect);
    }
  }

  /** An object cannot be killed. It has to close its files. */
  get #lastMs(): number {
    return this.#spec.inProcess === undefined ? lastMs : Math.max(lastMs, this.#spec.graceMs);
  }

  #findPriorListeners(): void {
    const addresses = checkedAddresses(this.#spec);
    this.#priorListeners = [];
    this.#priorLookup = null;
    if (addresses.length === 0) return;
    const lookup = findPriorListeners(addresses).then((found) => {
      if (this.#priorLookup !== lookup) return;
      this.#priorListeners = found;
      this.#priorLookup = null;
      this.#trySpawn();
      this.#changed();
    });
    this.#priorLookup = lookup;
  }

  #priorServers(listeners: readonly PriorListener[]): PriorServers {
    const isClient = (pid: number) => reusesContainer(system.program(pid).command);
    const isPrior = ({ port }: Address) => listeners.some((listener) => listener.port === port);
    const isOwnContainer = () =>
      containerAddresses(this.containers.running, this.#spec).some(isPrior) ||
      reusesContainer(this.#spec.command) ||
      (this.group?.findParts() ?? []).some(isClient);
    return { listeners, isOwnContainer };
  }

  /** Starts the next instance if one is to start and nothing is missing for it. */
  #trySpawn(): void {
    if (!this.#spawnWaits || this.#draining > 0 || this.#priorLookup !== null) return;
    const streams = this.#streams();
    if (streams === 'later') return;
    this.#spawnWaits = false;
    this.#spawn(streams);
  }

  #streams(): Streams | 'later' {
    if (this.#spec.tty || this.terminal.isWanted) return { terminal: this.terminal.size };
    if (!needsPipes(this.#spec)) return { pipes: null };
    const pipes = this.#pipes.take(() => {
      this.#trySpawn();
      this.#changed();
    });
    return pipes === 'later' ? pipes : { pipes };
  }

  #spawn(streams: Streams): void {
    this.#starts++;
    this.#told = false;
    this.#startedAt = new Date();
    const { greeting, cwd, ready, stopEarlyFile } = this.#spec;
    if (stopEarlyFile !== undefined && existsSync(stopEarlyFile)) rmSync(stopEarlyFile, { force: true });
    for (const line of greeting) this.#log.note(line, { type: 'starting' });
    const env = this.#instance.start(this.variables, streams, (group, env) => {
      const isStarting = () => this.#state.type === 'running' && this.#lastReady < this.#starts;
      this.#hints.begin({ group, env, spec: () => this.#spec, isStarting });
    });
    if (env === null) return;
    const priors = this.#priorServers(this.#priorListeners);
    // A script without a check is ready at once, before it has called any client.
    const mayAwait = this.#spec.awaitsContainer && (ready.type !== 'started' || usesContainers(this.#spec.command));
    const isEarly = mayAwait ? () => this.isStartingContainer() : undefined;
    this.#readiness.begin(
      ready,
      { cwd, env: { ...env, ...this.#spec.readyEnv }, launcher: this.#spec.checkLauncher },
      priors,
      isEarly,
    );
  }

  #ended(exit: Exit): void {
    this.terminal.replace(null);
    this.#events.onGone(this.group?.id ?? 0);
    this.#draining++;
    const wanted = this.#told;
    const { isLeftBehind } = this.#instance;
    void Promise.all([this.#log.drain(), this.#instance.daemon?.closed, this.containers.end()]).then(() => {
      this.#draining--;
      this.#hints.end();
      if (this.#starts === 1 && !wanted && !this.wasReady) this.#hints.noteEarlyExit(this.#spec, exit);
      this.#exit = exit;
      if (wanted && isFailureNote(describeExit(exit))) this.#log.noteInHistory?.(requestedExitNote);
      if (!isLeftBehind) this.#log.note(describeExit(exit), { type: 'exited', ...exit });
      this.#trySpawn();
      const again = this.#restartByPolicy(exit);
      this.#events.onEnded(exit, wanted, again);
      this.#changed();
    });
  }

  /** Returns true if the process starts again. */
  #restartByPolicy(exit: Exit): boolean {
    if (this.#state.type !== 'idle' || !this.#state.retry) return false;
    const delayMs = this.#restarts.delayAfter(exit, this.#spec.restart);
    if (delayMs === null) return false;
    this.#feed({ type: 'retry', delayMs });
    return true;
  }
}
