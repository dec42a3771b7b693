/** Restarts the members one after the other, or all running processes if there is no cluster. */
import { err, ok } from '../../base/result.ts';
import type { FaultKind } from '../kind.ts';

export const rollingRestart: FaultKind<{ readonly type: 'rolling-restart' }> = {
  type: 'rolling-restart',
  usage: 'rolling-restart',
  fields: {},
  parse: ({ operands }) => (operands.length === 0 ? ok({ type: 'rolling-restart' }) : err('it takes no names')),
  format: () => [],
  plan(command, resolver) {
    if (resolver.hasCluster) {
      const cluster = resolver.mainCluster();
      const text = 'the cluster is restarted, one member after the other';
      return cluster.ok ? ok({ command, text, targets: cluster.value.map(({ name }) => name) }) : cluster;
    }
    const targets = resolver.awake().map(({ name }) => name);
    const text = 'the processes are restarted, one after the other';
    return targets.length === 0 ? err('no process runs') : ok({ command, text, targets });
  },
  causesExits: true,
  steps: ({ targets }, { processes }) => ({ begin: () => processes.rollingRestart(targets) }),
};
