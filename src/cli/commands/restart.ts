/** `clusterctl restart` restarts processes of a run, and starts those among them that have stopped. */
import { restartFlags, restartProcesses } from '../change-run.ts';
import { defineCommand } from '../command.ts';
import { outputFlags, targetFlags } from '../shared-flags.ts';

export const command = defineCommand({
  summary: 'Restart all processes, or only these',
  usage: '[NAME…]',
  example: 'clusterctl restart web',
  operands: [{ type: 'processes' }],
  flags: { ...targetFlags, ...restartFlags, ...outputFlags },
  run: ({ words, flags }) => restartProcesses('restart', words, flags),
});
