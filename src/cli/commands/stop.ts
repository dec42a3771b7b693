/** `clusterctl stop` ends a run, and returns when nothing of it is left. With names, it stops only those processes. */

import { askSupervisor } from '../../supervisor/control/client.ts';
import { defineCommand } from '../command-line/command.ts';
import { outputFlags, targetFlags } from '../command-line/shared-flags.ts';
import { changeRun } from '../control/change-run.ts';
import { findSupervisor, hasEnded } from '../control/control-target.ts';
import { failed } from '../output/complain.ts';
import { printResult } from '../output/output.ts';

/** How long a supervisor may take to clean up when nothing runs any more. */
const exitTimeoutMs = 5_000;

export const command = defineCommand({
  summary: 'Stop the run of this folder, or only these processes',
  usage: '[NAME…]',
  operands: [{ type: 'processes' }],
  example: 'clusterctl stop',
  flags: { ...targetFlags, ...outputFlags },
  async run({ words, flags }) {
    if (words.length > 0) return changeRun({ command: 'stop', names: words, keepRun: true }, flags);
    const target = await findSupervisor(flags, 'any');
    if (!target.ok) return failed(target.error);
    const { pid, source } = target.value.status;
    const reply = await askSupervisor(target.value.address, { command: 'stop-all', names: [] });
    if (reply?.ok === false) return failed(reply.error);
    // Wait for the supervisor itself, so that the next start finds its files free.
    await hasEnded(pid, exitTimeoutMs);
    return printResult(flags, { version: 1, pid, source }, []);
  },
});
