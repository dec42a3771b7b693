/**
 * The declaration of a `clusterctl` command. Parsing, warnings, help and completion are derived from the declaration.
 */
import type { Hint } from '../../base/notices/qualifier.ts';
import type { Kind, Wanted } from '../completion/wanted.ts';
import type { ExplainedSetting } from '../project/read-settings.ts';
import type { Flags, Values } from './flags.ts';

export interface Command<F extends Flags = Flags> {
  /** At most 57 characters, so that the summary fits the overview. */
  readonly summary: string;
  /** The arguments, as the help shows them. */
  readonly usage?: string;
  /** A command line that works as it stands. */
  readonly example?: string;
  /** Follows the summary in the help. Lines have at most 80 characters. */
  readonly details?: string;
  /** Tables that the help shows before the flags. */
  readonly sections?: readonly HelpSection[];
  /** Returns the help for a word after the command, as in `help fault kill`, or null if the word has none. */
  helpFor?(word: string): string | null;
  /** The flags that the command reads. The flags of other commands get a warning. */
  readonly flags: F;
  /** The completion for each positional argument. The last applies to all further arguments. */
  readonly operands?: readonly Kind[];
  /**
   * True if the command runs processes in this terminal. The command then outlives a closed output, because it has to
   * end the processes first.
   */
  readonly supervises?: boolean;
  /** True if the command judges a pass. The command then prints as a warning only what is in its list of qualifiers. */
  readonly isTest?: boolean;
  /** Loads the commands that are named by a second word, as in `chaos run`. */
  subcommands?(): Promise<CommandTable>;
  /** Whether the first argument starts another program's command line, which then owns all later flags. */
  isVerbatim?(word: string): boolean;
  /** Whether the command parses this flag itself, after `words`. Such flags, and unknown flags, stay in `words`. */
  ownsFlag?(name: string, words: readonly string[]): boolean;
  /** Returns the flags that this form of the command does not read, and what the warning calls the form. */
  ignores?(words: readonly string[], flags: Values<F>): Ignored<keyof F> | null;
  /**
   * Returns the completions where `operands` cannot describe them. Null leaves completion to `operands` and `flags`.
   */
  complete?(words: readonly string[], current: string, commands: CommandTable): Wanted | null;
  /** Returns the exit code. */
  run(invocation: Invocation<F>): number | Promise<number>;
}

export interface HelpSection {
  readonly title: string;
  readonly rows: readonly (readonly [term: string, description: string])[];
}

export interface Ignored<Name> {
  readonly form: string;
  readonly flags: readonly Name[];
}

export interface Invocation<F extends Flags> {
  /** The positional arguments. */
  readonly words: readonly string[];
  readonly flags: Values<F>;
  /** How each given flag was spelled, such as `-f`, keyed by its long name. */
  readonly typed: ReadonlyMap<string, string>;
  /** The folder in which the command was given. `--basedir` has changed the working folder since. */
  readonly from: string;
  /** The settings from `.goreman` and `.foreman`, already merged into `flags`. */
  readonly settings: readonly ExplainedSetting[];
  /** What has been printed about the flags and those files. Empty unless the command is a test. */
  readonly hints: readonly Hint[];
  readonly commands: CommandTable;
}

/**
 * Commands by name. Each command is loaded only when needed. The overview loads all commands, so a command imports
 * large packages in `run`. Help and completion leave out names that begin with `_`.
 */
export type CommandTable = Readonly<Record<string, () => Promise<{ readonly command: Command }>>>;

/** Checks a command against its own flags, and returns the command in the form that a table holds. */
export function defineCommand<F extends Flags>(command: Command<F>): Command {
  return command as unknown as Command; // the caller passes the values of `command.flags`
}

/** Resolves to the command of this name, or to null if there is none. */
export async function loadCommand(table: CommandTable, name: string): Promise<Command | null> {
  const load = Object.hasOwn(table, name) ? table[name] : undefined;
  return load === undefined ? null : (await load()).command;
}

/** Returns the names of the commands that people use. */
export function namesIn(table: CommandTable): string[] {
  return Object.keys(table).filter((name) => !name.startsWith('_'));
}

/** Resolves to the commands that people use, with their names, in the order of the table. */
export function listCommands(table: CommandTable): Promise<readonly (readonly [string, Command])[]> {
  const listed = Object.entries(table).filter(([name]) => namesIn(table).includes(name));
  return Promise.all(listed.map(async ([name, load]) => [name, (await load()).command] as const));
}

/** Like `listCommands`, but adds subcommands under names such as `chaos run`. */
export async function listAllCommands(table: CommandTable): Promise<readonly (readonly [string, Command])[]> {
  const all: (readonly [string, Command])[] = [];
  for (const [name, command] of await listCommands(table)) {
    const below = await listCommands((await command.subcommands?.()) ?? {});
    all.push([name, command], ...below.map(([word, one]) => [`${name} ${word}`, one] as const));
  }
  return all;
}
