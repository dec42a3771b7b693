/** Restarts the members of a cluster or the instances of an entry one after the other, or all running processes if there is no cluster. */
import { orElse, text } from '../../base/json/json-check.ts';
import { err, ok } from '../../base/result.ts';
import { defineRestartFault, type RestartChange, restartFields } from '../etcd/restart-change.ts';

interface RollingRestartCommand extends RestartChange {
  readonly type: 'rolling-restart';
  /** A cluster or an entry. Absent for the main cluster. */
  readonly group?: string | undefined;
}

export const rollingRestart = defineRestartFault<RollingRestartCommand>({
  type: 'rolling-restart',
  usage: 'rolling-restart [NAME]',
  summary: 'Restart one member or process after the other',
  example: 'rolling-restart web --env VERSION=2',
  fields: { group: orElse(text(/./, 'the name of a cluster or an entry'), undefined), ...restartFields },
  parse: ({ operands: [group, more] }) =>
    more === undefined
      ? ok({ type: 'rolling-restart', ...(group !== undefined && { group }) })
      : err('expected at most one name, of a cluster or an entry'),
  format: ({ group }) => (group === undefined ? [] : [group]),
  samples: [[2, '']],
  harm: () => 'stops-in-turn',
  plan(command, resolver) {
    const name = command.group ?? 'all';
    const group = command.group === undefined ? ({ share: 'all', cluster: null } as const) : resolver.groupOf(name);
    if (group?.share === 'all' && group.cluster === null && !resolver.hasCluster) {
      const targets = resolver.awake().map(({ name }) => name);
      return targets.length === 0
        ? err('no process is running: start one, or heal the active faults')
        : ok({ command, text: 'the processes are restarted, one after the other', targets });
    }
    const members = group === null ? resolver.clusterOrEntry(name) : resolver.group(group);
    if (!members.ok) return members;
    const targets = members.value.map(({ name }) => name);
    const text =
      command.group === undefined
        ? 'the cluster is restarted, one member after the other'
        : `${targets.join(', ')} ${targets.length === 1 ? 'is restarted' : 'are restarted, one after the other'}`;
    return ok({ command, text, targets });
  },
  restart: ({ targets }, { processes }, signal) => processes.rollingRestart(targets, signal),
});
