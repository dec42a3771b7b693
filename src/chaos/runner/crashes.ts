/** Notices the processes that end although no step or fault has asked for it, and judges them. */

import { injectionOf } from '../../faults/check-command.ts';
import { kindOf } from '../../faults/table.ts';

import type { Run } from '../../run/run.ts';
import type { RunEvent } from '../../supervisor/observe/model.ts';
import { describeExit, type Exit } from '../../supervisor/process/machine.ts';
import type { SupervisedProcess } from '../../supervisor/process/process.ts';
import { isDone } from '../../supervisor/process/process-status.ts';
import { fromUnixMs } from '../clock.ts';
import { type CheckReport, moment } from '../evidence/result.ts';
import type { LogFiles } from './log-files.ts';

/** An exit of a process that the supervisor had not told to end. */
export interface Crash {
  readonly name: string;
  readonly isMember: boolean;
  /** The command, if the process is the application of `run:`. */
  readonly application?: string;
  readonly exit: Exit;
  /** Unix time in milliseconds. */
  readonly atMs: number;
  /** Whether its restart policy starts it again. */
  readonly restarts: boolean;
  /** Its last lines of output. */
  readonly words: string;
}

export class Crashes {
  readonly #run: Run;
  readonly #logs: LogFiles;
  /** Each resolves when the output of its process has been read. */
  readonly #crashes: Promise<Crash>[] = [];
  readonly #fatal = new AbortController();
  /** The processes that were running when the steps began, and are not declared as tasks. */
  #services: readonly SupervisedProcess[] = [];
  #isJudged = false;

  constructor(run: Run, logs: LogFiles) {
    this.#run = run;
    this.#logs = logs;
    run.onExit((process, exit) => {
      const isMember = process.spec.endpoint !== null;
      // A member exits with 0 when a step removes it from the cluster. The application is never a task.
      const isService = process === run.application || this.#services.includes(process);
      const isOrderly = isMember ? exit.code === 0 : !isService && isDone(process.spec, exit);
      if (process.state.type === 'running' && !isOrderly && !this.#isJudged)
        this.#crashes.push(this.#crashOf(process, exit));
    });
  }

  /** Aborted when a process other than a member has crashed for good, so that the remaining steps could not test it. */
  get fatal(): AbortSignal {
    return this.#fatal.signal;
  }

  /** Called before the first step. Until then, a process without a ready check may turn out to be a task by exiting with 0. */
  start(): void {
    this.#services = this.#run.supervisor.processes.filter(({ over, spec }) => !over && spec.ready.type !== 'finished');
  }

  /** Resolves to a check for each process that has crashed so far. Later exits belong to the end of the run. */
  async checks(): Promise<readonly CheckReport[]> {
    this.#isJudged = true;
    const crashes = await Promise.all(this.#crashes);
    const { events } = this.#run.observer.observation();
    return crashChecks(crashes.filter((crash) => !isCausedByFault(crash, events)));
  }

  async #crashOf(process: SupervisedProcess, exit: Exit): Promise<Crash> {
    const { spec, starts } = process;
    const atMs = Date.now();
    let restarts = false;
    await process.until(() => {
      restarts = process.state.type === 'waiting' && process.state.for === 'delay';
      return restarts || process.over || process.starts > starts;
    });
    const { name, endpoint } = spec;
    const crash = {
      name,
      isMember: endpoint !== null,
      exit,
      atMs,
      restarts,
      words: this.#logs.lastWords(name),
      ...(process === this.#run.application && { application: spec.command }),
    };
    if (!restarts && !crash.isMember && !isCausedByFault(crash, this.#run.observer.observation().events))
      this.#fatal.abort();
    return crash;
  }
}

/** Whether a fault explains the crash. */
export function isCausedByFault({ name, isMember, atMs }: Crash, events: readonly RunEvent[]): boolean {
  const healedBefore = events.flatMap((event) =>
    event.type === 'fault-healed' && event.atMs < atMs ? [event.id] : [],
  );
  return events.some((event) => {
    if (event.type !== 'fault-injected') return false;
    const { id, targets, injectedMs } = event.fault;
    if (!targets.includes(name) || injectedMs > atMs) return false;
    const injection = injectionOf(event.fault);
    if (injection === null) return false;
    return kindOf(injection).explainsExit?.({ isMember, isHealed: healedBefore.includes(id) }, injection) === true;
  });
}

/** Returns a check for each process. It fails unless the restart policy has brought the process back every time. */
export function crashChecks(crashes: readonly Crash[]): readonly CheckReport[] {
  const lastOfEach = new Map(crashes.map((crash) => [crash.name, crash]));
  return [...lastOfEach].map(([name, last]) => {
    const own = crashes.filter((crash) => crash.name === name);
    const fatal = own.find(({ restarts }) => !restarts);
    const count = own.filter(({ restarts }) => restarts).length;
    const restarted = `was restarted ${count === 1 ? 'once' : `${count} times`}`;
    const { application, exit, words, isMember, atMs } = fatal ?? last;
    const mayBeTask = exit.code === 0 && application === undefined && !isMember;
    const hint = mayBeTask ? ' (a task needs ready: finished in clusterctl.yaml)' : '';
    const what =
      fatal === undefined
        ? `${restarted}, last after it ${describeExit(exit)}`
        : `${count === 0 ? '' : `${restarted}, and then `}${describeExit(exit)} before the end${hint}`;
    const detail = `${application ?? name} ${what}${words === '' ? '' : `: ${words}`}`;
    const kind = application === undefined ? 'process' : 'application';
    const report = { kind, subject: name, detail, when: moment(fromUnixMs(atMs)) } as const;
    if (fatal !== undefined) return { ...report, outcome: 'failed', code: 'crashed' };
    const coverage = [
      { what: 'restarts', phase: 'run', required: own.length, seen: count, advice: 'set restart' },
    ] as const;
    return { ...report, outcome: 'passed', coverage };
  });
}
