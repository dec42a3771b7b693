/** Parses command lines for tests, as `main.ts` does. */
import { type CommandLine, parseArguments } from '../../src/cli/command-line/arguments.ts';
import { commands } from '../../src/cli/command-table.ts';

/** Throws if the command line is wrong. */
export async function parsed(...argv: readonly string[]): Promise<CommandLine> {
  const result = await parseArguments(commands, argv);
  if (!result.ok) throw new Error(result.error);
  return result.value;
}
