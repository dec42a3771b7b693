/** Restarts the members one after the other, or all running processes if there is no cluster. */
import { err, ok } from '../../base/result.ts';
import { defineRestartFault, type ReleaseChange, releaseFields } from '../etcd/release-change.ts';

export const rollingRestart = defineRestartFault<{ readonly type: 'rolling-restart' } & ReleaseChange>({
  type: 'rolling-restart',
  usage: 'rolling-restart',
  summary: 'Restart one member or process after the other',
  fields: releaseFields,
  parse: ({ operands }) => (operands.length > 0 ? err('expected no arguments') : ok({ type: 'rolling-restart' })),
  format: () => [],
  samples: [[2, '']],
  harm: () => 'stops-in-turn',
  plan(command, resolver) {
    if (resolver.hasCluster) {
      const cluster = resolver.mainCluster();
      const text = 'the cluster is restarted, one member after the other';
      return cluster.ok ? ok({ command, text, targets: cluster.value.map(({ name }) => name) }) : cluster;
    }
    const targets = resolver.awake().map(({ name }) => name);
    const text = 'the processes are restarted, one after the other';
    return targets.length === 0
      ? err('no process is running: start one, or heal the active faults')
      : ok({ command, text, targets });
  },
  restart: ({ targets }, { processes }) => processes.rollingRestart(targets),
});
