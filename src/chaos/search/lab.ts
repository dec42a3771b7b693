/** The I/O that the engine depends on: something that runs steps on a fresh stack. Pure. */
import type { Consistency } from '../history/workloads/history.ts';
import type { CheckReport, ProcessOutput, ScenarioResult } from '../result/result.ts';
import type { Actions } from '../runner/actions/actions.ts';
import { decidedMs, type Symptom } from './symptom.ts';

/**
 * Why steps are run. A `trial` ends as soon as the run has recovered, and a `long-trial` also waits for late harm. A
 * `repetition` waits to see whether a late probe comes back. A `baseline` has no deadline.
 */
export type Purpose = 'baseline' | 'trial' | 'long-trial' | 'repetition';

export interface WrittenStep {
  readonly [key: string]: string | WrittenStep | readonly (WrittenStep | string)[];
}

export const recovered: WrittenStep = { wait: 'recovered' };

/** What a trial adds to the user's file. */
export interface Script {
  readonly steps: readonly WrittenStep[];
  /** Is added to the setup of the file. */
  readonly setup?: readonly WrittenStep[];
  /** A phase will overlap actions on the script's stack, although no step says so. */
  readonly hasRaces?: boolean;
  readonly listsFileCalls?: boolean;
  /** Leaves out the load and the probes for outages, which make calls too. */
  readonly isQuiet?: boolean;
  /** No cluster can be expected to make progress under the script's faults, so all limits on outages are left out. */
  readonly demandsNoProgress?: boolean;
  /** False adds `askDeposed: false`, so that a try ends as soon as its leader has been replaced. */
  readonly asksDeposed?: false;
  /** Used unless the file has `electionTimeout`. The value varies between searches, as does `perSecond`. */
  readonly electionTimeoutMs?: number;
  /** The rate of a workload. Used unless the file has `load.rate`. */
  readonly perSecond?: number;
  /** Each key is used unless the `expect` of the file has that key. */
  readonly expect?: Readonly<Record<string, string>>;
  /** Replaces the consistency that a workload is judged by. */
  readonly consistency?: Consistency | undefined;
  /**
   * The script's phase says itself what its fault has missed. So the script's warnings do not count, unless they are
   * harmful, and its failure weakens no consistency.
   */
  readonly isLenient?: true;
  /** Replaces the seed of the search. */
  readonly seed?: number;
  /** Used unless the file has `settle`. */
  readonly settleMs?: number | undefined;
}

export type LiveStack = Pick<
  Actions,
  'participants' | 'hasEnded' | 'profile' | 'lateProfile' | 'trial' | 'overlap' | 'bypasses' | 'atomicCheck'
>;

/** Returns the last trial of a running stack as a run of its own, with this violation or with none. `script` repeats that trial. */
export type Snapshot = (violation: CheckReport | null, script: Script) => Ran;

/** Replaces the steps of a script, and resolves to a script that repeats what the function has done. */
export type Drive = (stack: LiveStack, snapshot: Snapshot) => Promise<Script>;

export type OnCutOff = (result: ScenarioResult) => void;

/** Which stack may start beside the running stacks. A stack that mostly waits needs no idle CPU time. */
export type Room = 'any' | 'mostly-waiting' | 'none';

export interface Lab {
  /**
   * Starts at once. Resolves to null if an interruption or the deadline ends the run before any check has failed.
   * `onCutOff` then gets the steps that the run had carried out, if the run could report the steps.
   */
  run(script: Script, purpose: Purpose, drive?: Drive, onCutOff?: OnCutOff): Promise<Ran | null>;
  /** Waits for at least one turn of the event loop, in which a run that has ended can queue its repetition. */
  room(): Promise<Room>;
}

export interface Ran {
  readonly result: ScenarioResult;
  readonly symptoms: readonly Symptom[];
  /** The consistency that the run's workload was judged by, if the run has a workload. */
  readonly consistency?: Consistency | undefined;
  /** The end of each process's output. Empty for a trial that has not failed. */
  readonly logs: readonly ProcessOutput[];
  /** The folder with the run's evidence, or null if the evidence is not kept. */
  readonly evidence: string | null;
}

/** Whether a longer run might have passed. */
export function lacksEvidence({ result: { outcome, checks } }: Ran): boolean {
  return outcome === 'inconclusive' && checks.some(({ code }) => code === 'too-little-evidence');
}

/** Whether the violation was complete before the run's first fault, or the run had none. */
export function precedesFaults({ result: { faults, calls } }: Ran, symptom?: Symptom): boolean {
  return calls === undefined && faults?.every(({ fromMs }) => fromMs > decidedMs(symptom)) === true;
}
