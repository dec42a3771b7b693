/** Everything that a scenario needs to run. */

import { join } from 'node:path';
import type { Redacted, Redactor } from '../../base/notices/redactor.ts';
import type { Report } from '../../run/report.ts';
import type { Run } from '../../run/run.ts';
import type { StateCaption } from '../recording/format.ts';
import type { CheckReport, CheckResult, ScenarioResult, StepResult } from '../result/result.ts';
import { remoteProgram } from '../result/result.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { Actions } from './actions/actions.ts';
import type { ClusterFlags } from './options/run-options.ts';

export interface ScenarioRequest {
  readonly scenario: Scenario;
  /** The path of the scenario, as it was given. Commands run in its folder. */
  readonly file: string;
  readonly seed: number;
  readonly flags: ClusterFlags;
  /** Whether the steps end as soon as a check is certain to fail. */
  readonly failsFast?: boolean;
  /** With `failsFast`: how long a probe that is not back in time after a heal is still watched. */
  readonly lingerMs?: number;
  /** Whether the state folder of a run that has not passed is left out of the evidence. */
  readonly discardsData?: boolean;
  /** Replaces the steps, for a search that chooses each trial from the results of the earlier trials. */
  readonly drive?: ((actions: Actions, resultWith: InterimResult) => Promise<void>) | undefined;
  /** The existing folder that gets the evidence. */
  readonly folder: string;
  /** Whether the evidence is removed with everything else if this process is killed. */
  readonly isTemporary: boolean;
  /** What runs the scenario, such as `clusterctl 1.2.0`. */
  readonly program: string;
  /** Aborted when the user wants no more. */
  readonly interrupted: AbortSignal;
  readonly redactor: Redactor;
  /** With a viewer, the recording has the state after each step. */
  readonly viewer?: Viewer | undefined;
  /**
   * Gets the result before the processes stop. After an interruption, the result has only the failures that were seen
   * by then.
   */
  readonly onResult?: (result: Redacted<ScenarioResult>) => void;
  readonly progress: ProgressListener;
  readonly report: Report;
}

/** A request whose run is open. */
export interface OpenRequest extends ScenarioRequest {
  /** A private folder for the history, and for `logs` of commands. Checks read them there, and the evidence gets masked copies. */
  readonly rawFolder: string;
}

/** Returns the flags that a repetition of the run needs, as words. Results name the etcd by themselves, and never a password. */
export function flagWords({
  members,
  procfile,
  formation,
  'etcd-version': release = null,
  recovery = null,
  remote,
}: ClusterFlags): readonly string[] {
  const counts = formation === null ? [] : [['all', formation.others], ...formation.counts];
  const ofRemote = {
    endpoints: remote?.endpoints.join(','),
    cacert: remote?.cacert,
    cert: remote?.cert,
    key: remote?.key,
    user: remote?.user?.split(':')[0],
    'write-prefix': remote?.writePrefix,
    faults: remote?.faults,
  };
  return [
    ...Object.entries(ofRemote).flatMap(([name, value]) =>
      typeof value === 'string' && value !== '' ? [`--${name}`, value] : [],
    ),
    ...(remote?.isVerified === false ? ['--insecure-skip-tls-verify'] : []),
    ...(release === null ? [] : ['--etcd-version', release]),
    ...(recovery === null ? [] : ['--recovery', recovery]),
    ...(members === null ? [] : ['--members', String(members)]),
    ...(procfile === null ? [] : ['-f', procfile]),
    ...(formation === null ? [] : ['-m', counts.map((count) => count.join('=')).join(',')]),
  ];
}

/** Returns what a result calls the etcd of a scenario. */
export function programOf({ scenario: { cluster }, flags }: Pick<ScenarioRequest, 'scenario' | 'flags'>): string {
  const isRemote = cluster.remote.endpoints !== undefined || (flags.remote?.endpoints.length ?? 0) > 0;
  return isRemote ? remoteProgram : (flags.etcd ?? cluster.etcd ?? 'bundled');
}

export interface Viewer {
  /** Gets the run before anything starts. */
  open(run: Run): Promise<void>;
  /** Gets each state that has been recorded. */
  reached?(caption: StateCaption): void;
  /** Replaces `close` if the scenario starts afresh. `open` then gets the next run. */
  detach(): Promise<void>;
  /** Gets the result, which is null after an interruption, and the complete recording, before the run closes. */
  close(result: Redacted<ScenarioResult> | null, recordingFile: string): Promise<void>;
}

export function recordingFileOf({ folder }: Pick<ScenarioRequest, 'folder'>): string {
  return join(folder, 'recording.jsonl');
}

/** Is told about the progress of a scenario. */
export interface ProgressListener {
  /** The clock of the run starts, from which the messages of steps and checks count. */
  start?(startMs: number): void;
  /** Something has begun that may take a while. `line` is 0 if the activity is no step. */
  begin(text: string, line: number): void;
  /** A step with the key `say` begins. */
  say?(sentence: string): void;
  /** A step has reached its state. The next step waits until the promise resolves. */
  reached?(caption: StateCaption): Promise<void>;
  /** The result of a step is known. A fault may go on, and is reported once more if its expectation then breaks. */
  end(result: StepResult): void;
  check(result: CheckResult): void;
}

/** Returns the result that a run would have if it ended now, with this violation or with none. */
export type InterimResult = (violation: CheckReport | null) => Redacted<ScenarioResult>;
