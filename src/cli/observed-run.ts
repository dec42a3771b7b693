/** Asks a running supervisor what it knows about its run, for the commands that print it. */
import { err, ok, type Result } from '../base/result.ts';
import { askSupervisor } from '../supervisor/control/client.ts';
import type { RunStatus } from '../supervisor/control/protocol.ts';
import { eventsMax, type Observation } from '../supervisor/observe/model.ts';
import { findSupervisorToShow, type TargetValues } from './control-target.ts';

export const noCluster = 'none of the processes is an etcd, or a member of the `clusters` in clusterctl.yaml';

export interface ObservedRun {
  readonly status: RunStatus;
  readonly observation: Observation;
}

/** Resolves to the observation, or to the reason why nobody reports one. */
export async function observedRun(flags: TargetValues): Promise<Result<ObservedRun, string>> {
  const target = await findSupervisorToShow(flags);
  if (!target.ok) return target;
  const reply = await askSupervisor(target.value.address, { command: 'observation' });
  if (reply === null) return err(`the supervisor (process ${target.value.status.pid}) ended without an answer`);
  if (!reply.ok) return err(reply.error);
  return reply.observation === undefined
    ? err(`the supervisor (process ${reply.status.pid}) is of another version`)
    : ok({ status: reply.status, observation: reply.observation });
}

/** Formats a local time, as in `15:04:05.123`. */
export function momentText(atMs: number): string {
  const at = new Date(atMs);
  const two = (part: number) => String(part).padStart(2, '0');
  const ms = String(at.getMilliseconds()).padStart(3, '0');
  return `${two(at.getHours())}:${two(at.getMinutes())}:${two(at.getSeconds())}.${ms}`;
}

/** Returns a warning that earlier events are gone. Use it when there are as many events as a run keeps. */
export function eventsGone(firstMs: number): string {
  return `warning: a run keeps its last ${eventsMax} events: what was before ${momentText(firstMs)} is gone`;
}
