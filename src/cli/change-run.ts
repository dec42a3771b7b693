/** Asks a supervisor to change its run. `restart`, `scale` and `reload` share this with their forms below `run`. */

import { askSupervisor } from '../supervisor/control/client.ts';
import type { AnyRequest } from '../supervisor/control/protocol.ts';
import { parseFormation } from '../supervisor/formation.ts';
import { failed, misused } from './complain.ts';
import { findSupervisor, type TargetValues } from './control-target.ts';
import { switchFlag, type Values } from './flags.ts';
import { type OutputValues, printResult } from './output.ts';
import { deadlineFlags } from './shared-flags.ts';

type ChangeValues = TargetValues & OutputValues;

export const restartFlags = {
  rolling: switchFlag('Restart one process after the other'),
  tty: switchFlag('Restart the process with a terminal'),
  ...deadlineFlags,
};

/** Restarts the named processes. `form` is the command as the user has typed it, for errors. */
export async function restartProcesses(
  form: string,
  names: readonly string[],
  flags: ChangeValues & Values<typeof restartFlags>,
): Promise<number> {
  const { rolling, tty, deadline } = flags;
  if (rolling && tty) return misused(`--tty is for run restart NAME, not for ${form} --rolling`);
  if (rolling)
    return changeRun({ command: 'rolling-restart', names, ...(deadline !== null && { timeoutMs: deadline }) }, flags);
  if (names.length === 0) return misused(`${form} needs the names of processes`);
  return changeRun({ command: 'restart', names, ...(tty && { tty }) }, flags);
}

/** Scales by words such as `web=3`. */
export async function scaleEntries(form: string, words: readonly string[], flags: ChangeValues): Promise<number> {
  const example = `as in clusterctl ${form} web=3`;
  if (words.length === 0) return misused(`${form} needs entries with their counts, ${example}`);
  const formation = parseFormation(words.join(','));
  if (!formation.ok) return misused(`${form}: ${formation.error}, ${example}`);
  if (/(?:^|,)\s*all\s*=/.test(words.join(','))) return misused(`${form}: name each entry instead of all, ${example}`);
  return changeRun({ command: 'scale', counts: Object.fromEntries(formation.value.counts) }, flags);
}

/** Sends the request to the run that the flags mean. Resolves to the exit code once the change is complete. */
export async function changeRun(request: AnyRequest, flags: ChangeValues): Promise<number> {
  const target = await findSupervisor(flags);
  if (!target.ok) return failed(target.error);
  const supervisor = `the supervisor (process ${target.value.status.pid})`;
  const reply = await askSupervisor(target.value.address, request);
  if (reply === null) return failed(`${supervisor} ended without an answer`);
  if (reply.ok) return printResult(flags, reply.status, []);
  const isOld = reply.error === `unknown command ${request.command}`;
  return failed(isOld ? `${supervisor} is too old to ${request.command}: start it again` : reply.error);
}
