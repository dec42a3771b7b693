/** Does what the dashboard asks for as the command line would: `run stop web`, `fault kill leader`. */
import { err, ok, type Result } from '../base/result.ts';
import type { FaultController } from '../faults/controller.ts';
import { type ControlCommand, controlCommands } from '../supervisor/control/protocol.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';
import type { DashboardAction } from '../ui/source.ts';

/** What the dashboard can act on. */
export interface ActedOn {
  readonly supervisor: Pick<Supervisor, 'execute'>;
  readonly faults: Pick<FaultController, 'execute'>;
}

/** Resolves to a sentence about what has happened. */
export async function actOn(
  { supervisor, faults }: ActedOn,
  { words, fault }: DashboardAction,
): Promise<Result<string, string>> {
  if (fault !== undefined) {
    const done = await faults.execute(fault);
    return done.ok ? ok(done.value.text) : done;
  }
  const [verb = '', word = '', ...rest] = words;
  const command: ControlCommand | undefined = rest.includes('--rolling')
    ? 'rolling-restart'
    : controlCommands.find((one) => one === word);
  if (verb !== 'run' || command === undefined) return err(`there is no command ${words.join(' ')}`);
  const names = rest.filter((one) => !one.startsWith('--'));
  const done = await supervisor.execute({ command, names, ...(rest.includes('--tty') && { tty: true }) }, 'user');
  return done.ok ? ok('done') : done;
}
