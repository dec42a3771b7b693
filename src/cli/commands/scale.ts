/** `clusterctl scale` changes the number of an entry's instances, or of a generated cluster's members. */

import { defineCommand } from '../command-line/command.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { defaultWatchMs, scaleEntries } from '../control/change-run.ts';

export const command = defineCommand({
  summary: 'Change how many instances of an entry run',
  usage: 'NAME=N…',
  example: 'clusterctl scale web=3 worker=0',
  operands: [{ type: 'counts' }],
  flags: { ...targetFlags, ...outputFlags },
  run: ({ words, flags }) => scaleEntries('scale', words, flags, { watchMs: defaultWatchMs }),
});
