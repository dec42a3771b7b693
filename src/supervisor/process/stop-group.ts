/** Delivers the stop signal to the processes of a command, in the order that stop-plan.ts decides. */
import { constants } from 'node:os';
import { pause } from '../../base/async/pause.ts';
import type { EnvironmentTable, ProcessStatus } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { isAlive, trySignal } from './alive.ts';
import { groupMembers, inspect, sharedPrograms, treeMembers } from './inspect.ts';
import type { Exit, Signal } from './machine.ts';
import type { Fallback, StopSettings } from './servers.ts';
import { planStop, type StopStep } from './stop-plan.ts';
import { StopProgress } from './stop-progress.ts';

/** The polling interval doubles from the first value to the second, and starts over after each signal. */
const pollMs = { min: 2, max: 50 };
/** A process of another user cannot be suspended, so the wait for that is bounded. */
const suspendPollsMax = 15;

export interface StopRequest {
  /** The first process of the command. */
  readonly pid: number;
  /** `group`: it leads a process group. `tree`: it shares a group with others, so only its descendants count. */
  readonly scope: 'group' | 'tree';
  readonly signal: Signal;
  readonly settings: StopSettings;
}

export type StoppedProgram = Pick<StopStep, 'pid' | 'name'>;

export interface StopEvents {
  /** The turn of a process has come. Restart the grace period, and call `expire` when it is over. */
  onTurn(): void;
  /** This program has outlived its stop signal, and gets its fallback signal now. */
  onFallback(program: StoppedProgram, fallback: Fallback): void;
  /** It had outlived its grace period, and has exited after its fallback signal. */
  onEndedByFallback(program: StoppedProgram, fallback: Fallback): void;
  /** Every process has had its grace period, and these still run. Called at most once, and only for a `group`. */
  onOverdue(pids: readonly number[]): void;
  /** Follows `onOverdue` once no trap is left to run: kill the group. */
  onStuck(): void;
}

export const ignoredStopEvents: StopEvents = {
  onTurn() {},
  onFallback() {},
  onEndedByFallback() {},
  onOverdue() {},
  onStuck() {},
};

/** Groups that stop together share this listing, which runs `ps` on macOS. */
let pendingTable: Promise<EnvironmentTable> | null = null;

export class GroupStop {
  /** Resolves when the programs and their wrappers have exited or were killed, or at once for a single process without a fallback signal. */
  readonly done: Promise<void>;
  /** How the child of the first process has ended while that was suspended. Null if the system does not tell. */
  childExit: Exit | null = null;
  readonly #request: StopRequest;
  readonly #events: StopEvents;
  readonly #steps: readonly StopStep[];
  readonly #progress: StopProgress;
  readonly #suspended = new Set<number>();
  /** The functions that close the pipes held for each pid. */
  readonly #heldPipes = new Map<number, readonly (() => void)[]>();
  /** False if all processes get the same signal at once. */
  readonly #isOrdered: boolean;
  /** The leader is the only process, so the process table is not needed. */
  readonly #isLone: boolean;
  /** Ends the pause of the current poll. */
  #pause = new AbortController();
  /** Null before the first poll, and if the system does not tell. */
  #table: EnvironmentTable | null = null;
  #delayMs = pollMs.min;
  #isExpired = false;
  #isOverdue = false;
  #hasSignalledUnlisted = false;
  #isDone = false;
  #isKilled = false;

  /** Sends the first signals before it returns. */
  constructor(request: StopRequest, events: StopEvents) {
    const { pid, scope, signal, settings } = request;
    const { all } = sharedPrograms();
    const processes = inspect(scope === 'group' ? groupMembers(pid) : treeMembers(pid, all), signal);
    this.#request = request;
    this.#events = events;
    this.#steps = planStop(processes, all.get(pid)?.groupId ?? pid, signal, settings)
      .map((step) => this.#hold(step))
      // Whoever stops a tree decides alone how long its programs may take.
      .map((step) => (scope === 'tree' ? { ...step, fallback: null } : step));
    const mustWait = ({ after, wraps, holdMs }: StopStep) => after.length > 0 || wraps.length > 0 || holdMs > 0;
    // One signal to the whole group is enough, unless a process must wait or needs another signal.
    this.#isOrdered = this.#steps.some((step) => scope === 'tree' || step.signal !== signal || mustWait(step));
    this.#isLone = !this.#isOrdered && processes.length <= 1;
    const isFollowed = !this.#isLone || this.#steps.some(({ fallback }) => fallback !== null);
    this.#progress = new StopProgress(isFollowed ? this.#steps : [], {
      suspend: (step) => this.#suspend(step),
      signal: (step, sent) => this.#signal(step, sent),
      fallBack: (step, fallback, workers) => {
        if (step.isAwaited) events.onFallback(step, fallback);
        for (const { pid } of [step, ...workers]) trySignal(pid, fallback.signal);
        this.#delayMs = pollMs.min;
      },
      onEndedByFallback: (step) => {
        if (step.isAwaited && step.fallback !== null) events.onEndedByFallback(step, step.fallback);
      },
      onTurn: () => {
        this.#isExpired = false;
        events.onTurn();
      },
    });
    if (!this.#isOrdered) trySignal(scope === 'group' ? -pid : pid, signal);
    this.done = this.#run().finally(() => {
      this.#isDone = true;
      for (const step of this.#steps) this.#closePipes(step);
    });
  }

  /** True if a process has outlived all grace periods, and so has needed SIGKILL. */
  get isOverdue(): boolean {
    return this.#isOverdue;
  }

  /** True if a web server gets its fast shutdown before the end of its grace period. */
  get isShortened(): boolean {
    return this.#steps.some(({ fallback }) => fallback !== null && fallback.afterMs !== null);
  }

  /** Polls at once. Call this when a process has exited. */
  wake(): void {
    this.#pause.abort();
  }

  /** Ends the current grace period. Returns false if the stop is done; otherwise an event follows. */
  expire(): boolean {
    this.#isExpired = true;
    this.#progress.expire();
    return !this.#isDone;
  }

  /** Sends a further signal at once, which skips workers unless it is SIGKILL. Returns false if the stop is done. */
  signal(signal: NodeJS.Signals): boolean {
    if (this.#isDone) return false;
    this.#isKilled ||= signal === 'SIGKILL';
    this.wake();
    for (const step of this.#steps)
      if (this.#isRunning(step) && (signal === 'SIGKILL' || !step.isWorker)) trySignal(step.pid, signal);
    return true;
  }

  async #run(): Promise<void> {
    // A process takes a pending SIGTERM before a pending SIGSTOP, so no trap may run until the jobs are suspended.
    const jobs = this.#steps.filter(({ holdMs, after }) => holdMs > 0 && after.length === 0);
    for (const job of jobs) this.#suspend(job);
    const isAwake = ({ pid }: StopStep) => this.#table === null || this.#table.status(pid)?.isSuspended === false;
    for (let polls = 0; polls < suspendPollsMax && jobs.some(isAwake); polls++) if (!(await this.#poll())) return;
    for (;;) {
      const state = this.#progress.advance((step) => this.#isRunning(step), performance.now());
      if (state === 'done') break;
      if (state === 'stuck' && this.#request.scope === 'group') this.#escalate();
      if (!(await this.#poll())) return;
    }
    if (this.#request.scope === 'tree') return;
    // A late command keeps its grace period, as does a clean-up that a trap has left running in the background.
    if (this.#hasSignalledUnlisted || this.#steps.some(({ trap }) => trap === 'signal' || trap === 'other'))
      while (!this.#isExpired && this.#unlisted().size > 0) if (!(await this.#poll())) return;
    // After any other signal, machine.ts sends SIGTERM to the leftovers.
    if (this.#isOrdered && this.#request.signal === 'SIGTERM') trySignal(-this.#request.pid, 'SIGTERM');
    if (this.#isExpired) this.#events.onTurn();
  }

  #escalate(): void {
    if (!this.#isOverdue) this.#events.onOverdue(this.#progress.overdue.map(({ pid }) => pid));
    this.#isOverdue = true;
    if (!this.#progress.unblockTraps(performance.now())) this.#events.onStuck();
  }

  /** Waits, and reads the process table. Resolves to false if the processes have been killed. */
  async #poll(): Promise<boolean> {
    await pause(this.#delayMs, this.#pause.signal);
    if (this.#pause.signal.aborted) this.#pause = new AbortController();
    this.#delayMs = Math.min(2 * this.#delayMs, pollMs.max);
    if (this.#isLone) return !this.#isKilled;
    pendingTable ??= system.environments().finally(() => {
      pendingTable = null;
    });
    const table = await pendingTable;
    this.#table = table.status(process.pid) === null ? null : table;
    return !this.#isKilled;
  }

  /** This needs the process table: the child of a suspended wrapper stays a zombie, which `isAlive` misses on macOS. */
  #isRunning({ pid, groupId }: StopStep): boolean {
    return this.#table === null ? isAlive(pid) : this.#table.status(pid)?.groupId === groupId;
  }

  #suspend({ pid }: StopStep): void {
    this.#suspended.add(pid);
    trySignal(pid, 'SIGSTOP');
  }

  #signal(step: StopStep, signal: Signal): void {
    if (!this.#isOrdered && signal !== 'SIGKILL') return;
    if (step.pid === this.#request.pid) {
      const child = this.#steps.find(({ ancestors }) => ancestors.at(-1) === step.pid);
      this.childExit ??= exitOf(child === undefined ? null : system.waitStatus(child.pid));
    }
    // A shell runs its trap only after its current command, which may be newer than the plan.
    const hasCommands = step.role === 'wrapper' || (step.role === 'script' && step.signalChildren);
    const pids = hasCommands ? treeMembers(step.pid, this.#unlisted()) : [step.pid];
    for (const pid of pids) trySignal(pid, signal);
    this.#hasSignalledUnlisted ||= pids.length > 1;
    if (this.#suspended.delete(step.pid)) trySignal(step.pid, 'SIGCONT');
    this.#closePipes(step);
    this.#delayMs = pollMs.min;
  }

  /** Returns the members of the steps' groups that have no step, because they were forked after the listing. */
  #unlisted(): ReadonlyMap<number, ProcessStatus> {
    const groups = new Set(this.#steps.map(({ groupId }) => groupId));
    const unlisted = new Map<number, ProcessStatus>();
    for (const pid of this.#table?.ids() ?? []) {
      const status = this.#table?.status(pid);
      if (status && groups.has(status.groupId)) unlisted.set(pid, status);
    }
    for (const { pid } of this.#steps) unlisted.delete(pid);
    return unlisted;
  }

  /** Holds the step's pipes open. Where the system cannot, a trap runs only if its signal precedes end of file. */
  #hold(step: StopStep): StopStep {
    const closers = step.heldDescriptors.flatMap((descriptor) => system.holdPipe(step.pid, descriptor) ?? []);
    this.#heldPipes.set(step.pid, closers);
    const wouldMissTrap = closers.length < step.heldDescriptors.length && step.trap === 'signal';
    return wouldMissTrap ? { ...step, after: [], wraps: [], drainMs: 0 } : step;
  }

  #closePipes({ pid }: StopStep): void {
    for (const close of this.#heldPipes.get(pid) ?? []) close();
    this.#heldPipes.delete(pid);
  }
}

/** The low seven bits of a wait status are the signal, and the second byte is the code. */
function exitOf(waitStatus: number | null): Exit | null {
  if (waitStatus === null) return null;
  const [signal = null] = Object.entries(constants.signals).find(([, number]) => number === (waitStatus & 0x7f)) ?? [];
  return { code: signal === null ? waitStatus >> 8 : null, signal };
}
