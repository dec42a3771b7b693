/** Restarts the members one after the other, or all running processes if none is an etcd. */
import { err, ok } from '../../base/result.ts';
import { type FaultKind, planOnCluster } from '../kind.ts';

export const rollingRestart: FaultKind<{ readonly type: 'rolling-restart' }> = {
  type: 'rolling-restart',
  usage: 'rolling-restart',
  fields: {},
  parse: ({ operands }) => (operands.length === 0 ? ok({ type: 'rolling-restart' }) : err('it takes no names')),
  format: () => [],
  plan(command, resolver) {
    if (resolver.members().length > 0)
      return planOnCluster(resolver, command, 'the cluster is restarted, one member after the other');
    const targets = resolver.awake().map(({ name }) => name);
    const text = 'the processes are restarted, one after the other';
    return targets.length === 0 ? err('no process runs') : ok({ command, text, targets });
  },
  causesExits: true,
  steps: ({ targets }, { processes }) => ({ begin: () => processes.rollingRestart(targets) }),
};
