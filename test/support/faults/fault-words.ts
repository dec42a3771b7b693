import { parseFault } from '../../../src/faults/planning/parse.ts';
import type { FaultCommand } from '../../../src/faults/table.ts';

/** Returns the command that a line without quotes means. */
export function faultOf(line: string): FaultCommand {
  const command = parseFault(line.split(' '));
  if (!command.ok) throw new Error(command.error);
  return command.value;
}
