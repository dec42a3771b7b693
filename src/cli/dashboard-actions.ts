/** Does what the dashboard asks for as the command line would: `run stop web`, `fault kill leader`. */
import { err, ok, type Result } from '../base/result.ts';
import type { FaultController } from '../faults/controller.ts';
import { parseFault } from '../faults/parse.ts';
import { type ControlCommand, controlCommands } from '../supervisor/control/protocol.ts';
import type { Supervisor } from '../supervisor/supervisor.ts';

/** What the dashboard can act on. */
export interface ActedOn {
  readonly supervisor: Pick<Supervisor, 'execute'>;
  readonly faults: Pick<FaultController, 'execute'>;
}

/** Resolves to a sentence about what has happened. */
export async function actOn(
  { supervisor, faults }: ActedOn,
  { words }: { readonly words: readonly string[] },
): Promise<Result<string, string>> {
  const [verb = '', word = '', ...rest] = words;
  if (verb === 'fault') {
    const command = parseFault(words.slice(1));
    const done = command.ok ? await faults.execute(command.value) : command;
    return done.ok ? ok(done.value.text) : done;
  }
  const command: ControlCommand | undefined = rest.includes('--rolling')
    ? 'rolling-restart'
    : controlCommands.find((one) => one === word);
  if (verb !== 'run' || command === undefined) return err(`there is no command ${words.join(' ')}`);
  const names = rest.filter((one) => !one.startsWith('--'));
  const done = await supervisor.execute({ command, names, ...(rest.includes('--tty') && { tty: true }) });
  return done.ok ? ok('done') : done;
}
