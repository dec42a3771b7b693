/** Delivers the stop signal to a process group, in the order that stop-plan.ts decides. */
import { statSync } from 'node:fs';
import { constants } from 'node:os';
import { pause } from '../../base/pause.ts';
import { pollUntil } from '../../base/poll-until.ts';
import type { EnvironmentTable, ProgramTable } from '../../base/system/api.ts';
import { system } from '../../base/system/system.ts';
import { tryOr } from '../../base/try-or.ts';
import { isAlive, trySignal } from './alive.ts';
import { startOf } from './direct-command.ts';
import type { Signal } from './machine.ts';
import { type GroupProcess, planStop, type StopStep, shellCommand } from './stop-plan.ts';

/** How long the reader of a pipeline may take to exit at end of file, before it is signalled. */
const drainMs = 2_000;
/** How long a wrapper may outlive another stop signal, before it gets SIGTERM. */
const wrapperExitMs = 500;
/** The polling interval doubles from the first value to the second. */
const pollMs = { min: 2, max: 50 };
/** Where bash, dash and zsh keep their script open. */
const scriptDescriptors = [255, 10, 11];
const scriptBytesMax = 256 * 1024;

export interface GroupStop {
  readonly signal: Signal;
  /** Aborts when the group has been killed. */
  readonly killed: AbortSignal;
  /** Called when the turn of a later program has come. Its grace period begins then. */
  onTurn(): void;
}

/** Groups that stop together share the listings, each of which runs `ps` on macOS. */
let snapshot: ProgramTable | null = null;
let pendingTable: Promise<EnvironmentTable> | null = null;

/**
 * Sends the first signals before it returns. Resolves when the programs have exited and their wrappers have been
 * signalled, or at once if the group has a single process or cannot be listed.
 */
export async function stopGroup(groupId: number, { signal, killed, onTurn }: GroupStop): Promise<void> {
  const steps = planStop(inspect(groupId, signal), groupId, signal);
  const isOrdered = steps.some((step) => step.after.length > 0 || step.wraps.length > 0);
  const progress = new StopProgress(isOrdered ? steps : [], onTurn);
  if (!isOrdered) trySignal(-groupId, signal);
  let programs = steps.filter((step) => step.isAwaited);
  for (let delayMs = pollMs.min; programs.length > 0; delayMs = Math.min(2 * delayMs, pollMs.max)) {
    progress.advance(new Set(programs.map(({ pid }) => pid)));
    await pause(delayMs, killed);
    programs = await stillRunning(programs);
    if (killed.aborted) return;
  }
  if (!isOrdered) return;
  for (const step of progress.unsignalled)
    if (!step.isAwaited && step.signal !== signal) trySignal(step.pid, step.signal);
  // This reaches the other wrappers, and processes that were forked after the listing.
  const groups = new Set(steps.map((step) => step.groupId));
  for (const id of groups) {
    trySignal(-id, signal);
    trySignal(-id, 'SIGCONT');
  }
  if (signal === 'SIGTERM') return;
  // bash discards SIGINT if its child has exited normally, and continues with the next command.
  const wrappers = steps.filter((step) => step.wraps.length > 0);
  const haveExited = async () => (await stillRunning(wrappers)).length === 0;
  if (!(await pollUntil(haveExited, { timeoutMs: wrapperExitMs, signal: killed })))
    for (const id of groups) trySignal(-id, 'SIGTERM');
}

class StopProgress {
  readonly unsignalled: Set<StopStep>;
  /** When each step whose turn has come is due, on the clock of `performance.now`. */
  readonly #dueMs = new Map<StopStep, number>();
  readonly #onTurn: () => void;

  constructor(steps: readonly StopStep[], onTurn: () => void) {
    this.unsignalled = new Set(steps);
    this.#onTurn = onTurn;
  }

  /** Executes the steps that are due, given the programs that have not exited. */
  advance(programs: ReadonlySet<number>): void {
    const nowMs = performance.now();
    const anyRuns = (pids: readonly number[]) => pids.some((pid) => programs.has(pid));
    for (const step of this.unsignalled) {
      if (anyRuns(step.after) || (step.isAwaited && !programs.has(step.pid))) continue;
      const dueMs = this.#dueMs.get(step) ?? nowMs + (step.isReader ? drainMs : 0);
      this.#dueMs.set(step, dueMs);
      if (step.isAwaited && step.after.length > 0) this.#onTurn();
      if (nowMs < dueMs) continue;
      if (!anyRuns(step.wraps)) {
        this.unsignalled.delete(step);
        trySignal(step.pid, step.signal);
        if (step.wraps.length > 0) trySignal(step.pid, 'SIGCONT');
      } else if (!step.isRelay) trySignal(step.pid, 'SIGSTOP');
    }
  }
}

/** Returns the processes of a group and of the groups that its descendants lead, or none if there are too few for an order. */
function inspect(groupId: number, signal: Signal): readonly GroupProcess[] {
  if (snapshot === null) queueMicrotask(() => (snapshot = null));
  snapshot ??= system.programs();
  const { all, program } = snapshot;
  const groups = new Set([groupId]);
  for (const id of groups)
    for (const [pid, status] of all)
      if (status.groupId === pid && all.get(status.parentId)?.groupId === id) groups.add(pid);
  const members = [...all].flatMap(([pid, status]) =>
    groups.has(status.groupId) ? { pid, status, ...program(pid) } : [],
  );
  if (members.length < 2) return [];
  const fileOf = system.openFiles(members.map(({ pid }) => pid));
  return members.map(({ pid, status, command, catches, ignores }) => ({
    pid,
    parentId: status.parentId,
    groupId: status.groupId,
    command,
    script: scriptOf(command, (descriptor) => fileOf(pid, descriptor)),
    catches: catches(constants.signals[signal]),
    ignores: ignores(constants.signals[signal]),
    stdin: fileOf(pid, 0),
    stdout: fileOf(pid, 1),
    stderr: fileOf(pid, 2),
  }));
}

function scriptOf(command: string, fileOf: (descriptor: number) => string): string | null {
  const [shell, withString] = shellCommand.exec(command) ?? [];
  if (shell === undefined) return null;
  // On macOS, ps escapes line feeds.
  if (withString !== undefined) return command.replaceAll('\\012', '\n');
  const file = scriptDescriptors.map(fileOf).find((path) => tryOr(() => statSync(path).isFile(), false));
  return file === undefined ? null : (startOf(file, scriptBytesMax)?.toString() ?? null);
}

/** This needs the process table: the child of a suspended wrapper stays a zombie, which `isAlive` misses on macOS. */
async function stillRunning(steps: readonly StopStep[]): Promise<StopStep[]> {
  pendingTable ??= system.environments().finally(() => {
    pendingTable = null;
  });
  const table = await pendingTable;
  const hasFailed = table.status(process.pid) === null;
  return steps.filter(({ pid, groupId }) => (hasFailed ? isAlive(pid) : table.status(pid)?.groupId === groupId));
}
