import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { Run } from '../../../run/run.ts';
import { withVotes } from '../../../supervisor/observe/cluster-progress.ts';
import type { CallFacts } from '../../../supervisor/observe/model.ts';
import { groupOf } from '../../../supervisor/participant.ts';
import { parseConnectionString, schemeOf } from '../../../supervisor/services/connection-string.ts';
import { protocolOfScheme } from '../../../supervisor/services/protocols.ts';
import type { ReportedTopology } from '../../topology.ts';

/** The part of a run that checks read. */
export interface ObservedRun extends Pick<Run, 'participants'> {
  readonly supervisor: Pick<Run['supervisor'], 'processes'>;
  readonly observer: Pick<Run['observer'], 'observation' | 'follow' | 'subscribe'>;
  readonly faults: Pick<Run['faults'], 'faults'>;
}

export function topologyOf({ participants, supervisor, observer }: ObservedRun): ReportedTopology {
  const processes = supervisor.processes.map(({ spec, starts }) => {
    const { name, port, cwd, dependsOn } = spec;
    const { participant } = spec;
    const isTask = spec.ready.type === 'finished' || starts === 0;
    const type = participant.etcd ? 'etcd' : participant.cluster ? 'member' : isTask ? 'task' : 'service';
    return {
      name,
      port,
      cwd,
      dependsOn,
      type,
      group: groupOf(participant),
      hasReadyCheck: spec.ready.type !== 'started',
    } as const;
  });
  const tasks = processes.flatMap(({ name, type }) => (type === 'task' ? name : []));
  const observation = observer.observation();
  const calls = (observation.calls ?? []).map((call): CallFacts => {
    const env = supervisor.processes.find(({ spec }) => spec.name === call.caller)?.spec.env ?? {};
    return hasSeveralHosts(env, call) ? { ...call, findsPrimary: true } : call;
  });
  return { processes, participants: withVotes(participants, observation), tasks, calls };
}

function hasSeveralHosts(env: EnvironmentVariables, { protocol }: CallFacts): boolean {
  if (protocol !== 'postgres' && protocol !== 'redis') return false;
  return Object.values(env).some((text = '') => {
    const parsed = protocolOfScheme(schemeOf(text) ?? '')?.schemes[0] === protocol ? parseConnectionString(text) : null;
    return parsed?.ok === true && parsed.value.addresses.length > 1;
  });
}
