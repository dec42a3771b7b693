/** Restarts the members one after the other. */
import { err, ok } from '../../base/result.ts';
import { type FaultKind, planOnCluster } from '../kind.ts';

export const rollingRestart: FaultKind<{ readonly type: 'rolling-restart' }> = {
  type: 'rolling-restart',
  usage: 'rolling-restart',
  fields: {},
  parse: ({ operands }) => (operands.length === 0 ? ok({ type: 'rolling-restart' }) : err('it takes no names')),
  format: () => [],
  plan: (command, resolver) => planOnCluster(resolver, command, 'the cluster is restarted, one member after the other'),
  causesExits: true,
  steps: ({ targets }, { processes }) => ({ begin: () => processes.rollingRestart(targets) }),
};
