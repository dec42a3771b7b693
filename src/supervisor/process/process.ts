/** Supervises one process across restarts: executes the state machine's effects, and feeds it the results. */

import { unreachable } from '../../base/assert.ts';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { system } from '../../base/system/system.ts';
import type { ClientShims } from '../containers/client-shims.ts';
import { containerAddresses } from '../containers/container-addresses.ts';
import { ProcessContainers } from '../containers/process-containers.ts';
import type { StopTimeout } from '../containers/stop-timeouts.ts';
import type { ProcessStatus } from '../control/protocol.ts';
import { isFailureNote, requestedExitNote } from '../history/exit-notes.ts';
import type { LogChannel } from '../output/log-mux.ts';
import type { Address } from '../participant.ts';
import { checkedAddresses } from '../ready/checked-addresses.ts';
import { reusesContainer } from '../ready/container-command.ts';
import { findPriorListeners, type PriorListener, type PriorServers } from '../ready/prior-listeners.ts';
import { Readiness } from '../ready/readiness.ts';
import { Daemon } from './daemon.ts';
import { GracePeriod } from './grace-period.ts';
import { type ProcessGroup, type Streams, startGroup, taggedEnvironment } from './group.ts';
import { Hints } from './hints.ts';
import { InProcessGroup } from './in-process-group.ts';
import { describeExit, type Effect, type Exit, type Input, idle, type Signal, type State, step } from './machine.ts';
import { needsPipes, type PipePool } from './pipes.ts';
import { statusOf } from './process-status.ts';
import { ProcessTerminal } from './process-terminal.ts';
import { Restarts } from './restarts.ts';
import type { ProcessScan } from './scan.ts';
import { hasDaemon, type ProcessSpec } from './spec.ts';
import { Waiters } from './waiters.ts';
import type { Wish } from './wish.ts';

export interface ProcessEvents {
  /** An instance is about to start. Returns the variables that it gets in addition to those of its spec. */
  onStarting(): EnvironmentVariables;
  /** The process has started as the leader of this group. `outputs` are as `outputsOf` returns them. */
  onStarted(groupId: number, outputs: readonly string[]): void;
  /** The main process has exited. Other processes of its group may still be alive. */
  onExited(exit: Exit): void;
  /** The process has left a daemon with this id behind. */
  onDaemon(pid: number): void;
  /** No process of the group, or no daemon with this id, is alive any more. */
  onGone(groupId: number): void;
  /**
   * All processes of the instance have exited, and their output has been read. `wanted`: the stop was requested.
   * `again`: it will restart automatically.
   */
  onEnded(exit: Exit, wanted: boolean, again: boolean): void;
  /** Its state, or whether it is ready, may have changed. */
  onChanged(): void;
}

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
  readonly #tag: string;
  readonly #log: LogChannel;
  readonly #scan: ProcessScan;
  readonly #pipes: PipePool;
  readonly #events: ProcessEvents;
  readonly #readiness: Readiness;
  readonly #hints: Hints;
  #state: State = idle;
  /** The group of the newest instance. Null if it could not be started, and before the first start. */
  #group: ProcessGroup | null = null;
  /** The same group, until the exit of its leader is known. */
  #led: ProcessGroup | null = null;
  /** Null unless the newest instance has a stop command or a pid file. */
  #daemon: Daemon | null = null;
  readonly #grace: GracePeriod;
  readonly #inputs: Input[] = [];
  #stepping = false;
  #draining = 0;
  /** A stop of this instance has been requested. */
  #told = false;
  /** Some of its processes have survived SIGKILL. */
  #leftBehind = false;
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
    this.#tag = tag;
    this.#log = log;
    this.#scan = scan;
    this.#pipes = pipes;
    this.#events = events;
    this.#readiness = new Readiness(log, () => this.#changed());
    this.#hints = new Hints(log);
    this.#grace = new GracePeriod(log);
    this.#restarts = new Restarts(log);
    this.containers = new ProcessContainers(shims, tag, () => this.#changed());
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
    const isRunning = this.#state.type === 'running';
    if (type === 'finished' && this.#daemon !== null) return isRunning && this.#daemon.hasLaunched;
    if (type === 'finished') return this.isDown && this.#exit?.code === 0;
    return isRunning && this.#readiness.isReady && (type !== 'started' || this.#daemon?.lacksPid !== true);
  }

  /** Names the server that had the port of its ready check first, and still has it. Otherwise null. */
  get portConflict(): string | null {
    return this.#readiness.conflict;
  }

  /** How to fix a likely mistake in its setup, or null. */
  get hint(): string | null {
    return this.#hints.latest;
  }

  get grace(): Pick<GracePeriod, 'trouble' | 'remainingMs'> {
    return this.#grace;
  }

  /** The stop timeout of a container, which extends the default grace period. Null if there is none to wait for. */
  get stopTimeout(): StopTimeout | null {
    return this.#spec.isGraceChosen ? null : (this.containers.owned?.stopTimeout ?? null);
  }

  /** True if it runs and has been ready, but its check fails now. */
  get ailing(): boolean {
    return this.#state.type === 'running' && this.#group !== null && this.#lastReady === this.#starts && !this.ready;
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
    return this.#state.type === 'running' ? this.#group !== null : this.#state.type === 'waiting' || this.isDown;
  }

  /** True while the process is suspended: it exists but does nothing. */
  get paused(): boolean {
    return this.#group?.paused ?? false;
  }

  /** Suspends the whole process group and its containers until it is resumed or stopped. Does nothing unless the process runs. */
  pause(): void {
    if (this.#state.type !== 'running' || this.#group === null || this.#group.paused) return;
    this.#group.pause();
    this.containers.owned?.setPaused(true);
    this.#changed();
  }

  resume(): void {
    if (!this.paused) return;
    this.#group?.resume();
    this.containers.owned?.setPaused(false);
    this.#changed();
  }

  /** The pid of the leader (also the group id), or of its daemon. 0 before the first start. */
  get pid(): number {
    return this.#group?.pid ?? 0;
  }

  /** The operating system's processes of the newest instance. Null if it has not been started. */
  get group(): ProcessGroup | null {
    return this.#group;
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

  #end(type: 'stop' | 'restart', signal: Signal, turn: Promise<unknown> | undefined): void {
    const starts = this.#starts;
    const isQueued = turn !== undefined && this.#state.type === 'running' && this.#group !== null;
    this.#feed({ type, signal: this.#spec.stopSignal ?? signal, isQueued });
    if (isQueued) void turn.then(() => this.#starts === starts && this.#feed({ type: 'turn' }));
  }

  /** Sends a signal to the program, or to its daemon, but not to their children. */
  forward(signal: Signal): void {
    if (this.#led !== null) this.#group?.signalFirst(signal);
  }

  kill(): void {
    this.wish = null;
    this.#grace.cutShort();
    this.#feed({ type: 'kill' });
  }

  /**
   * Kills everything without waiting for it. This is the last resort when the supervisor itself must exit immediately.
   */
  killNow(): void {
    if (this.#state.type === 'idle') return;
    this.#readiness.end();
    this.#group?.signal('SIGKILL');
    this.#group?.signalStrays('SIGKILL');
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
        this.#group = null;
        this.#spawnWaits = true;
        this.#findPriorListeners();
        this.#trySpawn();
        return;
      case 'signal':
        this.#signalContainers(effect);
        if (this.#spawnWaits) {
          this.#spawnWaits = false;
          this.#feed({ type: 'exited', exit: { code: null, signal: effect.signal } });
        } else if (effect.target === 'strays') this.#group?.signalStrays(effect.signal);
        else if (this.#led === null) this.#group?.signal(effect.signal);
        else if (this.#daemon === null) this.#led.stop(effect.signal, this.#spec);
        else this.#daemon.end(effect.signal);
        return;
      case 'armGrace':
        this.#grace.begin(
          this.#spec.graceMs,
          () => this.#graceElapsed(),
          () => this.stopTimeout !== null,
        );
        return;
      case 'armLast':
        this.#grace.begin(this.#lastMs, () => this.#feed({ type: 'graceElapsed' }));
        return;
      case 'disarmGrace':
        this.#grace.cancel();
        return;
      case 'armDelay':
        this.#delay = setTimeout(() => this.#feed({ type: 'delayElapsed' }), effect.delayMs);
        return;
      case 'disarmDelay':
        clearTimeout(this.#delay ?? undefined);
        this.#delay = null;
        return;
      case 'survey':
        if (effect.delayed) setTimeout(() => this.#survey(), surveyIntervalMs);
        else this.#survey();
        return;
      case 'ended':
        this.#ended(effect.exit);
        return;
      case 'abandoned':
        this.#abandoned();
        return;
      case 'disown':
        this.wish = null;
        this.#leaderOver({ code: null, signal: 'SIGKILL' });
        return;
      default:
        unreachable(effect);
    }
  }

  /** A client passes the stop signal on to its containers. Those that outlive it are stopped like strays. */
  #signalContainers({ signal, target }: Extract<Effect, { type: 'signal' }>): void {
    const { owned } = this.containers;
    const { graceMs, isGraceChosen = false, stopSignal } = this.#spec;
    const grace = { graceMs, isGraceChosen };
    if (signal === 'SIGKILL') owned?.kill();
    else if (target === 'strays') owned?.stop(grace);
    else {
      if (this.paused) owned?.setPaused(false);
      owned?.expectStop({
        ...grace,
        signal,
        isSignalChosen: stopSignal !== null,
        note: (text) => this.#log.note(text),
      });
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
      (this.#group?.findParts() ?? []).some(isClient);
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
    this.#leftBehind = false;
    this.#grace.forget();
    this.#startedAt = new Date();
    const { greeting, cwd, ready, inProcess, adminSocket, observeContainers = true } = this.#spec;
    for (const line of greeting) this.#log.note(line, { type: 'starting' });
    const env = taggedEnvironment({ ...this.#spec.env, ...this.variables, ...this.#events.onStarting() }, this.#tag);
    const stalePidFile = Daemon.stampOf(this.#spec);
    this.#daemon = null;
    const group =
      inProcess !== undefined
        ? new InProcessGroup(inProcess, this.#spec.command, env)
        : startGroup(
            this.#spec,
            this.containers.begin(env, observeContainers && adminSocket === null),
            streams,
            (exit) => this.#feed({ type: 'exited', exit }),
          );
    if (group === null) return;
    this.#group = group;
    this.#led = group;
    group.stopEvents = {
      onTurn: () => this.#led === group && this.#grace.restart(),
      onFallback: (program, fallback) => this.#grace.noteFallback(program, fallback),
      onEndedByFallback: (program, fallback) => this.#grace.noteEndedByFallback(program, fallback),
      onOverdue: (pids) => this.#noteOverdue(pids),
      onStuck: () => this.#led === group && this.#feed({ type: 'graceElapsed' }),
    };
    this.terminal.replace(group.terminal);
    this.#events.onStarted(group.id, group.outputs);
    const { stdout, stderr } = group.leader;
    if (stdout !== null) this.#log.attach(stdout, 'stdout', group.id);
    if (stderr !== null) this.#log.attach(stderr, 'stderr', group.id);
    const isStarting = () => this.#state.type === 'running' && this.#lastReady < this.#starts;
    this.#hints.begin({ group, spec: () => this.#spec, isStarting });
    const onOver = (exit: Exit) => {
      if (this.#led !== group) return; // it was given up long ago
      this.#leaderOver(exit);
      this.#feed({ type: 'exited', exit });
    };
    if (!hasDaemon(this.#spec)) group.onExit(onOver);
    else {
      const instance = { spec: this.#spec, env, group, log: this.#log, stalePidFile };
      this.#daemon = new Daemon(instance, {
        ...this.#events,
        onOver,
        onChanged: () => this.#changed(),
      });
    }
    this.#readiness.begin(
      ready,
      { cwd, env: { ...env, ...this.#spec.readyEnv } },
      this.#priorServers(this.#priorListeners),
    );
  }

  #leaderOver(exit: Exit): void {
    this.#daemon?.close();
    this.#led = null;
    this.#readiness.end();
    // Processes that the leader leaves behind must not stay suspended, or they would miss the stop signal.
    if (this.paused) this.containers.owned?.setPaused(false);
    this.containers.owned?.release();
    this.#group?.resume();
    this.#events.onExited(exit);
  }

  #survey(): void {
    const found = this.#group?.survey(this.#scan, this.#tag) ?? Promise.resolve({ group: false, strays: [] });
    void found.then(async ({ group, strays }) => {
      const { owned } = this.containers;
      const hasContainers = owned !== null && (await owned.survivors()).length > 0;
      const state = this.#state;
      const isFirstAfterSuccess = state.type === 'sweeping' && !state.told && !state.graced && state.exit.code === 0;
      if (isFirstAfterSuccess && (group || strays.length > 0) && this.#daemon === null)
        this.#log.note(
          'terminating its remaining child processes; to keep a daemon, set pidFile or stop in clusterctl.yaml',
        );
      this.#feed({ type: 'surveyed', group, strays: strays.length > 0 || hasContainers });
    });
  }

  #graceElapsed(): void {
    if (this.#led?.expireGrace()) return;
    this.#noteOverdue(this.#group?.survivors() ?? []);
    this.#feed({ type: 'graceElapsed' });
  }

  #noteOverdue(pids: readonly number[]): void {
    this.#grace.noteKill(this.#describe(), pids);
  }

  #describe(): string {
    return [this.#group?.describe() ?? 'it', ...this.containers.running.map(({ name }) => `container ${name}`)].join(
      ' and ',
    );
  }

  #abandoned(): void {
    const reason = this.#group?.isForeign() === true ? ': it belongs to another user' : '';
    this.#log.note(`left behind: ${this.#describe()} survives SIGKILL${reason}`);
    this.#leftBehind = true;
  }

  #ended(exit: Exit): void {
    this.terminal.replace(null);
    this.#events.onGone(this.#group?.id ?? 0);
    this.#draining++;
    const wanted = this.#told;
    const leftBehind = this.#leftBehind;
    void Promise.all([this.#log.drain(), this.#daemon?.closed, this.containers.end()]).then(() => {
      this.#draining--;
      this.#hints.end();
      this.#exit = exit;
      if (wanted && isFailureNote(describeExit(exit))) this.#log.noteInHistory?.(requestedExitNote);
      if (!leftBehind) this.#log.note(describeExit(exit), { type: 'exited', ...exit });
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
