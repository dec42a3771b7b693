/** `clusterctl reload` makes a run follow its files. */

import { defineCommand } from '../command-line/command.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { changeRun, defaultWatchMs } from '../control/change-run.ts';
import { misused } from '../output/complain.ts';

export const command = defineCommand({
  summary: 'Read the files again, and restart what has changed',
  example: 'clusterctl reload',
  flags: { ...targetFlags, ...outputFlags },
  run: ({ words, flags }) =>
    words.length > 0
      ? misused(`reload takes no names: clusterctl restart ${words.join(' ')} restarts single processes`)
      : changeRun({ command: 'reload', names: [], watchMs: defaultWatchMs }, flags),
});
