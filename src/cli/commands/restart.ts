/** `clusterctl restart` restarts processes of a run, and starts those among them that have stopped. */

import { defineCommand } from '../command-line/command.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { restartFlags, restartProcesses } from '../control/change-run.ts';

export const command = defineCommand({
  summary: 'Restart all processes, or only these',
  usage: '[NAME…]',
  example: 'clusterctl restart web',
  operands: [{ type: 'processes' }],
  flags: { ...targetFlags, ...restartFlags, ...outputFlags },
  run: ({ words, flags }) => restartProcesses('restart', words, flags),
});
