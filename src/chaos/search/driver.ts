/** What the engine needs from the code that runs the trials of one phase. Pure. */
import { textsOf } from '../../base/notices/qualifier.ts';
import { causesOf } from '../evidence/causes.ts';
import type { ReportedTopology } from '../topology.ts';
import type { Causes } from './causes.ts';
import type { Deadline } from './deadline.ts';
import type { Dispatcher, RunnableJob } from './dispatcher.ts';
import type { FindingList } from './finding-list.ts';
import type { Lab, Ran } from './lab.ts';
import type { TrialLedger } from './ledger.ts';
import type { Entry, Phase } from './phase.ts';
import type { SavedFindings } from './saved-findings.ts';
import type { TrialSelection } from './selection.ts';
import type { Violations } from './violations.ts';

export interface DriverOptions {
  readonly lab: Lab;
  readonly dispatcher: Dispatcher;
  /** Where the lab records its runs. */
  readonly violations: Violations;
  readonly deadline: Deadline;
  readonly selection: TrialSelection;
  readonly list: FindingList;
  readonly causes: Causes;
  /** The scenarios of earlier findings. */
  readonly saved?: Pick<SavedFindings, 'fileWith' | 'seeds'>;
  /** Is called whenever the phase has planned trials, with the lines for the user. */
  onPlan(lines: readonly string[]): void;
  /** Whether a check has shown that two stacks do not disturb each other, and they share no data. */
  worksSideBySide(): boolean;
}

export interface Driver {
  readonly phase: Phase;
  readonly ledger: TrialLedger;
  readonly isPlanned: boolean;
  /** A fresh stack fails before any fault, so no further trial of any phase means anything. */
  readonly isStackBroken: boolean;
  /** Why the phase has stopped early, or null. */
  readonly problem: string | null;
  /** Lets the phase propose its trials, and runs no trial. */
  plan(topology: ReportedTopology): Promise<void>;
  /** Returns the job that the phase would run next, or null. */
  nextJob(): RunnableJob | null;
  /** Adds a trial for the time that the planned trials leave. Returns false if there is none. */
  improvise?(): boolean;
  /** Is called when the search has ended. */
  reportUnconfirmed?(): void;
  /** Names the essential work that is left, apart from trials. */
  unfinished(): readonly string[];
  /** Estimates the time for these trials. The default is all essential work that is left. */
  neededMs(entries?: readonly Entry[]): number;
  /**
   * The election sequences that have not run yet. These sequences are not essential, but a search should not leave them
   * out.
   */
  readonly unrunSequences?: readonly Entry[];
}

/** Says why a run has not passed. The step of an action only points to a check. */
export function causeText({ result }: Ran): string {
  const steps = result.steps.filter(({ action }) => action !== 'action');
  const [cause] = [...causesOf({ ...result, steps }), ...causesOf(result)];
  if (cause !== undefined) return `${cause.name}: ${cause.detail}`;
  return textsOf(result.qualifiers ?? [], 'silent-process')[0] ?? result.outcome;
}
