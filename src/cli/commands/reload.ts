/** `clusterctl reload` makes a run follow its files. */
import { changeRun, defaultWatchMs } from '../change-run.ts';
import { defineCommand } from '../command.ts';
import { misused } from '../complain.ts';
import { outputFlags, targetFlags } from '../shared-flags.ts';

export const command = defineCommand({
  summary: 'Read the files again, and restart what has changed',
  example: 'clusterctl reload',
  flags: { ...targetFlags, ...outputFlags },
  run: ({ words, flags }) =>
    words.length > 0
      ? misused(`reload takes no names: clusterctl restart ${words.join(' ')} restarts single processes`)
      : changeRun({ command: 'reload', names: [], watchMs: defaultWatchMs }, flags),
});
