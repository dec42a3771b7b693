/** A search, and how each kind of phase joins the search. */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import type { Qualifier, WarningPolicy } from '../../base/notices/qualifier.ts';
import type { Redacted } from '../../base/notices/redactor.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { SequenceRow } from '../scenario/sequence-table.ts';
import type { ScenarioFile } from '../scenario-file.ts';
import type { ReportedTopology } from '../topology.ts';
import type { Deadline } from './deadline.ts';
import type { Ran, Script } from './lab.ts';
import type { Phase } from './phase.ts';
import type { LabOptions, ProcessLab } from './process-lab.ts';
import type { SearchProgress } from './progress.ts';
import type { Finding } from './result.ts';
import type { Shard, TrialSelection } from './selection.ts';

export interface SearchRequest extends LabOptions {
  readonly policy: WarningPolicy;
  /** With 0, the search only plans. */
  readonly forMs: number;
  /** The folder for the scenarios that are found. */
  readonly out: string;
  /** Where the manual is. */
  readonly manualFolder: string;
  /** The command line that repeats the search. */
  readonly command: string;
  readonly findingsMax?: number | undefined;
  readonly shard?: Shard | undefined;
  /** What a Raft is steered through. */
  readonly sequences: readonly SequenceFile[];
  readonly listener: SearchListener;
  /** Resolves to what ends the search if the first run has called another machine. */
  otherHosts(topology: ReportedTopology): Promise<readonly Qualifier[]>;
}

/** The row of an election sequence and its file, with `steps` and `expect` as they are written. */
export interface SequenceFile extends SequenceRow, ScenarioFile, Required<Pick<Script, 'steps' | 'expect'>> {}

export interface SearchListener {
  /** From now on, `progress` returns the state of the search. */
  watch(progress: () => Redacted<SearchProgress>): void;
  note(text: string): void;
  /** The finding fails the search, or its repetitions have ended. May be called twice for one finding. */
  found(finding: Redacted<Finding>): void;
  /** The finding's scenario has been removed. */
  withdrawn(finding: Redacted<Finding>, reason: string): void;
}

/** A search whose run without faults has passed. */
export interface Search {
  readonly request: SearchRequest;
  readonly lab: ProcessLab;
  readonly deadline: Deadline;
  readonly selection: TrialSelection;
  readonly baseline: Ran;
  readonly topology: ReportedTopology;
  readonly note: (text: string) => void;
}

export interface PhaseKind {
  /** Present if `phasesOf` runs stacks of its own: what is shown as running meanwhile. */
  readonly survey?: string;
  /** Whether a pattern of `only` or `except` is about trials that are known only after a further run. */
  ownsPattern?(pattern: string, scenario: Scenario): boolean;
  /** Whether such a pattern deserves a warning if it matches no planned trial. */
  mustMatch?(pattern: string, key: 'only' | 'except'): boolean;
  /** Finds the patterns that match nothing. `isOtherwiseValid` is true for the patterns of other kinds. */
  complaints?(search: Search, isOtherwiseValid: (pattern: string) => boolean): Iterable<Complaint>;
  /** Resolves to why the whole search is pointless, or null. */
  obstacle?(search: Search): Promise<string | null>;
  /** `spared` are the groups that must not be killed. */
  phasesOf(search: Search, spared: readonly string[]): readonly Phase[] | Promise<readonly Phase[]>;
}
