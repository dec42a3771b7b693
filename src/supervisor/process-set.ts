/** Holds the processes of a run and their desired states, and executes the decisions of `reconcile`. */

import { unreachable } from '../base/assert.ts';
import { type DependencyState, withDependencies } from './dependency-order.ts';
import type { ServiceFacts } from './observe/model.ts';
import type { Signal } from './process/machine.ts';
import type { SupervisedProcess } from './process/process.ts';
import { outcomeOf } from './process/process-status.ts';
import type { ProcessSpec } from './process/spec.ts';
import { isKeptDown } from './process/wish.ts';
import { assignedPorts } from './ready/checked-addresses.ts';
import { type Action, type Facts, isAlive, reconcile } from './reconcile.ts';
import { planReload, type ReloadPlan } from './reload-plan.ts';
import { describeDependencies, isUnset } from './services/service.ts';

/** The reasons why processes are not started, keyed by the name of the process. */
export type Refused = ReadonlyMap<string, readonly string[]>;

export class ProcessSet {
  #downServices: readonly ServiceFacts[] = [];
  /** The services that were unset when the waiting processes got their specs. Those specs lack the variables. */
  #unsetServices: readonly ServiceFacts[] = [];
  #all: readonly SupervisedProcess[];
  /** Processes that were removed from the files. They stay in the set until they exit. */
  readonly #leaving = new Set<SupervisedProcess>();
  /** True while wishes are being changed or applied. Reports from processes are deferred meanwhile. */
  #isBusy = false;
  readonly #create: (spec: ProcessSpec) => SupervisedProcess;
  readonly #stopSignal: Signal;
  readonly #restartsEarly: boolean;

  /** `stopSignal` requests a graceful exit. With `restartsEarly`, `restart` lets members stop early. */
  constructor(
    specs: readonly ProcessSpec[],
    create: (spec: ProcessSpec) => SupervisedProcess,
    stopSignal: Signal,
    restartsEarly = false,
  ) {
    this.#restartsEarly = restartsEarly;
    this.#create = create;
    this.#stopSignal = stopSignal;
    this.#all = specs.map(create);
  }

  get all(): readonly SupervisedProcess[] {
    return this.#all;
  }

  /** The services that processes have to wait for. */
  get downServices(): readonly ServiceFacts[] {
    const down = this.#downServices;
    return [...down, ...this.#unsetServices.filter(({ name }) => !down.some((service) => service.name === name))];
  }

  set downServices(services: readonly ServiceFacts[]) {
    this.#unsetServices = this.downServices.filter(isUnset);
    this.#downServices = services;
  }

  /** Call this when the waiting processes have adopted the specs of the current files. */
  specsAdopted(): void {
    this.#unsetServices = [];
  }

  /** Whether the process belongs to the run, and is not about to leave it. */
  keeps(process: SupervisedProcess): boolean {
    return !this.#leaving.has(process) && this.#all.includes(process);
  }

  /** Returns the processes with this name, or all instances of the entry with this name. */
  called(name: string): readonly SupervisedProcess[] {
    const found = this.#all.filter((process) => process.spec.name === name || process.spec.entry === name);
    // An entry that was scaled up has kept the name of its first instance.
    return found.length > 0
      ? found
      : this.#all.filter(({ spec }) => spec.name === spec.entry && `${spec.name}.1` === name);
  }

  /** Returns these processes, and their transitive dependencies that are down. A successful task is not down. */
  withNeeded(processes: readonly SupervisedProcess[]): readonly SupervisedProcess[] {
    const dependencies = new Map(this.#all.map(({ spec }) => [spec.name, spec.dependsOn]));
    const needed = withDependencies(
      dependencies,
      processes.map(({ spec }) => spec.name),
    );
    const isDown = (process: SupervisedProcess) => (process.isDown || isKeptDown(process)) && !process.ready;
    return this.#all.filter(
      (process) => processes.includes(process) || (needed.has(process.spec.name) && isDown(process)),
    );
  }

  add(specs: readonly ProcessSpec[]): void {
    this.#all = [...this.#all, ...specs.map((spec) => this.#create(spec))];
  }

  /** Starts those processes that are not running. Refused processes and their dependents stay down. */
  start(processes: readonly SupervisedProcess[], refused: Refused = new Map()): void {
    this.restart([], processes, refused);
  }

  /**
   * Restarts processes, and starts `others` as `start` does. A restarted process waits for dependencies that are
   * starting, but not for those that are down or unhealthy, since it was already running without them.
   */
  restart(
    processes: readonly SupervisedProcess[],
    others: readonly SupervisedProcess[] = [],
    refused: Refused = new Map(),
  ): void {
    if (this.#restartsEarly) for (const process of processes) process.stopEarly();
    this.#change(() => {
      const starting = others.filter(({ state }) => state.type !== 'running');
      const coming = namesOf([...processes, ...starting]);
      for (const process of [...processes, ...starting]) process.startRequests++;
      const missing = this.#all.filter(
        (process) => !coming.has(process.spec.name) && (process.ailing || asDependency(process) === 'over'),
      );
      for (const process of this.#all)
        if (process.wish?.type === 'run')
          process.wish = { ...process.wish, without: process.wish.without.filter((name) => !coming.has(name)) };
      for (const process of processes) this.#wantAgain(process, namesOf(missing));
      for (const process of starting) if (!refused.has(process.spec.name)) this.#want(process, namesOf(missing), []);
    });
  }

  /** Restarts processes without waiting for other dependencies, which another fault may have taken down. */
  restartAlone(processes: readonly SupervisedProcess[]): void {
    const others = namesOf(this.#all.filter((process) => !processes.includes(process)));
    this.#change(() => {
      for (const process of processes) {
        if (process.wish?.type === 'run' && process.wish.isGivenUp) process.wish = null;
        this.#wantAgain(process, others);
      }
    });
  }

  /** Stops processes, dependents first. They stay down until they are started explicitly. */
  stop(processes: readonly SupervisedProcess[], signal = this.#stopSignal): void {
    this.#change(() => {
      for (const process of processes) process.wish = { type: 'stop', signal };
    });
  }

  /** Starts, stops and restarts processes to match the specs, except the refused ones. Returns the changes. */
  replace(specs: readonly ProcessSpec[], refused: Refused): ReloadPlan {
    const known = new Map(this.#all.map((process) => [process.spec.name, process]));
    const staying = this.#all.filter((process) => !this.#leaving.has(process));
    const plan = planReload(
      staying.map((process) => process.spec),
      specs,
    );
    const present = specs.map((spec) => known.get(spec.name) ?? this.#create(spec));
    const unasked = present.filter(({ spec, dormant }) => dormant || plan.start.includes(spec.name));
    const gone = this.#all.filter((process) => !present.includes(process));
    this.#change(() => {
      this.#all = [...present, ...gone];
      for (const process of present) this.#leaving.delete(process);
      for (const process of gone) this.#leaving.add(process);
      for (const [at, spec] of specs.entries()) {
        present[at]?.adopt(spec);
        for (const reason of refused.get(spec.name) ?? []) present[at]?.note(`not started: ${reason}`);
      }
      this.specsAdopted();
      const restarted = present.filter((process) => plan.restart.includes(process.spec.name) && !isKeptDown(process));
      // Even with `autostart: false`, a new instance starts if its entry is running.
      const active = new Set(staying.filter((process) => !process.isDown).map(({ spec }) => spec.entry));
      const started = unasked.filter(
        ({ dormant, spec }) => !dormant || (!known.has(spec.name) && active.has(spec.entry)),
      );
      const waiting = present.filter(({ wish }) => wish?.type === 'run');
      const needed = this.withNeeded([...started, ...restarted, ...waiting]).filter((process) => process.dormant);
      this.stop(gone);
      this.restart(restarted, [...started, ...needed], refused);
    });
    const dormant = namesOf(present.filter((process) => process.dormant));
    return { ...plan, start: plan.start.filter((name) => !refused.has(name) && !dormant.has(name)) };
  }

  /** Call this after changes. Carries out the wishes, as far as that is possible now. */
  reconcile(): void {
    this.#change(() => {});
  }

  /** A process that is already waiting to start goes on waiting for the same ones. */
  #wantAgain(process: SupervisedProcess, missing: ReadonlySet<string>): void {
    const { wish, spec } = process;
    if (wish?.type === 'run') process.wish = { ...wish, isGivenUp: false };
    else
      this.#want(
        process,
        missing,
        // A service is not among the processes, and a restart does not wait for it.
        spec.dependsOn.filter((name) => missing.has(name) || this.called(name).length === 0),
      );
  }

  /**
   * Requests a new instance. It also waits for the dependencies of finished tasks that it depends on, unless they are
   * `missing`. A task may have stored its results in them, as a migration does in a database.
   */
  #want(process: SupervisedProcess, missing: ReadonlySet<string>, without: readonly string[]): void {
    if (!this.keeps(process)) return;
    const { dependsOn } = process.spec;
    const finished =
      dependsOn.length === 0 ? [] : this.#all.filter((other) => other.spec.ready.type === 'finished' && other.ready);
    const behind = withDependencies(new Map(finished.map(({ spec }) => [spec.name, spec.dependsOn])), dependsOn);
    const also = [...behind].filter((name) => !dependsOn.includes(name) && !missing.has(name));
    process.wish = { type: 'run', signal: this.#stopSignal, also, without, isGivenUp: false };
  }

  /** Lets `wish` change the desired state of several processes, then reconciles once. */
  #change(wish: () => void): void {
    const isOutermost = !this.#isBusy;
    this.#isBusy = true;
    try {
      wish();
      while (isOutermost && this.#all.some((process) => process.wish !== null)) {
        const wishes = new Map(this.#all.map((process) => [process, process.wish]));
        const actions = reconcile(
          this.#all.map((process) => this.#factsOf(process)),
          this.downServices.map(({ name }) => name),
        );
        if (actions.size === 0) break;
        for (const [process, decidedFor] of wishes) {
          const action = actions.get(process.spec.name);
          // A listener of one action may change the desired state of the next process.
          if (action !== undefined && process.wish === decidedFor) this.#carryOut(action, process);
        }
      }
    } finally {
      if (isOutermost) this.#isBusy = false;
    }
  }

  #factsOf(process: SupervisedProcess): Facts {
    const { spec, state, wish } = process;
    const { name, dependsOn } = spec;
    const ports = assignedPorts(spec);
    return {
      name,
      dependsOn,
      ports,
      state,
      wish,
      asDependency: asDependency(process),
      isLeaving: this.#leaving.has(process),
    };
  }

  #carryOut(action: Action, process: SupervisedProcess): void {
    switch (action.type) {
      case 'start':
        process.start();
        return;
      case 'stop':
      case 'restart':
        process[action.type](action.signal, action.after.length === 0 ? undefined : this.#ended(action.after));
        return;
      case 'hold':
        if (action.for.length > 0) process.note(`waiting for ${describeDependencies(action.for, this.downServices)}`);
        process.hold();
        return;
      case 'give-up':
        process.note(`not started: ${action.because.join(', ')} ended before it was ready`);
        process.giveUp();
        return;
      default:
        unreachable(action);
    }
  }

  /** Resolves when the current instances of these processes have exited. */
  #ended(names: readonly string[]): Promise<unknown> {
    const ends = this.#all
      .filter(({ spec }) => names.includes(spec.name))
      .map((process) => {
        const { starts } = process;
        return process.until(() => !isAlive(process.state) || process.starts > starts);
      });
    return Promise.all(ends);
  }

  /** Call this after changes. Removes the processes that were leaving and have exited. */
  removeLeft(): void {
    const left = [...this.#leaving].filter((process) => process.isDown);
    for (const process of left) {
      this.#leaving.delete(process);
      process.containers.close();
    }
    if (left.length > 0) this.#all = this.#all.filter((process) => !left.includes(process));
  }
}

/** A task that has succeeded counts as ready, unless it is to run again. */
function asDependency(process: SupervisedProcess): DependencyState {
  const { wish } = process;
  if (wish?.type === 'run') return wish.isGivenUp ? 'over' : 'coming';
  if ((process.ready && wish === null) || outcomeOf(process) === 'done') return 'ready';
  return process.isDown ? 'over' : 'coming';
}

function namesOf(processes: readonly SupervisedProcess[]): ReadonlySet<string> {
  return new Set(processes.map(({ spec }) => spec.name));
}
