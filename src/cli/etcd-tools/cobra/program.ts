/** Runs a command line of a program that is built on cobra. */

import { type Command, defineCommand, nameOf, type Path } from '../../../base/cobra/command.ts';
import { interpret } from '../../../base/cobra/interpret.ts';
import type { ParsedFlags } from '../../../base/cobra/parse-flags.ts';
import { type Release, takeRelease } from '../../../etcd/releases.ts';
import { exitCode, Failure } from './failure.ts';
import type { Host } from './host.ts';

/** What runs a command. Rejects with a Failure, or with an error that is a bug. */
export type Action = (call: Call) => Promise<void>;

/** One command line, and the process that it was given to. */
export interface Call {
  readonly path: Path<Action>;
  readonly parsed: ParsedFlags;
  readonly host: Host;
  /** The release of etcd whose tool the program is. */
  readonly release: Release;
}

/** Returns the tool of a release. */
export type Program = (release: Release) => Tool;

export interface Tool {
  readonly root: Command<Action>;
  helpText(path: Path<unknown>): string;
  /** Where the help goes that follows a mistake on the command line. */
  readonly helpAfterMistake: 'stdout' | 'stderr';
  /** Whether the mistake is told again after that. */
  readonly repeatsMistakes: boolean;
}

/** Resolves to the exit code. */
export async function runProgram(toolOf: Program, host: Host): Promise<number> {
  const taken = takeRelease(host.words, host.env);
  if (!taken.ok) {
    host.complain(`Error: ${taken.error}\n`);
    return exitCode.badArguments;
  }
  const { release, words } = taken.value;
  const program = toolOf(release);
  const { root } = program;
  if (/^__complete(?:NoDesc)?$/.test(words[0] ?? '')) {
    return (await import('./complete.ts')).printCompletions(root, words, host);
  }
  const order = interpret(root, words);
  switch (order.type) {
    case 'run':
      return run(order.action, { path: order.path, parsed: order.parsed, host, release });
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
function remind(program: Tool, path: Path<unknown>, host: Host): void {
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
