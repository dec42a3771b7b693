/** Keeps the processes of a run, and decides which may start because everything that they wait for is ready. */
import { type DependencyState, decideStart, withDependencies } from './dependency-order.ts';
import type { Signal } from './process/machine.ts';
import type { SupervisedProcess } from './process/process.ts';
import { outcomeOf } from './process/process-status.ts';
import type { ProcessSpec } from './process/spec.ts';
import { planReload, type ReloadPlan } from './reload-plan.ts';

/** The reasons why processes are not started, keyed by the name of the process. */
export type Refused = ReadonlyMap<string, readonly string[]>;

export class ProcessSet {
  #all: readonly SupervisedProcess[];
  /** Processes that are no longer in the files. They stay among the others until they have ended. */
  readonly #leaving = new Set<SupervisedProcess>();
  /**
   * What each held process waits for beside its dependencies, because a finished task among them had needed it and it has to start again.
   * A name that has been ready once is gone from here: it may end before the others are ready.
   */
  readonly #neededAgain = new WeakMap<SupervisedProcess, readonly string[]>();
  /** The dependencies that each restarted process does not wait for, because it has run without them. */
  readonly #dispensable = new WeakMap<SupervisedProcess, readonly string[]>();
  /**
   * The processes that were given up because a dependency had ended, and how often each had been started by then. Unlike those that
   * somebody has stopped, they start when a reload starts what they wait for.
   */
  readonly #givenUp = new WeakMap<SupervisedProcess, number>();
  /**
   * Above 0 while commands go to several processes. Held processes are not started or given up meanwhile, because a process that has not got
   * its order yet looks as if it had ended for good.
   */
  #commands = 0;
  readonly #create: (spec: ProcessSpec) => SupervisedProcess;
  readonly #stopSignal: Signal;

  /** `stopSignal` asks a process to end. */
  constructor(specs: readonly ProcessSpec[], create: (spec: ProcessSpec) => SupervisedProcess, stopSignal: Signal) {
    this.#create = create;
    this.#stopSignal = stopSignal;
    this.#all = specs.map(create);
  }

  get all(): readonly SupervisedProcess[] {
    return this.#all;
  }

  /** Returns the processes with this name, or all instances of the entry with this name. */
  called(name: string): readonly SupervisedProcess[] {
    const found = this.#all.filter((one) => one.spec.name === name || one.spec.entry === name);
    // An entry that was scaled up has kept the name of its first instance.
    return found.length > 0
      ? found
      : this.#all.filter(({ spec }) => spec.name === spec.entry && `${spec.name}.1` === name);
  }

  /** Returns these processes, and those that they wait for, directly or indirectly, and that have ended. A task that has succeeded is done. */
  withNeeded(processes: readonly SupervisedProcess[]): readonly SupervisedProcess[] {
    const dependencies = new Map(this.#all.map(({ spec }) => [spec.name, spec.dependsOn]));
    const needed = withDependencies(
      dependencies,
      processes.map(({ spec }) => spec.name),
    );
    return this.#all.filter((one) => processes.includes(one) || (needed.has(one.spec.name) && one.over && !one.ready));
  }

  add(specs: readonly ProcessSpec[]): void {
    this.#all = [...this.#all, ...specs.map((spec) => this.#create(spec))];
  }

  /**
   * Starts the processes that wait for nobody, and holds the others until they may start. The refused ones stay down, and so does what
   * waits for them.
   */
  start(wanted: readonly SupervisedProcess[], refused: Refused = new Map()): void {
    const processes = wanted.filter(({ spec }) => !refused.has(spec.name));
    const starting = new Set(wanted.filter((process) => process.over).map(({ spec }) => spec.name));
    const unready = new Map(processes.map((process) => [process, this.#unreadyFor(process, starting)]));
    this.#commands++;
    for (const [process, names] of unready) {
      if (names.length > 0) this.#hold(process, names, []);
    }
    for (const [process, names] of unready) if (names.length === 0) process.start();
    this.#commands--;
    this.startHeld();
  }

  /**
   * Restarts processes. Those that depend on others of them end first, but start only when the others are ready. `starting` are the names
   * of processes that are about to start, which count as well.
   */
  restart(processes: readonly SupervisedProcess[], starting: readonly string[] = []): void {
    const coming = new Set([...starting, ...processes.map(({ spec }) => spec.name)]);
    const awaited = processes.map((process) => {
      const names = this.#unreadyFor(process, coming).filter((name) => coming.has(name));
      const others = process.spec.dependsOn.filter((name) => !coming.has(name) && this.#stateOf(name) !== 'ready');
      return { process, names, others };
    });
    const turns = this.#turnsOf(processes);
    this.#commands++;
    for (const { process, names, others } of awaited) {
      if (names.length === 0 || isHeld(process)) process.restart(this.#stopSignal, turns.get(process));
      else {
        if (process.state.type === 'running') process.stop(this.#stopSignal, turns.get(process));
        this.#hold(process, names, others);
      }
    }
    this.#commands--;
    this.startHeld();
  }

  /** Lets a process start only when those in `names` and its dependencies are ready, except the `dispensable` ones. */
  #hold(process: SupervisedProcess, names: readonly string[], dispensable: readonly string[]): void {
    if (process.state.type !== 'running' && !isHeld(process)) process.note(`waiting for ${names.join(', ')}`);
    this.#neededAgain.set(
      process,
      names.filter((name) => !process.spec.dependsOn.includes(name)),
    );
    this.#dispensable.set(process, dispensable);
    process.hold();
  }

  /** Call this after changes. Starts the processes that were held and may start now, and gives up those that never will. */
  startHeld(): void {
    if (this.#commands > 0) return;
    for (const process of this.#all) {
      if (!isHeld(process)) continue;
      const neededAgain = (this.#neededAgain.get(process) ?? []).filter((name) => this.#stateOf(name) !== 'ready');
      this.#neededAgain.set(process, neededAgain);
      const dispensable = this.#dispensable.get(process) ?? [];
      const dependencies = process.spec.dependsOn.filter((name) => !dispensable.includes(name));
      const decision = decideStart([...dependencies, ...neededAgain], (name) => this.#stateOf(name));
      if (decision.type === 'start') process.start();
      if (decision.type === 'never') {
        process.note(`not started: ${decision.because.join(', ')} ended before it was ready`);
        process.stop(this.#stopSignal);
        this.#givenUp.set(process, process.starts);
      }
    }
  }

  /** Asks processes to end, each after those that depend on it, and leaves them down until somebody starts them. */
  stop(processes: readonly SupervisedProcess[], signal = this.#stopSignal): void {
    const turns = this.#turnsOf(processes);
    for (const process of processes) {
      this.#givenUp.delete(process);
      process.stop(signal, turns.get(process));
    }
  }

  /** Returns when each of these may be asked to end: after all that depend on it, directly or not, and end too. Those without an entry may now. */
  #turnsOf(ending: readonly SupervisedProcess[]): ReadonlyMap<SupervisedProcess, Promise<unknown>> {
    const dependencies = new Map(this.#all.map(({ spec }) => [spec.name, spec.dependsOn]));
    const dependents = this.#all
      .filter((one) => one.spec.dependsOn.length > 0 && isAlive(one))
      .filter((one) => ending.includes(one) || one.state.type !== 'running')
      .map((one) => {
        const { starts, spec } = one;
        const ended = one.until(() => !isAlive(one) || (one.starts > starts && one.state.type === 'running'));
        return { one, ended, needs: withDependencies(dependencies, spec.dependsOn) };
      });
    const turns = new Map<SupervisedProcess, Promise<unknown>>();
    for (const process of ending) {
      const first = dependents.filter(({ one, needs }) => one !== process && needs.has(process.spec.name));
      if (first.length > 0) turns.set(process, Promise.all(first.map(({ ended }) => ended)));
    }
    return turns;
  }

  /**
   * Returns what a process has to wait for if those called `starting` start now: its dependencies, and what finished tasks among them depend
   * on. Such a task may have left its work there, as a migration does in a database. What it needed and stays down is not waited for.
   */
  #unreadyFor({ spec }: SupervisedProcess, starting: ReadonlySet<string>): readonly string[] {
    const finished = this.#all.filter((one) => one.spec.ready.type === 'finished' && one.ready);
    const behind = new Map(finished.map((task) => [task.spec.name, task.spec.dependsOn]));
    return [...withDependencies(behind, spec.dependsOn)].filter((name) => {
      const state = this.#stateOf(name);
      return starting.has(name) || state === 'coming' || (state === 'over' && spec.dependsOn.includes(name));
    });
  }

  /**
   * Returns the state of a dependency. One that no longer exists counts as ready, so that nobody waits for it. So does a task that has
   * succeeded: it was ready while it ran.
   */
  #stateOf(name: string): DependencyState {
    const process = this.#all.find((one) => one.spec.name === name);
    if (process === undefined || process.ready || outcomeOf(process) === 'done') return 'ready';
    return process.over ? 'over' : 'coming';
  }

  /** Starts, stops and restarts processes until those run that the specs describe, except the refused ones. Returns what it changes. */
  replace(specs: readonly ProcessSpec[], refused: Refused): ReloadPlan {
    const known = new Map(this.#all.map((process) => [process.spec.name, process]));
    const staying = this.#all.filter((process) => !this.#leaving.has(process));
    const plan = planReload(
      staying.map((process) => process.spec),
      specs,
    );
    const started: SupervisedProcess[] = [];
    const restarted: SupervisedProcess[] = [];
    this.#commands++;
    const present = specs.map((spec) => {
      const process = known.get(spec.name) ?? this.#create(spec);
      process.adopt(spec);
      // A process that was about to leave starts again when its last instance has ended.
      const returns = this.#leaving.delete(process);
      const reasons = refused.get(spec.name);
      for (const reason of reasons ?? []) process.note(`not started: ${reason}`);
      if (plan.start.includes(spec.name) && !returns && reasons === undefined && !process.dormant)
        started.push(process);
      if (returns || (plan.restart.includes(spec.name) && !isDown(process))) restarted.push(process);
      return process;
    });
    const gone = this.#all.filter((process) => !present.includes(process));
    for (const process of gone) this.#leaving.add(process);
    this.#all = [...present, ...gone];
    started.push(...this.#givenUpBefore([...plan.start, ...plan.restart]));
    started.push(...this.withNeeded(started).filter((process) => process.dormant && !started.includes(process)));
    const starting = started.map(({ spec }) => spec.name);
    this.stop(gone);
    this.restart(restarted, starting);
    this.start(started);
    this.#commands--;
    this.startHeld();
    const dormant = present.filter((process) => process.dormant).map(({ spec }) => spec.name);
    return { ...plan, start: plan.start.filter((name) => !refused.has(name) && !dormant.includes(name)) };
  }

  /** Returns the processes that were given up and may start after all, because they have changed or wait for some that have. */
  #givenUpBefore(changed: readonly string[]): readonly SupervisedProcess[] {
    const dependencies = new Map(this.#all.map(({ spec }) => [spec.name, spec.dependsOn]));
    return this.#all.filter((process) => {
      if (!isDown(process) || this.#givenUp.get(process) !== process.starts) return false;
      const awaited = withDependencies(dependencies, [process.spec.name]);
      return changed.some((name) => awaited.has(name));
    });
  }

  /** Call this after changes. Removes the processes that were leaving and have ended. */
  removeLeft(): void {
    const left = [...this.#leaving].filter((process) => process.over);
    for (const process of left) this.#leaving.delete(process);
    if (left.length > 0) this.#all = this.#all.filter((process) => !left.includes(process));
  }
}

/** True if nobody but a user or a reload will start it again. */
function isDown({ state }: SupervisedProcess): boolean {
  return state.type === 'idle' && !state.retry;
}

function isAlive({ state }: SupervisedProcess): boolean {
  return state.type !== 'idle' && state.type !== 'waiting';
}

function isHeld({ state }: SupervisedProcess): boolean {
  return state.type === 'waiting' && state.for === 'dependencies';
}
