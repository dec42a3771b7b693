/** Everything that a scenario needs to run. */

import type { Say } from '../../run/say.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { ProgressListener } from './progress.ts';
import type { ClusterFlags } from './run-options.ts';

export interface ScenarioRequest {
  readonly scenario: Scenario;
  /** The path of the scenario, as it was given. Commands run in its folder. */
  readonly file: string;
  readonly seed: number;
  readonly flags: ClusterFlags;
  /** The existing folder that gets the evidence. */
  readonly folder: string;
  /** Whether the evidence is removed with everything else if this process is killed. */
  readonly isTemporary: boolean;
  /** What runs the scenario, such as `clusterctl 1.2.0`. */
  readonly program: string;
  /** Aborted when the user wants no more. */
  readonly interrupted: AbortSignal;
  readonly progress: ProgressListener;
  readonly say: Say;
}

/** Returns the flags that a repetition of the run needs, as words. Results name the etcd by themselves. */
export function flagWords({
  members,
  procfile,
  formation,
  'etcd-version': release = null,
}: ClusterFlags): readonly string[] {
  const counts = formation === null ? [] : [['all', formation.others], ...formation.counts];
  return [
    ...(release === null ? [] : ['--etcd-version', release]),
    ...(members === null ? [] : ['--members', String(members)]),
    ...(procfile === null ? [] : ['-f', procfile]),
    ...(formation === null ? [] : ['-m', counts.map((count) => count.join('=')).join(',')]),
  ];
}
