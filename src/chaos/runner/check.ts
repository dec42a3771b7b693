import { type CheckReport, concernOf } from '../result/result.ts';

/** Something that a scenario checks. `checks.ts` lists them. */
export interface Check {
  /**
   * A search ends a run at its first violation. Then only the checks with this field are judged: wholly, for their
   * `failures`, or for their failures of `safety`. The same checks report their failures after an interruption. In both
   * cases, they must judge only what they have already seen, and wait for nothing.
   */
  readonly afterViolation?: 'all' | 'failures' | 'safety';
  /** Is called before the first step, unless the start has failed. */
  start?(): void | Promise<void>;
  /** Is called after the last heal. `earlier` has the reports of the checks before it. */
  judge?(earlier: Verdicts): Reports | Promise<Reports>;
  /** Is called after every `judge`, once the application has stopped; also after a violation or a failed start. */
  judgeOutput?(shutdown: Shutdown): Promise<readonly CheckReport[]>;
  /** Is always called, at the same time for all checks. */
  close?(): void | Promise<void>;
}

export interface Verdicts {
  readonly reports: readonly CheckReport[];
  /** Whether a check or a step has failed. */
  readonly hasFailed: boolean;
  /** Present if the run has ended early. */
  readonly earlyEnd?: EarlyEnd | undefined;
}

export interface EarlyEnd {
  readonly cause: 'violation' | 'interruption';
  /** On the clock of the run. */
  readonly atMs: number;
}

/** Whether a report belongs in the result. A wait that an interruption has ended looks like a timeout, and does not. */
export function isReported(report: CheckReport, { afterViolation }: Check, earlyEnd: EarlyEnd | undefined): boolean {
  if (earlyEnd === undefined || (earlyEnd.cause === 'violation' && afterViolation === 'all')) return true;
  if (afterViolation === undefined || report.outcome !== 'failed') return false;
  return earlyEnd.cause === 'interruption' || afterViolation === 'failures' || concernOf(report) === 'safety';
}

/** A process may buffer its output until it exits, so a check stops the processes whose output it judges. */
export interface Shutdown {
  /** When the first process was told to stop, on the clock of the run. */
  readonly startMs: number;
  /** Stops the chosen processes, but no etcd. Resolves when all of their output has been read. */
  stop(isChosen: (name: string) => boolean): Promise<void>;
}

type Reports = Iterable<CheckReport> | AsyncIterable<CheckReport>;
