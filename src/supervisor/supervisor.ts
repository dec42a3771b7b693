/** Owns all processes of one run: starts them, applies the exit policy, and ends them together. */

import { randomBytes } from 'node:crypto';
import type { Result } from '../base/result.ts';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';
import { type Change, Commands, type Requester, type RunFiles, type RunToChange, type Warn } from './commands.ts';
import { ClientShims } from './containers/client-shims.ts';
import type { ContainerRequest } from './containers/owned-containers.ts';
import type { VolumeRequest } from './containers/volume-request.ts';
import type { ControlRequest } from './control/protocol.ts';
import type { ServiceFacts } from './observe/model.ts';
import type { LogChannel } from './output/log-mux.ts';
import { portConflicts } from './ports/preflight.ts';
import { Guard } from './process/guard.ts';
import { noGroup } from './process/in-process-group.ts';
import type { ProcessEvents } from './process/instance.ts';
import type { Exit, Signal } from './process/machine.ts';
import { PipePool } from './process/pipes.ts';
import { SupervisedProcess } from './process/process.ts';
import { ProcessScan } from './process/scan.ts';
import type { ProcessSpec } from './process/spec.ts';
import { ProcessSet } from './process-set.ts';
import type { ReloadPlan } from './reload-plan.ts';
import { awaitsChange, Watches } from './watch/watches.ts';

export interface ExitPolicy {
  /** The first process that fails stops all others, and the run fails. */
  readonly exitOnError: boolean;
  /** The first process that exits by itself stops all others, whatever its exit code. */
  readonly exitOnAny: boolean;
  /** The run ends when no process is left. */
  readonly exitOnStop: boolean;
  /** The signal that requests a graceful exit. */
  readonly stopSignal: Signal;
  /** Bundled members stop early at a restart that is no fault. A test judges its restarts, and leaves this off. */
  readonly restartsEarly?: boolean;
}

/** How a run ended. */
export interface RunResult {
  /** The failure that ended the run under `exitOnError` or `exitOnAny`, or null. */
  readonly failure: { readonly name: string; readonly exit: Exit } | null;
  /** The most recent exit of each process, oldest first. */
  readonly ends: readonly ProcessEnd[];
  /** The run was stopped by a control request. */
  readonly wasOrdered: boolean;
  /** True if the exits of its processes have ended the run, and no signal or request has. */
  readonly hasEndedItself: boolean;
}

export interface ProcessEnd {
  readonly name: string;
  readonly exit: Exit;
  /** True if the process or the whole run was being stopped. */
  readonly stopping: boolean;
  /** True if a fault was active on the process or on one of its links. */
  readonly isUnderFault: boolean;
  /** The process was ready at some time, or exited with 0. False if the shell did not find its program. */
  readonly wasUp: boolean;
}

/** Shell exit codes for a command that is not executable or not found. Spawn failures use these codes too. */
const unrunnableCodes = [126, 127];
/** If a stop takes longer than this, the log names the processes that are still running. */
const slowAfterMs = 2_000;
/** The interval of a timer that only keeps Node from exiting while a run has no process. */
const keepAliveMs = 1 << 30;

export interface RunFolders extends Required<Pick<ProcessEvents, 'startProblem' | 'currentPath'>> {
  restartProblem: RunToChange['restartProblem'];
}

/** Receives each event of the processes at once. */
export interface RunWatcher {
  started(spec: ProcessSpec, pid: number): void;
  exited(spec: ProcessSpec, exit: Exit): void;
  /** The state of a process, or whether the process is ready, may have changed. */
  changed(): void;
  isUnderFault?(name: string): boolean;
  /** Called at each change, before waiting processes start. False keeps those processes waiting. */
  mayStart?(): boolean;
  /** A client's request about a container is held until this resolves. False drops the request. Must not reject. */
  admitsRequest?(process: SupervisedProcess, request: ContainerRequest | VolumeRequest): Promise<boolean>;
  /** Knows what has happened to the folders of the run. Without this object, every process may start, and no folder moves. */
  readonly folders?: RunFolders;
  /**
   * All processes are about to be stopped. The processes get their signal when the promise resolves, or at once if the result is null.
   */
  ending(): Promise<void> | null;
}

export class Supervisor {
  /** Called at each start of a process. Returns variables for this instance alone. */
  instanceVariables: (spec: ProcessSpec) => EnvironmentVariables = () => ({});
  readonly #processes: ProcessSet;
  readonly #commands: Commands;
  readonly #log: (spec: ProcessSpec) => LogChannel;
  readonly #watcher: RunWatcher;
  readonly #runTag: string;
  readonly #scan = new ProcessScan();
  readonly #pipes = new PipePool();
  /** The number of tags given out so far. Each instance has its own tag. */
  #instances = 0;
  #running = false;
  readonly #policy: ExitPolicy;
  readonly #guard: Guard;
  readonly #shims: ClientShims;
  readonly #result: Promise<RunResult>;
  #finish: (result: RunResult) => void = () => {};
  #failure: RunResult['failure'] = null;
  #wasOrdered = false;
  /** True if an exit has stopped the run, under `exitOnError` or `exitOnAny`. */
  #isStoppedByExit = false;
  readonly #ends = new Map<string, ProcessEnd>();
  #stopping = false;
  /** Nothing may start any more, because nobody would supervise a new process. */
  #isOver = false;
  #holds = 0;
  readonly #watches = new Watches(
    () => this.processes,
    (processes, superseded) => this.#commands.renew(processes, superseded),
  );
  #earlyStops = 0;
  #keepAlive: NodeJS.Timeout | null = null;

  /** `log` returns the log channel of a spec, `files` are read on a reload, and `watcher` receives all events. */
  constructor(
    specs: readonly ProcessSpec[],
    log: (spec: ProcessSpec) => LogChannel,
    policy: ExitPolicy,
    files: RunFiles,
    watcher: RunWatcher,
  ) {
    this.#policy = policy;
    this.#log = log;
    this.#watcher = watcher;
    this.#runTag = `${process.pid}.${randomBytes(6).toString('hex')}.`;
    this.#guard = new Guard(this.#runTag);
    this.#shims = new ClientShims(this.#runTag, (folder) => this.#guard.ownFolder(folder));
    this.#pipes.prepare(specs);
    const { stopSignal } = policy;
    this.#processes = new ProcessSet(specs, (spec) => this.#create(spec), stopSignal, policy.restartsEarly);
    this.#commands = new Commands({
      processes: this.#processes,
      files,
      isStopping: () => this.#stopping || this.#isOver,
      hold: () => this.hold(),
      restartProblem: (processes) => watcher.folders?.restartProblem(processes) ?? null,
      stopAll: () => {
        this.#wasOrdered = true;
        this.stopAll(stopSignal);
        return this.#result;
      },
      changed: () => {
        if (!this.#stopping && !this.#isOver) this.#watches.update();
        this.#changed();
      },
    });
    this.#result = new Promise((resolve) => {
      this.#finish = resolve;
    });
  }

  get processes(): readonly SupervisedProcess[] {
    return this.#processes.all;
  }

  get downServices(): readonly ServiceFacts[] {
    return this.#processes.downServices;
  }

  /** Call this when a service has come up or gone down. Processes that have waited for the service start. */
  servicesChanged(services: readonly ServiceFacts[]): void {
    this.#processes.downServices = services.filter(({ isUp }) => !isUp);
    if (this.#running && !this.#isOver) this.#changed();
  }

  /** Returns a name that selects only this process. The first instance of a scaled entry has the entry's name. */
  nameOfOnly(name: string): string {
    const called = this.#processes.called(name);
    return called.length > 1 && called.some(({ spec }) => spec.name === name) ? `${name}.1` : name;
  }

  /** Returns a tag for a process that the caller starts. The guard ends that process if the supervisor is killed. */
  newTag(): string {
    return `${this.#runTag}${this.#instances++}`;
  }

  /** Registers folders that are removed if the supervisor is killed. */
  ownFolders(folders: readonly string[]): void {
    for (const folder of folders) this.#guard.ownFolder(folder);
  }

  /** Sets the sequence that restores the terminal if this process is killed. Pass '' once the terminal is restored. */
  terminalTaken(undo: string): void {
    this.#guard.terminalTaken(undo);
  }

  #create(spec: ProcessSpec): SupervisedProcess {
    const tag = this.newTag();
    const created: SupervisedProcess = new SupervisedProcess(
      spec,
      tag,
      this.#log(spec),
      this.#scan,
      this.#pipes,
      this.#shims,
      {
        startProblem: (next) => this.#watcher.folders?.startProblem(next) ?? null,
        currentPath: (path) => this.#watcher.folders?.currentPath(path) ?? path,
        onStarting: () => this.instanceVariables(created.spec),
        onStarted: (groupId, outputs) => {
          if (groupId !== noGroup) this.#guard.groupStarted(groupId, outputs);
          this.#watcher.started(created.spec, groupId === noGroup ? process.pid : groupId);
        },
        onExited: (exit) => this.#watcher.exited(created.spec, exit),
        onDaemon: (pid) => this.#guard.groupStarted(pid, []),
        onGone: (groupId) => this.#guard.groupOver(groupId),
        onEnded: (exit, wanted, again) => this.#ended(spec.name, exit, wanted, again),
        onChanged: () => this.#changed(),
        onContainerRequest: async (request) => (await this.#watcher.admitsRequest?.(created, request)) ?? true,
      },
    );
    return created;
  }

  /** Starts these processes and their dependencies, unless stopping. Dormant processes start only as dependencies. */
  run(processes = this.processes): void {
    if (this.#stopping) return;
    this.#keepAlive = setInterval(() => {}, keepAliveMs);
    this.#watches.update();
    this.#processes.start(this.#processes.withNeeded(processes.filter((process) => !process.dormant)));
    for (const { dormant, spec } of this.processes)
      if (dormant) this.#log(spec).note(`autostart is off: clusterctl run start ${spec.name} starts it`);
    this.#running = true;
    this.#changed();
  }

  /** Until `work` has settled, bundled members that stop do so early. */
  async withEarlyStops<T>(work: () => Promise<T>): Promise<T> {
    this.#earlyStops++;
    this.#hurryStops();
    return work().finally(() => this.#earlyStops--);
  }

  #hurryStops(): void {
    if (this.#earlyStops === 0) return;
    for (const process of this.processes) if (process.state.type === 'stopping') process.stopEarly();
  }

  #changed(): void {
    this.#hurryStops();
    if (!this.#stopping && this.#watcher.mayStart?.() !== false) this.#processes.reconcile();
    this.#watcher.changed();
    if (!this.#running) return;
    this.#processes.removeLeft();
    this.#finishIfOver();
  }

  /** Keeps the run alive without processes, until the returned function is called. */
  hold(): () => void {
    this.#holds++;
    return () => {
      this.#holds--;
      this.#finishIfOver();
    };
  }

  /** Resolves when the run is over and none of its processes is alive. */
  get ended(): Promise<RunResult> {
    return this.#result;
  }

  /** True once the run has ended, a moment before `ended` resolves. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get stopping(): boolean {
    return this.#stopping;
  }

  /** Stops all processes, dependents first, and ends the run. A process is killed after its grace period. */
  stopAll(signal: Signal): void {
    if (this.#stopping) return;
    this.#stopping = true;
    const prepared = this.#watcher.ending();
    if (prepared === null) this.#signalAll(signal);
    else {
      this.#watcher.changed();
      void prepared.then(() => this.#signalAll(signal));
    }
  }

  #signalAll(signal: Signal): void {
    this.#watches.close();
    for (const process of this.processes) process.stopEarly();
    this.#processes.stop(this.processes, signal);
    for (const process of this.processes) void nameIfSlow(process);
    this.#finishIfOver();
  }

  /** Passes a signal on to every process that runs. */
  forward(signal: Signal): void {
    for (const process of this.processes) process.forward(signal);
  }

  /** Kills all processes without a grace period. */
  killAll(): void {
    this.#stopping = true;
    for (const process of this.processes) process.kill();
    this.#finishIfOver();
  }

  /** Executes a control request. Resolves on completion. */
  execute(request: ControlRequest, requester: Requester = 'run', warn?: Warn): Promise<Result<null, string>> {
    return this.#commands.execute(request, requester, warn);
  }

  /** Rereads the files and applies them. An error changes nothing, unless the message begins with "reloaded". */
  reload(): Promise<Result<ReloadPlan, string>> {
    return this.#commands.reload();
  }

  /** Lets `work` change which processes there are. Reloads and other such changes wait meanwhile. */
  change(work: Change): Promise<Result<null, string>> {
    return this.#commands.change(work);
  }

  /** Does the same for the members of a cluster, and also takes turns with rolling restarts. */
  changeMembers(work: Change): Promise<Result<null, string>> {
    return this.#commands.rollings.run(() => this.change(work));
  }

  /** Kills all processes without waiting for them. Used right before the supervisor itself exits. */
  killNow(): void {
    for (const process of this.processes) process.killNow();
  }

  /** Logs a summary of why an exited etcd could not listen on its ports. The etcd's own output is verbose. */
  async #explain(process: SupervisedProcess): Promise<void> {
    const { refused } = await portConflicts([process.spec]);
    const reasons = refused.get(process.spec.name) ?? [];
    if (!this.#stopping && process.state.type !== 'running') for (const reason of reasons) process.note(reason);
  }

  #ended(name: string, exit: Exit, wanted: boolean, again: boolean): void {
    this.#ends.delete(name); // so that the order follows the last ends
    const process = this.processes.find((candidate) => candidate.spec.name === name);
    const isUnderFault = this.#watcher.isUnderFault?.(name) === true;
    this.#ends.set(name, { name, exit, stopping: wanted, isUnderFault, wasUp: this.#wasUp(process, exit) });
    if (exit.code !== 0 && !wanted && !this.#stopping && process?.spec.endpoint !== null && process !== undefined)
      void this.#explain(process);
    const { exitOnError, exitOnAny, stopSignal } = this.#policy;
    const hasFailed = exit.code !== 0;
    if (!wanted && !again && !this.#stopping && (exitOnAny || (exitOnError && hasFailed))) {
      if (hasFailed) this.#failure = { name, exit };
      this.#isStoppedByExit = true;
      this.stopAll(stopSignal);
    }
    this.#finishIfOver();
  }

  #wasUp(process: SupervisedProcess | undefined, { code }: Exit): boolean {
    if (process === undefined || code === 0) return true; // a reload has removed the process, or the process has done its work
    const isShellOnly = process.spec.ready.type === 'started' && unrunnableCodes.includes(code ?? 0);
    return !isShellOnly && process.wasReady;
  }

  #finishIfOver(): void {
    if (!this.processes.every((process) => process.isDown)) return;
    if (!this.#stopping && (!this.#policy.exitOnStop || !this.#running || this.#holds > 0 || this.#awaitsUser()))
      return;
    this.#isOver = true;
    // A request may have stopped the last process.
    const last = [...this.#ends.values()].at(-1);
    const hasEndedItself = this.#isStoppedByExit || (!this.#stopping && (last?.stopping !== true || last.isUnderFault));
    this.#watches.close();
    clearInterval(this.#keepAlive ?? undefined);
    const pipesClosed = this.#pipes.close();
    for (const { containers } of this.processes) containers.close();
    this.#shims.close();
    void Promise.all([pipesClosed, this.#guard.close()]).then(() => {
      this.#finish({
        failure: this.#failure,
        ends: [...this.#ends.values()],
        wasOrdered: this.#wasOrdered,
        hasEndedItself,
      });
    });
  }

  /** Whether the run stays although nothing runs, because the user or a changed file is going to start a process. */
  #awaitsUser(): boolean {
    const { processes } = this;
    if (processes.some((process) => this.#commands.keepsRunAlive(process))) return true;
    return processes.some(awaitsChange) || (processes.length > 0 && processes.every((process) => process.dormant));
  }
}

async function nameIfSlow(process: SupervisedProcess): Promise<void> {
  await process.until(() => !process.queued);
  const { graceMs, stop } = process.spec;
  if (graceMs <= slowAfterMs || (await process.until(() => process.isDown, slowAfterMs))) return;
  if (process.group?.isStopShortened === true) return;
  const after = `${slowAfterMs / 1000} s after its stop ${stop ? 'command' : 'signal'}`;
  // The time of SIGKILL is not known yet, because wrappers and traps get grace periods of their own.
  process.note(`still running ${after}: ${timeLeft(process)}; Ctrl-C kills it now`);
}

function timeLeft({ grace, stopTimeout }: SupervisedProcess): string {
  const seconds = (ms: number) => `${Math.round(ms / 1000)} s`;
  if (stopTimeout === null || stopTimeout.remainingMs < grace.remainingMs + 500)
    return `its grace period ends in ${seconds(grace.remainingMs)}`;
  const { container, remainingMs } = stopTimeout;
  return Number.isFinite(remainingMs)
    ? `the stop timeout of container ${container} ends in ${seconds(remainingMs)}`
    : `container ${container} has no stop timeout`;
}
