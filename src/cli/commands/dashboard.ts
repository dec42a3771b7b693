/** `clusterctl dashboard` opens the dashboard of a running supervisor. */
import { isatty } from 'node:tty';
import { defineCommand } from '../command-line/command.ts';
import { screenFlags, targetFlags } from '../command-line/shared-flags.ts';
import { findSupervisor } from '../control/control-target.ts';
import { joinRun } from '../dashboard/join-run.ts';
import { failed, misused } from '../output/complain.ts';

export const command = defineCommand({
  summary: 'Open the dashboard of a run; leaving stops nothing',
  example: 'clusterctl dashboard -f Procfile.dev',
  flags: { ...targetFlags, color: screenFlags.color },
  async run({ words, flags }) {
    if (words.length > 0) return misused('dashboard takes no arguments: clusterctl attach NAME shows one process');
    if (!isatty(0) || !isatty(1))
      return misused('dashboard needs a terminal: in a script, use clusterctl status, logs or events');
    const target = await findSupervisor(flags);
    if (!target.ok) return failed(target.error);
    // A request that is still in progress, such as a rolling restart, must not delay the exit.
    return process.exit(await joinRun(target.value, flags.color));
  },
});
