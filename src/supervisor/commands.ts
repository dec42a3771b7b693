/** Executes the commands of a run: start, stop, restart and reload. */
import { unreachable } from '../base/assert.ts';
import { SerialQueue } from '../base/async/serial-queue.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { ControlNote, ControlRequest, ControlWarning } from './control/protocol.ts';
import { type EtcdProcess, waitForHealth } from './etcd/cluster-health.ts';
import { clusterHintOf, mayBeOneCluster } from './etcd/members.ts';
import { canHaveLeader, omittedAmong } from './participant.ts';
import { portConflicts } from './ports/preflight.ts';
import { loadTerminals } from './process/on-terminal.ts';
import type { SupervisedProcess } from './process/process.ts';
import { outcomeOf } from './process/process-status.ts';
import type { ProcessSpec } from './process/spec.ts';
import { isKeptDown } from './process/wish.ts';
import type { ProcessSet, Refused } from './process-set.ts';
import { steadyMs } from './ready/run-readiness.ts';
import { planReload, type ReloadPlan } from './reload-plan.ts';
import { Rereading, variableNotes } from './rereading.ts';
import { rollingRestart } from './rolling-restart.ts';

/** The files that say what runs. */
export interface RunFiles {
  /** Rereads the files. Resolves to the desired processes, to the errors in the files, or to why `problemOf` refuses the processes. */
  read(
    rereading: Rereading,
    problemOf: (specs: readonly ProcessSpec[]) => string | null,
  ): Promise<Result<readonly ProcessSpec[], string>>;
  /** Resolves to the specs of processes that the run has left out. Names that the files do not contain are skipped. */
  leftOut(names: readonly string[]): Promise<Result<readonly ProcessSpec[], string>>;
  /** Resolves to the specs with which these processes would start now. Unchanged specs may be omitted. */
  current(specs: readonly ProcessSpec[], rereading: Rereading): Promise<Result<readonly ProcessSpec[], string>>;
  /** Called after the run has changed to what the files say. */
  applied(plan: ReloadPlan): void;
}

/** The run as a whole. */
export interface RunToChange {
  readonly processes: ProcessSet;
  readonly files: RunFiles;
  /** True once the run is shutting down. */
  isStopping(): boolean;
  /** Keeps the run from ending while nothing runs. The returned function lifts this. */
  hold(): () => void;
  /** Returns why a user's request must not start or restart these processes, or null. */
  restartProblem(processes: readonly SupervisedProcess[]): string | null;
  /** Stops all processes. Resolves when all processes have exited. */
  stopAll(): Promise<unknown>;
  /** Called after the processes have been replaced. */
  changed(): void;
}

/** Changes the set of processes. `apply` starts, stops and restarts processes to match the specs. */
export type Change = (
  apply: (specs: readonly ProcessSpec[]) => Promise<Result<unknown, string>>,
) => Promise<Result<null, string>>;

/**
 * The origin of a request. For a user, processes start from the current files. The run itself, as in a fault, restarts
 * the processes unchanged, regardless of the state of their dependencies.
 */
export type Requester = 'user' | 'run';

/** Gets what belongs in the reply to a request. */
export type Warn = (notice: ControlWarning | ControlNote) => void;

type Restart = (processes: readonly SupervisedProcess[]) => Promise<Result<null, string>>;

/** Default timeout for one process or its cluster to be ready again in a rolling restart. */
const rollingTimeoutMs = 60_000;

const stopped = err('the run is already stopping');

export class Commands {
  readonly #run: RunToChange;
  /** Commands that change which processes there are take turns. */
  readonly #queue = new SerialQueue();
  /** Commands that take members down one at a time take turns too. Two such commands at once could cost a cluster its quorum. */
  readonly rollings = new SerialQueue();
  /** The processes stopped with `keepRun`, with their `startRequests` at that time. */
  readonly #keepingRun = new WeakMap<SupervisedProcess, number>();

  constructor(run: RunToChange) {
    this.#run = run;
  }

  /** Whether the process was stopped with `keepRun`, and has not been started since. */
  keepsRunAlive(process: SupervisedProcess): boolean {
    return this.#keepingRun.get(process) === process.startRequests;
  }

  /** Executes a control request. Resolves on completion. */
  async execute(request: ControlRequest, requester: Requester, warn?: Warn): Promise<Result<null, string>> {
    const { processes } = this.#run;
    if (request.command === 'start') {
      const taken = await this.#takeIn(request.names.filter((name) => processes.called(name).length === 0));
      if (!taken.ok) return taken;
    }
    const named: SupervisedProcess[] = [];
    for (const name of request.names) {
      const found = processes.called(name);
      // goreman's words
      if (found.length === 0) return err(`unknown ${request.command === 'start' ? 'name' : 'proc'}: ${name}`);
      named.push(...found);
    }
    if (this.#run.isStopping() && !['status', 'stop-all'].includes(request.command)) return stopped;
    const leaving = named.find((process) => !processes.keeps(process));
    if (
      leaving !== undefined &&
      request.command.endsWith('start') &&
      !named.some((process) => processes.keeps(process))
    )
      return err(
        `${leaving.spec.name} is being removed from the run: add it to the Procfile and reload, or scale its entry up`,
      );
    const isChecked = requester === 'user' && request.command.includes('start');
    const problem = isChecked ? this.#run.restartProblem(this.#startedBy(request, named)) : null;
    if (problem !== null) return err(problem);
    const rereading = this.#rereading(named, warn);
    const restart: Restart = (some) =>
      requester === 'user'
        ? this.#restart(some, rereading)
        : this.#untilRestarted(some, () => processes.restartAlone(some));
    switch (request.command) {
      case 'status':
        break;
      case 'start':
        if (requester === 'user')
          await this.#refresh(() => processes.withNeeded(named).filter((process) => !isRunning(process)), rereading);
        return this.#start(named);
      case 'stop':
        if (request.keepRun === true) for (const process of named) this.#keepingRun.set(process, process.startRequests);
        await this.#stop(named);
        break;
      case 'restart':
        if (request.tty === true) {
          const terminals = await loadTerminals();
          if (!terminals.ok) return terminals;
          for (const process of named) process.terminal.want();
        }
        return restart(named);
      case 'stop-all':
        await this.#run.stopAll();
        break;
      case 'restart-all':
        return restart(this.#startedBy(request, named));
      case 'rolling-restart': {
        const chosen = () => this.#startedBy(request, named);
        return this.rollings.run(() => this.#rollingRestart(chosen(), restart, request.timeoutMs ?? rollingTimeoutMs));
      }
      case 'reload': {
        const reloaded = await this.reload(warn);
        return reloaded.ok ? ok(null) : reloaded;
      }
      default:
        unreachable(request.command);
    }
    return ok(null);
  }

  /** Begins a request that reads the files. The request logs to the first of these processes, or else of the run. */
  #rereading(processes: readonly SupervisedProcess[], warn?: Warn): Rereading {
    return new Rereading(warn, (text) => (processes[0] ?? this.#run.processes.all[0])?.note(text));
  }

  /** Names the variables that have changed since the processes had the specs `before`. */
  #tellOfVariables(before: readonly ProcessSpec[], rereading: Rereading): void {
    const { all } = this.#run.processes;
    for (const { note, name } of variableNotes(
      before,
      all.map(({ spec }) => spec),
    ))
      rereading.tell(note, (text) => all.find(({ spec }) => spec.name === name)?.note(text));
  }

  /** Returns the processes that a request to start or restart means. */
  #startedBy({ command }: ControlRequest, named: readonly SupervisedProcess[]): readonly SupervisedProcess[] {
    const { all } = this.#run.processes;
    if (command === 'start') return named.filter((process) => !isRunning(process));
    if (command === 'restart-all') return all.filter((process) => !process.dormant && !hasRunOnce(process));
    return command === 'rolling-restart' && named.length === 0 ? all.filter(isRunning) : named;
  }

  /** Adds requested processes that the run had left out. */
  async #takeIn(names: readonly string[]): Promise<Result<null, string>> {
    if (names.length === 0 || this.#run.isStopping()) return ok(null);
    return this.#queue.run(async () => {
      const found = await this.#run.files.leftOut(names);
      if (!found.ok) return found;
      this.#run.processes.add(found.value);
      this.#run.changed();
      return ok(null);
    });
  }

  /** Starts processes and their dependencies. A named process skips its restart delay. */
  async #start(named: readonly SupervisedProcess[]): Promise<Result<null, string>> {
    const { processes } = this.#run;
    const wanted = processes.withNeeded(named);
    const { refused } = await portConflicts(wanted.filter((process) => process.isDown).map(({ spec }) => spec));
    if (this.#run.isStopping()) return stopped;
    processes.start(wanted, refused);
    await Promise.all(named.map((process) => process.until(() => process.settled)));
    return refused.size === 0 ? ok(null) : err(refusal(refused));
  }

  async #stop(processes: readonly SupervisedProcess[]): Promise<void> {
    const stopped = processes.map((process) => {
      const before = process.starts;
      // Another request may have started the process again before we look.
      return process.until(() => process.isDown || process.starts > before || process.state.type === 'waiting');
    });
    this.#run.processes.stop(processes);
    await Promise.all(stopped);
  }

  /** Restarts processes with current settings. For a process that is down, this is the same as a start. */
  async #restart(named: readonly SupervisedProcess[], rereading: Rereading): Promise<Result<null, string>> {
    const { processes } = this.#run;
    const starting = () => processes.withNeeded(named.filter((process) => process.isDown));
    await this.#refresh(() => [...named, ...starting()], rereading);
    return this.#untilRestarted(named, () => processes.restart(named, starting()));
  }

  /** Calls `wish`, and resolves when each of the processes has started again, waits to start, or stays down. */
  async #untilRestarted(processes: readonly SupervisedProcess[], wish: () => void): Promise<Result<null, string>> {
    if (this.#run.isStopping()) return stopped;
    const before = processes.map((process) => process.starts);
    wish();
    const restarted = processes.map((process, at) =>
      process.until(() => process.starts > (before[at] ?? 0) || process.state.type === 'waiting' || process.isDown),
    );
    await Promise.all(restarted);
    return ok(null);
  }

  /** Applies the current files to the `chosen` and the waiting processes. Invalid files change nothing. */
  async #refresh(chosen: () => readonly SupervisedProcess[], rereading: Rereading): Promise<void> {
    const { processes, files } = this.#run;
    const before = processes.all.map(({ spec }) => spec);
    const read = await files.current(before, rereading);
    // Another command may have brought newer settings meanwhile.
    if (processes.all.some(({ spec }) => !before.includes(spec))) return this.#refresh(chosen, rereading);
    if (!read.ok) return rereading.tell({ code: 'stale-settings', message: `keeping the old settings: ${read.error}` });
    const fresh = new Map(read.value.map((spec) => [spec.name, spec]));
    // New settings may name further dependencies, which are then chosen too.
    for (let left = -1; left !== fresh.size;) {
      left = fresh.size;
      for (const process of [...chosen(), ...processes.all.filter(({ wish }) => wish?.type === 'run')]) {
        const spec = fresh.get(process.spec.name);
        if (spec !== undefined && fresh.delete(spec.name)) process.adopt(spec);
      }
    }
    this.#tellOfVariables(before, rereading);
    if (fresh.size < read.value.length) this.#run.changed();
    processes.specsAdopted();
  }

  /**
   * Restarts processes whose files have changed. Instances of one entry, and etcds, restart one at a time, unless the processes
   * are already down. Stops early if `superseded` aborts.
   */
  async renew(processes: readonly SupervisedProcess[], superseded: AbortSignal): Promise<Result<null, string>> {
    if (this.#run.isStopping()) return ok(null);
    const problem = this.#run.restartProblem(processes);
    if (problem !== null) return err(problem);
    const hasOthers = ({ spec }: SupervisedProcess) =>
      processes.some(
        (process) =>
          process.spec !== spec &&
          (process.spec.entry === spec.entry || (process.spec.endpoint !== null && spec.endpoint !== null)),
      );
    const rereading = this.#rereading(processes);
    const restart: Restart = async (some) => {
      const wanted = () => some.filter((process) => !isKeptDown(process));
      if (some.length > 0) await this.#refresh(wanted, rereading);
      return this.#untilRestarted(wanted(), () => this.#run.processes.restart(wanted()));
    };
    const rolling = processes.filter((process) => isRunning(process) && hasOthers(process));
    await restart(processes.filter((process) => !rolling.includes(process)));
    const roll = () =>
      this.#rollingRestart(
        rolling.filter((process) => !isKeptDown(process)),
        restart,
        rollingTimeoutMs,
        superseded,
      );
    // Do not block on code that never becomes ready, unless a quorum is at stake.
    return rolling.some(({ spec }) => spec.endpoint !== null || spec.membership !== undefined)
      ? this.rollings.run(roll)
      : roll();
  }

  /** Skips the processes that are removed or stopped before their turn. */
  #rollingRestart(
    processes: readonly SupervisedProcess[],
    restart: Restart,
    stepTimeoutMs: number,
    superseded?: AbortSignal,
  ): Promise<Result<null, string>> {
    const calledOff = new Promise<false>((resolve) => superseded?.addEventListener('abort', () => resolve(false)));
    const wereDown = processes.filter(isKeptDown);
    const rolling = processes.map((process) => ({
      name: process.spec.name,
      isDue: () =>
        this.#run.isStopping() ||
        (!superseded?.aborted &&
          this.#run.processes.keeps(process) &&
          (wereDown.includes(process) || !isKeptDown(process))),
      health: process.spec.endpoint === null ? null : this.#healthAround(process, stepTimeoutMs),
      restart: async () => void (await restart([process])),
      ready: async () => {
        const isOver = () => process.isDown || this.#run.isStopping();
        const inTime = await Promise.race([process.until(() => process.ready || isOver(), stepTimeoutMs), calledOff]);
        if (!inTime) return err(`timed out after ${stepTimeoutMs / 1000} s`);
        // Without a check, a crashing process looks ready until it exits, and again after each restart.
        const hasEnded = () => isOver() || process.state.type === 'waiting';
        if (process.spec.ready.type === 'started') await process.until(hasEnded, steadyMs);
        return process.ready || outcomeOf(process) === 'done' || !this.#run.processes.keeps(process)
          ? ok(undefined)
          : err(`it exited (see clusterctl logs ${process.spec.name})`);
      },
    }));
    return rollingRestart(rolling);
  }

  /** Returns a function that waits for the member's cluster to be healthy. A stopped member counts once started. */
  #healthAround(process: SupervisedProcess, stepTimeoutMs: number): () => Promise<Result<void, string>> {
    const { starts } = process;
    const members = () => {
      const isDown = process.isDown && process.starts === starts;
      return this.#membersWith(process).filter(({ name }) => !isDown || name !== process.spec.name);
    };
    return () => waitForHealth(members, stepTimeoutMs);
  }

  /** Returns the etcds that may belong to the same cluster as this etcd, including this etcd, and the etcds left out of the run if the quorum needs them. */
  #membersWith({ spec }: SupervisedProcess): EtcdProcess[] {
    const hint = clusterHintOf(spec.command, spec.env);
    const members = this.#run.processes.all.flatMap((process) => {
      const { name, endpoint, command, env, participant } = process.spec;
      if (endpoint === null || !mayBeOneCluster(hint, clusterHintOf(command, env))) return [];
      const isOver = process.isDown || this.#run.isStopping();
      const state = isOver ? 'over' : process.state.type === 'running' ? 'running' : 'coming';
      return [{ name, endpoint, state, participant } as const];
    });
    const participants = members.map(({ participant }) => participant);
    const omitted = canHaveLeader(participants, ({ name }) => name !== spec.name) ? [] : omittedAmong(participants);
    return [...members, ...omitted.map((name) => ({ name, state: 'over' }) as const)];
  }

  /** Rereads the files and applies them. An error changes nothing, unless the message begins with "reloaded". */
  reload(warn?: Warn): Promise<Result<ReloadPlan, string>> {
    return this.#inTurn(async () => {
      const { files, processes } = this.#run;
      const rereading = this.#rereading([], warn);
      const specs = await files.read(rereading, (fresh) => this.#run.restartProblem(this.#interruptedBy(fresh)));
      if (!specs.ok) return specs;
      const before = processes.all.map(({ spec }) => spec);
      const applied = (plan: ReloadPlan) => {
        files.applied(plan);
        this.#tellOfVariables(before, rereading);
      };
      return this.#apply(specs.value, applied, 'reloaded, but ');
    });
  }

  /** Returns the running processes that these specs would restart, and the generated members that the specs would replace or remove. */
  #interruptedBy(specs: readonly ProcessSpec[]): readonly SupervisedProcess[] {
    const running = this.#run.processes.all.filter(isRunning);
    const before = running.map(({ spec }) => spec);
    const { restart, stop } = planReload(before, specs);
    return running.filter(
      ({ spec }) => restart.includes(spec.name) || (stop.includes(spec.name) && spec.generated !== null),
    );
  }

  change(work: Change): Promise<Result<null, string>> {
    return this.#inTurn(async () =>
      this.#run.isStopping() ? stopped : work((specs) => this.#apply(specs, () => {}, '')),
    );
  }

  /** Runs `work` after all earlier changes, and keeps the run from ending meanwhile. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#queue.run(async () => {
      const release = this.#run.hold();
      try {
        return await work();
      } finally {
        release();
      }
    });
  }

  /** `excuse` begins the error if some processes cannot have their ports. */
  async #apply(
    specs: readonly ProcessSpec[],
    applied: (plan: ReloadPlan) => void,
    excuse: string,
  ): Promise<Result<ReloadPlan, string>> {
    const { processes } = this.#run;
    if (this.#run.isStopping()) return stopped;
    const refused = await this.#refusedOf(specs);
    if (this.#run.isStopping()) return stopped;
    const plan = processes.replace(specs, refused);
    this.#run.changed();
    applied(plan);
    const started = processes.all.filter(({ spec }) => plan.start.includes(spec.name));
    await Promise.all(started.map((process) => process.until(() => process.settled)));
    return refused.size === 0 ? ok(plan) : err(`${excuse}${refusal(refused)}`);
  }

  /** Returns the new processes with port conflicts. On a conflict, removed processes release their ports first. */
  async #refusedOf(specs: readonly ProcessSpec[]): Promise<Refused> {
    const { all } = this.#run.processes;
    const added = specs.filter((spec) => !all.some((process) => process.spec.name === spec.name));
    const removed = all.filter((process) => !specs.some((spec) => spec.name === process.spec.name));
    const { refused } = await portConflicts(added);
    if (refused.size === 0 || removed.length === 0 || this.#run.isStopping()) return refused;
    await this.#stop(removed);
    return (await portConflicts(added)).refused;
  }
}

function isRunning({ state }: SupervisedProcess): boolean {
  return state.type === 'running';
}

function refusal(refused: Refused): string {
  return `not started: ${[...refused].map(([name, reasons]) => `${name}: ${reasons.join('; ')}`).join('; ')}`;
}

/** Whether the process starts only on request, and has succeeded, as a release task has. */
function hasRunOnce(process: SupervisedProcess): boolean {
  return process.spec.isManual === true && outcomeOf(process) === 'done';
}
