/** Runs a command line of a program that is built on cobra. */
import { type Command, defineCommand, nameOf, type Path } from '../../../base/cobra/command.ts';
import { interpret } from '../../../base/cobra/interpret.ts';
import type { ParsedFlags } from '../../../base/cobra/parse-flags.ts';
import { exitCode, Failure } from './failure.ts';
import type { Host } from './host.ts';

/** What runs a command. Rejects with a Failure, or with an error that is a bug. */
export type Action = (call: Call) => Promise<void>;

/** One command line, and the process that it was given to. */
export interface Call {
  readonly path: Path<Action>;
  readonly parsed: ParsedFlags;
  readonly host: Host;
}

export interface Program {
  readonly root: Command<Action>;
  helpText(path: Path<unknown>): string;
  /** Where the help goes that follows a mistake on the command line. */
  readonly helpAfterMistake: 'stdout' | 'stderr';
  /** Whether the mistake is told again after that. */
  readonly repeatsMistakes: boolean;
}

/** Resolves to the exit code. */
export async function runProgram(program: Program, host: Host): Promise<number> {
  const { root } = program;
  if (/^__complete(?:NoDesc)?$/.test(host.words[0] ?? '')) {
    return (await import('./complete.ts')).printCompletions(root, host);
  }
  const order = interpret(root, host.words);
  switch (order.type) {
    case 'run':
      return run(order.action, { path: order.path, parsed: order.parsed, host });
    case 'help':
      host.print(program.helpText(order.path));
      return exitCode.ok;
    case 'unknownTopic':
      host.complain(`${order.message}\n`);
      remind(program, [root], host);
      return exitCode.ok;
    case 'unknownCommand':
      host.complain(`Error: ${order.message}\nRun '${nameOf(root)} --help' for usage.\n`);
      break;
    case 'refused':
      host.complain(`Error: ${order.message}\n`);
      remind(program, order.path, host);
      host.complain('\n');
      break;
  }
  if (program.repeatsMistakes) host.complain(`Error: ${order.message}\n`);
  return exitCode.failed;
}

/** Shows how a command is used. */
function remind(program: Program, path: Path<unknown>, host: Host): void {
  const text = program.helpText(path);
  if (program.helpAfterMistake === 'stdout') host.print(text);
  else host.complain(text);
}

async function run(action: Action, call: Call): Promise<number> {
  try {
    await action(call);
    return exitCode.ok;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    if (error.message !== '') call.host.complain(`Error: ${error.message}\n`);
    return error.code;
  }
}

/** Declares a command of a program. */
export const command = defineCommand<Action>;
