/** Finds the program behind a shell. A shell passes no signal on: it dies of one for which it has no trap. */
import { constants } from 'node:os';
import { system } from '../../base/system/system.ts';
import { shellCommand } from './stop-tree.ts';

/** Returns the processes that a signal for `pid` is meant for. Of a pipeline, these are the programs that catch it, or else the first one. */
export function receiversOf(pid: number, signal: NodeJS.Signals): readonly number[] {
  const programs = programsBehind(pid, signal);
  const catching = programs.filter((one) => system.program(one).catches(constants.signals[signal]) === true);
  return catching.length > 0 ? catching : programs.slice(0, 1);
}

/** Returns the process itself, or what it runs if it is a shell that would die of the signal. */
export function programsBehind(pid: number, signal: NodeJS.Signals, table = system.processes()): readonly number[] {
  const { command, catches } = system.program(pid);
  const [shell, withLine] = shellCommand.exec(command) ?? [];
  // Where the system does not tell, a script may have a trap, and so may a line that mentions one or reads a script.
  const mayTrap = withLine === undefined || /[\s;](?:trap|source) |(?:-c|[;&]) *\. /.test(command);
  if (shell === undefined || (catches(constants.signals[signal]) ?? mayTrap)) return [pid];
  return table.children(pid).flatMap((child) => programsBehind(child, signal, table));
}
