/** Asks a supervisor to change its run, for `stop`, `restart`, `scale`, `reload` and their forms below `run`. */

import { pause } from '../../base/async/pause.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { askSupervisor } from '../../supervisor/control/client.ts';
import type { AnyRequest, ControlWarning, StartingRequest } from '../../supervisor/control/protocol.ts';
import { parseFormation } from '../../supervisor/formation.ts';
import { slowStopNotes } from '../../supervisor/observe/cluster-progress.ts';
import { described, switchFlag, type Values } from '../command-line/flags.ts';
import { deadlineFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { complain, failed, misused, quoteOutput } from '../output/complain.ts';
import { type OutputValues, printResult } from '../output/output.ts';
import { warn } from '../output/warn.ts';
import { askTarget, type ControlTarget, findSupervisor, type TargetValues } from './control-target.ts';

type ChangeValues = TargetValues & OutputValues;

/** The exit codes for warnings that make a command fail. */
type FailureCodes = Partial<Record<ControlWarning['code'], number>>;

export const startFailures: FailureCodes = { 'stale-settings': exitCode.failed, failed: exitCode.failed };

/** How long a command waits by default for the processes that the command has started. */
export const defaultWatchMs = 5_000;

/** A stop that is over within this time prints nothing. */
const slowStopMs = 1_000;

export const restartFlags = {
  rolling: switchFlag('Restart one process after the other'),
  tty: switchFlag('Restart the process with a terminal'),
  ...described(deadlineFlags, { deadline: 'Exit with 124 if not ready again after this time' }),
};

/**
 * Restarts the named processes, or all. `form` is the command as typed. The forms below `run` behave as in goreman:
 * these forms do not wait for the new processes, and warnings do not change their exit code.
 */
export async function restartProcesses(
  form: string,
  names: readonly string[],
  flags: ChangeValues & Values<typeof restartFlags>,
): Promise<number> {
  const { rolling, tty, deadline } = flags;
  if (rolling && tty) return misused(`--tty cannot be used with --rolling: leave out one of them`);
  const isGoreman = form !== 'restart';
  const failures: FailureCodes = isGoreman
    ? {}
    : {
        ...startFailures,
        ...(deadline !== null && { 'not-ready': exitCode.timedOut }),
      };
  if (rolling)
    return changeRun(
      { command: 'rolling-restart', names, ...(deadline !== null && { timeoutMs: deadline }) },
      flags,
      failures,
    );
  if (names.length === 0 && (isGoreman || tty))
    return misused(`${form}${tty ? ' --tty' : ''} needs the names of processes: clusterctl status lists them`);
  const command = names.length === 0 ? 'restart-all' : 'restart';
  const watch = isGoreman ? {} : { watchMs: deadline ?? defaultWatchMs };
  return changeRun({ command, names, ...watch, ...(tty && { tty }) }, flags, failures);
}

/** Scales by arguments such as `web=3`. */
export async function scaleEntries(
  form: string,
  words: readonly string[],
  flags: ChangeValues,
  watch: StartingRequest = {},
): Promise<number> {
  const example = `as in clusterctl ${form} web=3`;
  if (words.length === 0) return misused(`${form} needs entries with their counts, ${example}`);
  const formation = parseFormation(words.join(','));
  if (!formation.ok) return misused(`${form}: ${formation.error}, ${example}`);
  if (/(?:^|,)\s*all\s*=/.test(words.join(','))) return misused(`${form}: name each entry instead of all, ${example}`);
  return changeRun({ command: 'scale', counts: Object.fromEntries(formation.value.counts), ...watch }, flags);
}

/** Sends the request to the run that the flags mean. Resolves to the exit code once the change is complete. */
export async function changeRun(
  request: AnyRequest,
  flags: ChangeValues,
  failures: FailureCodes = {},
): Promise<number> {
  const target = await findSupervisor(flags);
  return target.ok ? changeTarget(target.value, request, flags, failures) : failed(target.error);
}

/** Like `changeRun`, for a run that has been found already. */
export async function changeTarget(
  target: ControlTarget,
  request: AnyRequest,
  flags: OutputValues,
  failures: FailureCodes,
): Promise<number> {
  const replied = new AbortController();
  const explaining = request.command === 'stop' ? explainSlowStops(target, replied.signal) : null;
  const reply = await askTarget(target, request).finally(() => replied.abort());
  await explaining;
  if (!reply.ok) return failed(reply.error);
  const { status, warnings = [], notes = [] } = reply;
  printResult(flags, status, []);
  for (const { message } of notes) complain(message);
  for (const { code, message, output = '' } of warnings) {
    const hint = code === 'run-ended' && request.command === 'stop' ? ' (clusterctl stop NAME keeps it alive)' : '';
    warn(code in failures ? message : qualifier(code === 'lost-folder' ? code : 'other-command', message + hint));
    quoteOutput(output);
  }
  return warnings.flatMap(({ code }) => failures[code] ?? [])[0] ?? exitCode.ok;
}

/** Says once of each member that it waits for its clients, until `signal` is aborted. */
async function explainSlowStops({ address }: ControlTarget, signal: AbortSignal): Promise<void> {
  const said = new Set<string>();
  for (await pause(slowStopMs, signal); !signal.aborted; await pause(slowStopMs, signal)) {
    const reply = await askSupervisor(address, { command: 'observation' });
    if (reply?.ok !== true || reply.observation === undefined) return;
    for (const note of slowStopNotes(reply.observation).filter((one) => !said.has(one))) {
      said.add(note);
      complain(note);
    }
  }
}
