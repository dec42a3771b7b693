/** Executes dashboard actions as the command line would: `run restart web`, `fault kill leader`. */
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { FaultController } from '../../faults/control/controller.ts';
import type { Run } from '../../run/run.ts';
import {
  type ControlNote,
  type ControlRequest,
  type ControlWarning,
  controlCommands,
  type ScaleRequest,
} from '../../supervisor/control/protocol.ts';
import type { DashboardAction } from '../../ui/source.ts';

/** What the dashboard can act on. */
export interface ActedOn {
  readonly supervisor: Pick<Run, 'execute' | 'scale'>;
  readonly faults: Pick<FaultController, 'execute'>;
}

/** Resolves to a sentence about what has happened. Never rejects, because a failed action must not end the run. */
export function actOn(run: ActedOn, action: DashboardAction): Promise<Result<string, string>> {
  return carryOut(run, action).catch((error: unknown) => err(messageOf(error)));
}

async function carryOut(
  { supervisor, faults }: ActedOn,
  { words, fault }: DashboardAction,
): Promise<Result<string, string>> {
  if (fault !== undefined) {
    const done = await faults.execute(fault);
    return done.ok ? ok(done.value.text) : done;
  }
  const warnings: ControlWarning[] = [];
  const notes: ControlNote[] = [];
  const request = requestOf(words);
  if (!request.ok) return request;
  const { value } = request;
  const done = await (value.command === 'scale'
    ? supervisor.scale(value.counts)
    : supervisor.execute(value, (told) =>
        told.code === 'changed-variables' ? notes.push(told) : warnings.push(told),
      ));
  return done.ok ? resultOf(warnings, notes) : done;
}

/** Returns the result of a request that was carried out. A warning, such as a broken file, is shown as a failure. */
export function resultOf([warning]: readonly ControlWarning[], [note]: readonly ControlNote[]): Result<string, string> {
  return warning === undefined ? ok(note?.message ?? 'done') : err(warning.message.replaceAll('\n', '; '));
}

/** Parses the words of an action that is not a fault, such as `run restart web`. */
export function requestOf(words: readonly string[]): Result<ControlRequest | ScaleRequest, string> {
  const [verb = '', word = '', ...args] = words;
  // Unlike `run stop`, this keeps the run after its last process, so that the user can start the process again.
  if (verb === 'stop') return ok({ command: 'stop', names: words.slice(1), keepRun: true });
  if (verb === 'scale') {
    const [entry = '', count = ''] = word.split('=');
    return ok({ command: 'scale', counts: { [entry]: Number(count) } });
  }
  const command = args.includes('--rolling') ? 'rolling-restart' : controlCommands.find((name) => name === word);
  if (verb !== 'run' || command === undefined) return err(`unknown command ${words.join(' ')}`);
  const names = args.filter((arg) => !arg.startsWith('--'));
  return ok({ command, names, ...(args.includes('--tty') && { tty: true }) });
}
