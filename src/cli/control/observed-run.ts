/** Fetches the observation of a run from its supervisor, for the commands that print the observation. */

import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { exactTimeOfDay } from '../../base/text/time-of-day.ts';
import type { Run } from '../../run/run.ts';
import type { RunStatus } from '../../supervisor/control/protocol.ts';
import { eventsMax, type Observation } from '../../supervisor/observe/model.ts';
import { type RemoteValues, remoteFlagProblem, remoteOptions } from '../command-line/remote-flags.ts';
import { failed, misused } from '../output/complain.ts';
import {
  askTarget,
  findSupervisorToShow,
  type Releases,
  type TargetValues,
  versionMismatch,
} from './control-target.ts';

export const noCluster =
  'this run has no cluster: start etcd with --members 3, or declare `clusters` in clusterctl.yaml';

export interface ObservedRun {
  readonly status: Pick<RunStatus, 'version' | 'pid' | 'source' | 'lostFolder'>;
  readonly observation: Observation;
}

/**
 * Resolves to the observation of a run, or with `--endpoints` to the observation of a cluster when `watch` is done. The error is
 * an exit code, and the user has been told why.
 */
export async function observedCluster(
  flags: TargetValues & RemoteValues,
  watch: (run: Run) => Promise<unknown>,
  releases: Releases = 'this',
): Promise<Result<ObservedRun, number>> {
  const { procfile, members } = flags;
  const ofRun = { 'state-dir': flags['state-dir'], 'rpc-port': flags['rpc-port'], 'control-tcp': flags['control-tcp'] };
  const problem = remoteFlagProblem(flags, { procfile, members, ...ofRun });
  if (problem !== null) return err(misused(problem));
  if (flags.endpoints != null)
    return (await import('./watch-remote.ts')).watchRemote(remoteOptions(flags, process.cwd()), watch);
  const target = await findSupervisorToShow(flags, releases);
  if (!target.ok) return err(failed(target.error));
  const reply = await askTarget(target.value, { command: 'observation' });
  if (!reply.ok) return err(failed(reply.error));
  const { status, observation } = reply;
  return observation === undefined ? err(failed(versionMismatch(target.value))) : ok({ status, observation });
}

/** Returns a warning that earlier events are gone. Use the warning when there are as many events as a run keeps. */
export function eventsGone(firstMs: number): Qualifier {
  return qualifier(
    'other-command',
    `a run keeps its last ${eventsMax} events: those before ${exactTimeOfDay(firstMs)} were dropped`,
  );
}
