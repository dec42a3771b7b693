/** Asks a running supervisor what it knows about its run, for the commands that print it. */

import { type Warning, warning } from '../base/notice.ts';
import { err, ok, type Result } from '../base/result.ts';
import { exactTimeOfDay } from '../base/time-of-day.ts';
import type { Run } from '../run/run.ts';
import { askSupervisor } from '../supervisor/control/client.ts';
import type { RunStatus } from '../supervisor/control/protocol.ts';
import { eventsMax, type Observation } from '../supervisor/observe/model.ts';
import { failed, misused } from './complain.ts';
import { findSupervisorToShow, type TargetValues } from './control-target.ts';
import { type RemoteValues, remoteFlagProblem, remoteOptions } from './remote-flags.ts';

export const noCluster = 'none of the processes is an etcd, or a member of the `clusters` in clusterctl.yaml';

export interface ObservedRun {
  readonly status: Pick<RunStatus, 'version' | 'pid' | 'source'>;
  readonly observation: Observation;
}

/**
 * Resolves to the observation of a run, or with `--endpoints` to that of a cluster when `watch` is done. The error is an exit code, and the
 * user has been told why.
 */
export async function observedCluster(
  flags: TargetValues & RemoteValues,
  watch: (run: Run) => Promise<unknown>,
): Promise<Result<ObservedRun, number>> {
  const { procfile, members } = flags;
  const ofRun = { 'state-dir': flags['state-dir'], 'rpc-port': flags['rpc-port'], 'control-tcp': flags['control-tcp'] };
  const problem = remoteFlagProblem(flags, { procfile, members, ...ofRun });
  if (problem !== null) return err(misused(problem));
  if (flags.endpoints != null)
    return (await import('./watch-remote.ts')).watchRemote(remoteOptions(flags, process.cwd()), watch);
  const run = await observedRun(flags);
  return run.ok ? run : err(failed(run.error));
}

/** Resolves to the observation, or to the reason why nobody reports one. */
async function observedRun(flags: TargetValues): Promise<Result<ObservedRun, string>> {
  const target = await findSupervisorToShow(flags);
  if (!target.ok) return target;
  const reply = await askSupervisor(target.value.address, { command: 'observation' });
  if (reply === null) return err(`the supervisor (process ${target.value.status.pid}) exited without a response`);
  if (!reply.ok) return err(reply.error);
  return reply.observation === undefined
    ? err(`the supervisor (process ${reply.status.pid}) runs another version of clusterctl: restart the run`)
    : ok({ status: reply.status, observation: reply.observation });
}

/** Returns a warning that earlier events are gone. Use it when there are as many events as a run keeps. */
export function eventsGone(firstMs: number): Warning {
  return warning(`a run keeps its last ${eventsMax} events: what was before ${exactTimeOfDay(firstMs)} is gone`);
}
