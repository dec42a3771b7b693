/** Detects and judges process exits that no step or fault requested. */

import { setMaxListeners } from 'node:events';
import { constants } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { panicExitCode } from '../../../base/go/panic.ts';
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import type { Clock } from '../../../base/ports.ts';
import { injectionOf } from '../../../faults/planning/check-command.ts';
import { kindOf } from '../../../faults/table.ts';
import type { Run } from '../../../run/run.ts';
import { isEtcd, type Member } from '../../../supervisor/observe/model.ts';
import { describeExit, type Exit } from '../../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../../supervisor/process/process.ts';
import { isDone } from '../../../supervisor/process/process-status.ts';
import { fromUnixMs } from '../../clock.ts';
import { type CheckReport, moment, type Span } from '../../result/result.ts';
import type { FaultRecord, FaultTimeline } from '../faults/timeline.ts';
import { watcherReportingCrash } from '../logs/crash-error.ts';
import type { LogFiles } from '../logs/log-files.ts';
import { exitErrorOf, gistSourceLines } from '../logs/log-tail.ts';
import { pollUntil } from '../waits.ts';
import { crashGraceMs, isCrashLoop, lastHealMs, requiredUptimeMs } from './crash-loop.ts';
import { endsWithRemovalPanic, isUnlisted, removalPanicWarning } from './removal-panic.ts';

/** An exit that the supervisor did not request. */
export interface Crash {
  readonly name: string;
  readonly isMember: boolean;
  /** The command, if the process is the application of `run:`. */
  readonly application?: string;
  readonly exit: Exit;
  /** The file watcher that has outlived the crashed program. The exit status is then unknown. */
  readonly watcher?: string;
  /** When the instance started and exited, as Unix time in milliseconds. */
  readonly startedMs: number;
  readonly atMs: number;
  /** Whether the restart policy starts the process again. */
  readonly restarts: boolean;
  /** The process's last lines of output. */
  readonly words: string;
  /** The part of `words` that says why the process has exited, if any. */
  readonly error?: string | undefined;
  /** The member at the time of the crash, if the crash was the panic of `removal-panic.ts`. */
  readonly panicked?: Member | undefined;
}

/** How far a restarted process is from having recovered. */
export interface Stability {
  readonly name: string;
  /** Counted from the last heal at the earliest. */
  readonly uptimeMs: number;
  readonly requiredMs: number;
  readonly isLooping: boolean;
}

/** A process that its policy has restarted. */
interface Restarted extends Omit<Stability, 'isLooping'> {
  /** The process's instances that have crashed, from their start to their exit. */
  readonly lives: readonly Span[];
  /** The end of the last fault, or the start of the run. */
  readonly healMs: number;
}

/** The part of a run in which crashes show. */
export interface WatchedRun extends Pick<Run, 'application' | 'onExit' | 'listen'> {
  readonly supervisor: Pick<Run['supervisor'], 'processes'>;
  readonly observer: Pick<Run['observer'], 'observation'>;
  readonly faults: Pick<Run['faults'], 'faults'>;
}

/** Resolves to true if the run itself has caused the first exit of a process, and has started the process again. */
type ExcuseFirstExit = (process: SupervisedProcess) => Promise<boolean>;

type CrashLogs = Pick<LogFiles, 'lastWords'> & Partial<Pick<LogFiles, 'lastLines'>>;

/**
 * How long a fault may take from its first effect to its announcement. After this time, only the end of the run judges
 * the exit.
 */
const announcementMaxMs = 30_000;
/** Ctrl-C signals the run and its processes at once, but a process may exit this long before the run handles the signal. */
const signalSpreadMs = 1_000;
const interruptSignals = ['SIGHUP', 'SIGINT', 'SIGTERM'] as const;

export class Crashes {
  readonly #run: WatchedRun;
  readonly #logs: CrashLogs;
  /** Each promise resolves when the output of the crashed process has been read, or to null if the exit is excused. */
  readonly #crashes: Promise<Crash | null>[] = [];
  readonly #excuse: ExcuseFirstExit | undefined;
  readonly #fatal = new AbortController();
  /** The processes that were running when the steps began, and are not declared as tasks. */
  #services: readonly SupervisedProcess[] = [];
  /** After `learnTasks`, the processes that have exited with 0 before the first fault. */
  #tasks: Set<SupervisedProcess> | null = null;
  /** Those among `#tasks` that are not declared as tasks, until they are reported. */
  readonly #earlyExits = new Set<SupervisedProcess>();
  readonly #judged = new AbortController();
  readonly #clock: Clock;
  readonly #timeline: FaultTimeline;
  readonly #startMs: number;
  /** When `stability` was first called. */
  #stepsEndMs: number | undefined;
  /** The last crash of each process that is certain to fail the run. */
  readonly #decided = new Map<string, Crash>();
  #onDecided = (_report: CheckReport) => {};
  /** Unix time. Null unless the run was interrupted. */
  #interruptedMs: number | null = null;

  constructor(run: WatchedRun, logs: CrashLogs, clock: Clock, timeline: FaultTimeline, excuse?: ExcuseFirstExit) {
    this.#timeline = timeline;
    this.#excuse = excuse;
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
    this.#run = run;
    this.#logs = logs;
    run.onExit((process, exit) => {
      const isMember = process.spec.endpoint !== null;
      // A member exits with 0 when a step removes it from the cluster. The application is never a task.
      if (!isMember && exit.code === 0 && this.#isEarlyExit(process)) return;
      const isService = process === run.application || this.#isService(process);
      const isOrderly = isMember ? exit.code === 0 : !isService && isDone(process.spec, exit);
      if (process.state.type === 'running' && !isOrderly && !this.#judged.signal.aborted)
        this.#crashes.push(this.#crashOf(process, exit));
    });
  }

  /**
   * For a test without a first step, in place of `start`: a process is a task if it exits with 0 before the first
   * fault, and otherwise a service.
   */
  learnTasks(): void {
    this.#tasks = new Set(this.#run.supervisor.processes.filter(({ isDown, starts }) => isDown && starts > 0));
  }

  /** Returns the names of the undeclared tasks that have exited since the last call, and stay down. */
  takeEarlyExits(): readonly string[] {
    const names = [...this.#earlyExits].filter(({ isDown }) => isDown).map(({ spec }) => spec.name);
    this.#earlyExits.clear();
    return names;
  }

  /** Notes an exit with 0. Returns true if the exit shows that the process is a task, and needs no judgement. */
  #isEarlyExit(process: SupervisedProcess): boolean {
    if (this.#tasks === null || this.#timeline.records.length > 0 || process.state.type !== 'running') return false;
    if (this.#isService(process)) this.#earlyExits.add(process);
    this.#tasks.add(process);
    // `restarts` recognises a periodic job with a ready check by this exit.
    return process.spec.ready.type === 'started' || process.spec.restart.when !== 'always';
  }

  #isService(process: SupervisedProcess): boolean {
    if (this.#tasks === null) return this.#services.includes(process);
    return process.spec.ready.type !== 'finished' && process.spec.isManual !== true && !this.#tasks.has(process);
  }

  /**
   * Aborted when a process other than a member has crashed for good, so that the remaining steps could not test that
   * process.
   */
  get fatal(): AbortSignal {
    return this.#fatal.signal;
  }

  /**
   * The processes whose crash is certain to fail the run, and that no step has started again. No wait for these
   * processes can succeed.
   */
  get lost(): readonly string[] {
    return this.#run.supervisor.processes.flatMap(({ spec: { name }, isDown, startedAt }) => {
      const crash = this.#decided.get(name);
      return crash !== undefined && isDown && (startedAt?.getTime() ?? 0) <= crash.atMs ? name : [];
    });
  }

  /** Sets the listener for each crash that no policy restarts, and that no fault or removal can explain any more. */
  follow(onDecided: (report: CheckReport) => void): void {
    this.#onDecided = onDecided;
  }

  /** Ignores all later exits, because the run has begun to close. */
  stop(): void {
    this.#judged.abort();
  }

  /** Like `stop`. Also ignores the last exits if the signal that has interrupted the run may have caused them. */
  interrupt(): void {
    this.#interruptedMs = this.#clock.now();
    this.stop();
  }

  /**
   * Called before the first step. Until then, a process without a ready check may turn out to be a task by exiting with
   * 0.
   */
  start(): void {
    this.#services = this.#run.supervisor.processes.filter(
      ({ isDown, spec }) => !isDown && spec.ready.type !== 'finished',
    );
    setMaxListeners(0, this.#judged.signal);
    this.#run.listen((name, block) => this.#onOutput(name, block), this.#judged.signal);
  }

  /** A file watcher keeps running after its program has crashed, so only its output shows the crash. */
  #onOutput(name: string, block: Buffer): void {
    const process = this.#services.find(({ spec }) => spec.name === name && spec.endpoint === null);
    const watcher =
      process?.state.type === 'running' && process.settled ? watcherReportingCrash(block.toString()) : null;
    if (watcher === null) return;
    const atMs = this.#clock.now();
    const crash = {
      name,
      isMember: false,
      exit: { code: null, signal: null },
      watcher,
      startedMs: atMs,
      atMs,
      restarts: false,
    };
    // The log file may receive this block after this listener.
    this.#crashes.push(setImmediate().then(() => this.#noted({ ...crash, ...this.#lastOutput(name, null) })));
  }

  /** Resolves to a check for each process that has crashed so far. Later exits belong to the end of the run. */
  async checks(stability: readonly Stability[] = []): Promise<readonly CheckReport[]> {
    this.stop();
    return crashChecks(await this.#unexplained(), stability, this.#clock);
  }

  /** Like `checks`, for a run with several tests: forgets the crashes that it returns, and keeps watching. */
  async takeChecks(): Promise<readonly CheckReport[]> {
    const count = this.#crashes.length;
    const crashes = await this.#unexplained();
    void this.#crashes.splice(0, count); // awaited above
    return crashChecks(crashes, [], this.#clock);
  }

  /** Resolves to the state of each process that its policy has restarted. Call it only after the last heal. */
  async stability(faults: readonly Span[]): Promise<readonly Stability[]> {
    this.#stepsEndMs ??= this.#clock.monotonicMs();
    const stepsEndMs = this.#stepsEndMs;
    return (await this.restarts(faults)).map(({ lives, healMs, ...uptime }) => ({
      ...uptime,
      isLooping: isCrashLoop(lives, healMs, stepsEndMs),
    }));
  }

  /** Resolves to the processes that their policy has restarted, apart from periodic jobs. */
  async restarts(faults: readonly Span[]): Promise<readonly Restarted[]> {
    const healMs = lastHealMs(faults, this.#startMs);
    const byName = Map.groupBy(await this.#unexplained(), ({ name }) => name);
    return this.#run.supervisor.processes.flatMap((process) => {
      const { name } = process.spec;
      const all = byName.get(name) ?? [];
      // A job that exits with 0 without any fault is restarted by design.
      const isPeriodic = all.some(
        ({ exit, atMs }) => exit.code === 0 && faults.every(({ fromMs }) => fromUnixMs(atMs, this.#clock) < fromMs),
      );
      const crashes = all.filter(({ exit }) => !isPeriodic || exit.code !== 0);
      if (process.isDown || crashes.length === 0) return [];
      const lives = crashes.map(({ startedMs, atMs }) => ({
        fromMs: fromUnixMs(startedMs, this.#clock),
        toMs: fromUnixMs(atMs, this.#clock),
      }));
      // Such a job has recovered when it has succeeded again.
      if (isPeriodic && all.at(-1)?.exit.code === 0) return [];
      return {
        name,
        uptimeMs: Math.max(0, this.#clock.monotonicMs() - Math.max(healMs, upSinceMs(process, this.#clock))),
        requiredMs: requiredUptimeMs(lives, faults),
        lives,
        healMs,
      };
    });
  }

  /** Resolves to a warning for each crash that `checks` leaves out although no fault has caused the crash. */
  async warnings(): Promise<readonly Qualifier[]> {
    const crashes = await this.#withoutFault();
    return crashes
      .filter((crash) => this.#isCausedByRemoval(crash))
      .map(({ name }) => qualifier('removal-panic', removalPanicWarning(name)));
  }

  async #unexplained(): Promise<readonly Crash[]> {
    return (await this.#withoutFault()).filter((crash) => !this.#isCausedByRemoval(crash));
  }

  #isCausedByRemoval({ panicked }: Crash): boolean {
    return panicked !== undefined && isUnlisted(panicked, this.#run.observer.observation());
  }

  async #withoutFault(): Promise<readonly Crash[]> {
    const crashes = await Promise.all(this.#crashes);
    const { records } = this.#timeline;
    return crashes
      .filter((crash) => crash !== null)
      .filter((crash) => !isCausedByFault(crash, records) && !isCausedByInterruption(crash, this.#interruptedMs));
  }

  async #crashOf(process: SupervisedProcess, exit: Exit): Promise<Crash | null> {
    const { spec, starts, startedAt } = process;
    const atMs = this.#clock.now();
    const observed = exit.code === panicExitCode ? this.#run.observer.observation().processes : [];
    const member = observed.filter(isEtcd).find(({ name }) => name === spec.name);
    let restarts = false;
    await process.until(() => {
      restarts = process.state.type === 'waiting' && process.state.for === 'delay';
      return restarts || process.isDown || process.starts > starts;
    });
    if (starts === 1 && !restarts && (await this.#excuse?.(process))) return null;
    const { name, endpoint } = spec;
    const crash = {
      name,
      isMember: endpoint !== null,
      exit,
      startedMs: startedAt?.getTime() ?? atMs,
      atMs,
      restarts,
      ...this.#lastOutput(name, exit.signal),
      ...(member && endsWithRemovalPanic(this.#logs.lastLines?.(name, gistSourceLines) ?? []) && { panicked: member }),
      ...(process === this.#run.application && { application: spec.command }),
    };
    return this.#noted(crash);
  }

  #lastOutput(name: string, signal: Exit['signal']): Pick<Crash, 'words' | 'error'> {
    const lines = this.#logs.lastLines?.(name, gistSourceLines) ?? [];
    return { words: this.#logs.lastWords(name), error: exitErrorOf(lines, signal) };
  }

  /**
   * Decides a crash early if possible. A removal that explains a panic may show only later, so `checks` decides such a
   * panic.
   */
  async #noted(crash: Crash): Promise<Crash> {
    if (crash.restarts || crash.panicked !== undefined) return crash;

    // A fault is announced after being applied, and so possibly after the exit that the fault causes.
    const areFaultsKnown = () =>
      this.#run.faults
        .faults()
        .every(({ id, targets }) => !targets.includes(crash.name) || this.#timeline.of(id) !== undefined);
    const isKnown = await pollUntil(areFaultsKnown, { timeoutMs: announcementMaxMs, clock: this.#clock });
    if (!isKnown || isCausedByFault(crash, this.#timeline.records)) return crash;

    this.#decided.set(crash.name, crash);
    if (!crash.isMember) this.#fatal.abort();
    if (!this.#judged.signal.aborted)
      for (const report of crashChecks([crash], [], this.#clock)) this.#onDecided(report);
    return crash;
  }
}

/** A process that handles the signal exits with 0, and a shell with 128 plus the signal's number. */
function isCausedByInterruption({ exit: { code, signal }, atMs }: Crash, interruptedMs: number | null): boolean {
  if (interruptedMs === null || atMs < interruptedMs - signalSpreadMs) return false;
  return code === 0 || interruptSignals.some((name) => signal === name || code === 128 + constants.signals[name]);
}

/** Returns when the running instance started, or the current time if there is none. */
export function upSinceMs({ state, settled, startedAt }: SupervisedProcess, clock: Clock): number {
  // The state is `running` before the spawn, while `startedAt` is still the start of the previous instance.
  return state.type === 'running' && settled && startedAt !== null
    ? fromUnixMs(startedAt.getTime(), clock)
    : clock.monotonicMs();
}

/** Is part of the check of a process that has exited with 0, and is neither the application nor a member. */
export const taskAdvice = 'a task needs ready: finished in clusterctl.yaml';

/** Whether a fault explains the crash. */
export function isCausedByFault(
  { name, isMember, atMs }: Pick<Crash, 'name' | 'isMember' | 'atMs'>,
  records: readonly FaultRecord[],
): boolean {
  return records.some(({ fault, heal }) => {
    const injection = fault.targets.includes(name) && fault.injectedMs <= atMs ? injectionOf(fault) : null;
    const isHealed = heal !== null && heal.unixMs < atMs;
    return injection !== null && kindOf(injection).explainsExit?.({ isMember, isHealed }, injection) === true;
  });
}

/**
 * Returns a check for each process. The check passes if the restart policy has brought the process back, and the
 * process has stayed up.
 */
export function crashChecks(
  crashes: readonly Crash[],
  stability: readonly Stability[],
  clock: Clock,
): readonly CheckReport[] {
  const lastOfEach = new Map(crashes.map((crash) => [crash.name, crash]));
  return [...lastOfEach].map(([name, last]) => {
    const own = crashes.filter((crash) => crash.name === name);
    const fatal = own.find(({ restarts }) => !restarts);
    const count = own.filter(({ restarts }) => restarts).length;
    const restarted = `was restarted ${count === 1 ? 'once' : `${count} times`}`;
    const { application, exit, watcher, words, error, isMember, atMs } = fatal ?? last;
    const mayBeTask = exit.code === 0 && application === undefined && !isMember;
    const hint = mayBeTask ? ` (${taskAdvice})` : '';
    const ending = watcher === undefined ? describeExit(exit) : `crashed under ${watcher}`;
    const what =
      fatal === undefined
        ? `${restarted}, last after it ${ending}`
        : `${count === 0 ? '' : `${restarted}, and then `}${ending} before the end${hint}`;
    const detail = `${application ?? name} ${what}${words === '' ? '' : `: ${words}`}`;
    const kind = application === undefined ? 'process' : 'application';
    const when = moment(fromUnixMs(atMs, clock));
    const report = { kind, subject: name, detail, when, ...(error !== undefined && { error }) } as const;
    if (fatal !== undefined) return { ...report, outcome: 'failed', code: 'crashed' };
    const restarts = {
      what: 'restarts',
      phase: 'run',
      required: own.length,
      seen: count,
      advice: 'set restart',
    } as const;
    const state = stability.find((process) => process.name === name);
    if (state === undefined) return { ...report, outcome: 'passed', coverage: [restarts] };
    if (state.isLooping && exit.code !== 0)
      return {
        ...report,
        outcome: 'failed',
        code: 'crash-loop',
        detail: `still crashes after ${crashGraceMs / 1_000} s without a fault: ${detail}`,
      };
    const advice =
      exit.code === 0
        ? 'if it exits with 0 by design, let it do so once before the first fault'
        : 'lower restart.max, or raise settle';
    const [required, seen] = [Math.floor(state.requiredMs / 1_000), Math.floor(state.uptimeMs / 1_000)];
    const coverage = [restarts, { what: 'seconds of uptime', phase: 'after', required, seen, advice }] as const;
    return { ...report, outcome: 'passed', coverage };
  });
}
