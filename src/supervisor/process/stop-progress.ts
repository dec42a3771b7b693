/**
 * Executes the steps of stop-plan.ts as processes exit and time passes. Pure: it acts through `StopActions`.
 *
 * The order never blocks a stop. A process that outlives its grace period, and its fallback signal if it has one, is
 * overdue and is no longer waited for. The steps behind it then get their signals and grace periods, and SIGKILL is due
 * only when none is left.
 */
import type { Signal } from './machine.ts';
import { type Fallback, fallbackGraceMs } from './servers.ts';
import type { StopStep } from './stop-plan.ts';

/** How long a wrapper without a trap may outlive its signal. */
const wrapperExitMs = 2_000;

export interface StopActions {
  suspend(step: StopStep): void;
  /** Sends the signal, and resumes the process if it is suspended. */
  signal(step: StopStep, signal: Signal): void;
  /** Sends the fallback signal to a program and its `workers`. */
  fallBack(step: StopStep, fallback: Fallback, workers: readonly StopStep[]): void;
  /** A program that had outlived its grace period has exited after its fallback signal. */
  onEndedByFallback(step: StopStep): void;
  /** Restarts the grace period. */
  onTurn(): void;
}

export class StopProgress {
  /** The steps whose processes have not exited, parents first. */
  #steps: readonly StopStep[];
  readonly #actions: StopActions;
  /** When each step stopped waiting for its `after`. */
  readonly #begunMs = new Map<StopStep, number>();
  readonly #sent = new Map<StopStep, { readonly signal: Signal; readonly atMs: number }>();
  readonly #overdue = new Set<StopStep>();
  readonly #fallenBack = new Set<StopStep>();
  /** When each step that has got its fallback signal after its grace period becomes overdue again. */
  readonly #reprievedUntilMs = new Map<StopStep, number>();

  constructor(steps: readonly StopStep[], actions: StopActions) {
    this.#steps = steps;
    this.#actions = actions;
  }

  /** The programs that have outlived their grace period, or else the scripts and wrappers that have. */
  get overdue(): readonly StopStep[] {
    const all = this.#steps.filter((step) => this.#overdue.has(step));
    const programs = all.filter(({ role }) => role === 'other');
    return programs.length > 0 ? programs : all;
  }

  /** Executes the steps that are due. Returns `stuck` if only SIGKILL can end the remaining processes. */
  advance(isRunning: (step: StopStep) => boolean, nowMs: number): 'waiting' | 'done' | 'stuck' {
    this.#steps = this.#steps.filter(isRunning);
    this.#endReprieves(nowMs);
    this.#hurryPrograms(nowMs);
    const begun = this.#unsignalled.filter((step) => !this.#anyRuns(step.after));
    for (const step of begun) if (!this.#begunMs.has(step)) this.#begunMs.set(step, nowMs);
    const elapsedMs = (step: StopStep) => nowMs - (this.#begunMs.get(step) ?? nowMs);
    const drained = begun.filter((step) => elapsedMs(step) >= step.drainMs);
    const delayed = begun.filter((step) => elapsedMs(step) < step.drainMs + step.holdMs);
    const due = drained.filter((step) => !delayed.includes(step) && !this.#anyRuns(step.wraps));
    // Suspensions come first, or a wrapper could see its child exit.
    for (const step of drained) if (!due.includes(step) && !step.isRelay) this.#actions.suspend(step);
    for (const step of due) this.#signal(step, step.signal, nowMs);
    this.#hurryWrappers(nowMs);

    if (delayed.length > 0) this.#actions.onTurn();
    const awaited = this.#steps.filter((step) => step.isAwaited && this.#sent.has(step));
    if (delayed.length > 0 || awaited.some((step) => !this.#overdue.has(step))) return 'waiting';
    if (this.#skipAhead(nowMs) || this.#hurryScripts(nowMs)) return 'waiting';
    return awaited.length > 0 ? 'stuck' : 'done';
  }

  /**
   * Call this when the stop is stuck. A shell runs its trap only after its foreground command, so this kills the overdue
   * programs below a trap, whose shell gets another grace period. Returns false if there is none.
   */
  unblockTraps(nowMs: number): boolean {
    const shells = this.#steps.filter(({ trap }) => trap !== 'none');
    const blockers = this.overdue.filter(
      (step) =>
        step.role === 'other' && this.#sent.get(step)?.signal !== 'SIGKILL' && this.#anyRuns(step.ancestors, shells),
    );
    for (const step of blockers) this.#signal(step, 'SIGKILL', nowMs);
    return blockers.length > 0;
  }

  /** Call this when the grace period is over. */
  expire(): void {
    for (const step of this.#sent.keys()) if (!this.#reprievedUntilMs.has(step)) this.#overdue.add(step);
  }

  get #unsignalled(): readonly StopStep[] {
    return this.#steps.filter((step) => !this.#sent.has(step));
  }

  #anyRuns(pids: readonly number[], among = this.#steps): boolean {
    return among.some(({ pid }) => pids.includes(pid));
  }

  #signal(step: StopStep, signal: Signal, nowMs: number): void {
    this.#sent.set(step, { signal, atMs: nowMs });
    this.#overdue.delete(step);
    this.#reprieveTraps(step);
    this.#actions.signal(step, signal);
    this.#actions.onTurn();
  }

  /** The trap of a script may have been waiting for this process, so the script is not overdue. Returns false if there is none. */
  #reprieveTraps({ ancestors }: StopStep): boolean {
    const shells = [...this.#overdue].filter(({ trap, pid }) => trap !== 'none' && ancestors.includes(pid));
    for (const shell of shells) this.#overdue.delete(shell);
    return shells.length > 0;
  }

  #endReprieves(nowMs: number): void {
    for (const [step, untilMs] of this.#reprievedUntilMs) {
      const hasExited = !this.#steps.includes(step);
      if (!hasExited && nowMs < untilMs) continue;
      this.#reprievedUntilMs.delete(step);
      if (hasExited) this.#actions.onEndedByFallback(step);
      else this.#overdue.add(step);
      if (hasExited && this.#reprieveTraps(step)) this.#actions.onTurn();
    }
  }

  #hurryPrograms(nowMs: number): void {
    for (const step of this.#steps) {
      const sent = this.#sent.get(step);
      if (sent === undefined || step.role !== 'other') continue;
      if (this.#overdue.has(step) || nowMs - sent.atMs >= (step.fallback?.afterMs ?? Infinity))
        this.#fallBack(step, nowMs);
    }
  }

  /** SIGTERM would cost a script its trap for SIGINT, so it waits until no program blocks that trap. Returns false if none is sent. */
  #hurryScripts(nowMs: number): boolean {
    const scripts = this.overdue.filter(({ role }) => role === 'script');
    return scripts.filter((script) => this.#fallBack(script, nowMs)).length > 0;
  }

  /** Returns false if the step has no fallback signal left. */
  #fallBack(step: StopStep, nowMs: number): boolean {
    const { fallback, pid, name } = step;
    if (fallback === null || this.#fallenBack.has(step)) return false;
    this.#fallenBack.add(step);
    if (this.#overdue.delete(step)) this.#reprievedUntilMs.set(step, nowMs + fallbackGraceMs);
    const workers = this.#unsignalled.filter((other) => other.name === name && other.ancestors.includes(pid));
    this.#actions.fallBack(step, fallback, fallback.kind === 'fast-shutdown' ? workers : []);
    return true;
  }

  /** bash discards SIGINT if its child has exited normally, and npm waits for a child that is overdue. */
  #hurryWrappers(nowMs: number): void {
    for (const step of this.#steps) {
      const sent = this.#sent.get(step);
      if (sent === undefined || step.role !== 'wrapper' || !step.isAwaited) continue;
      const isLate =
        step.trap === 'none' ? nowMs - sent.atMs >= wrapperExitMs : step.trap === 'unknown' && this.#overdue.has(step);
      if (isLate && sent.signal !== 'SIGTERM') this.#signal(step, 'SIGTERM', nowMs);
      else if (isLate && this.#anyRuns(step.wraps)) this.#overdue.add(step);
    }
  }

  /**
   * Signals the next steps although their predecessors still run, and returns false if there is none. Readers come last,
   * because a trap may yet end their writer.
   */
  #skipAhead(nowMs: number): boolean {
    const waiting = this.#unsignalled.filter((step) => !step.isWorker);
    const nonReaders = waiting.filter((step) => step.drainMs === 0);
    const candidates = nonReaders.length > 0 ? nonReaders : waiting;
    const first = candidates.filter((step) => !this.#anyRuns([...step.after, ...step.wraps], candidates));
    const next = first.length > 0 ? first : candidates;
    for (const step of next) this.#signal(step, step.signal, nowMs);
    return next.length > 0;
  }
}
