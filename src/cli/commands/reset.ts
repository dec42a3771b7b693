/** `clusterctl reset` heals and empties the cluster of a run, which keeps running. */
import { environmentUser } from '../../etcd/client/environment-user.ts';
import { defineCommand } from '../command-line/command.ts';
import { described, taking, textFlag } from '../command-line/flags.ts';
import { deadlineFlags, outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { changeRun } from '../control/change-run.ts';
import { misused } from '../output/complain.ts';

export const defaultTimeoutMs = 30_000;

export const command = defineCommand({
  summary: 'Heal the cluster, and delete its keys, leases and users',
  example: 'clusterctl reset',
  flags: {
    ...targetFlags,
    ...outputFlags,
    ...described(deadlineFlags, { deadline: 'Give up after this time (default 30s)' }),
    'root-password': taking('PASSWORD', textFlag('Password of root, if authentication is enabled')),
  },
  run({ words: [word], flags }) {
    if (word !== undefined)
      return misused(`unexpected argument ${word}: reset empties the whole cluster, and takes only flags`);
    const user = environmentUser();
    const rootPassword = flags['root-password'] ?? (user?.name === 'root' ? user.password : null);
    return changeRun({ command: 'reset', rootPassword, timeoutMs: flags.deadline ?? defaultTimeoutMs }, flags);
  },
});
