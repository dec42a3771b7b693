/** `clusterctl restart` restarts processes of a run, and starts those among them that have stopped. */
import { restartFlags, restartProcesses } from '../change-run.ts';
import { defineCommand } from '../command.ts';
import { outputFlags, targetFlags } from '../shared-flags.ts';

export const command = defineCommand({
  summary: 'Restart processes, at once or one after the other',
  usage: 'NAME…',
  example: 'clusterctl restart web',
  operands: [{ type: 'processes' }],
  flags: { ...targetFlags, ...restartFlags, ...outputFlags },
  ignores: (_, { rolling }) => (rolling ? null : { form: 'restart without --rolling', flags: ['deadline'] }),
  run: ({ words, flags }) => restartProcesses('restart', words, flags),
});
