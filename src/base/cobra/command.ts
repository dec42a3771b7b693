/**
 * A tree of commands, and which of them a command line means. All as in cobra, Go's package for such trees, on which etcdctl and etcdutl
 * are built: a command may be shortened to what only it begins with, and flags may stand before it.
 */
import { goQuote } from '../go/quote.ts';
import { err, ok, type Result } from '../result.ts';
import { editDistance } from '../text/suggest.ts';
import { boolFlag, type FlagTable } from './flags.ts';
import { flagOfLetter, isSwitch } from './parse-flags.ts';

/** One command. A is what its program runs for it. */
export interface Command<A> {
  /** The name, and then the arguments as the help shows them. */
  readonly use: string;
  /** True if the help does not add `[flags]` to that. */
  readonly hidesFlags: boolean;
  readonly summary: string;
  /** Lines that only the help of this command shows, or ''. */
  readonly description: string;
  readonly examples: string;
  readonly flags: FlagTable;
  /** Flags that the commands below have as well. */
  readonly sharedFlags: FlagTable;
  readonly commands: readonly Command<A>[];
  /** How many arguments it takes, and which, if cobra checks that before the command runs. */
  readonly arguments: ArgumentRule | null;
  readonly action: A | 'help' | null;
}

interface ArgumentRule {
  readonly count: number;
  /** The only arguments that are accepted, or null for any. */
  readonly words: readonly string[] | null;
}

/** A command with those above it. The program's own comes first, the command itself last. */
export type Path<A> = readonly [Command<A>, ...Command<A>[]];

/** The command that a command line means, and the words that are left for it. */
export interface Found<A> {
  readonly path: Path<A>;
  readonly words: readonly string[];
}

/** Declares a command. What is left out is empty. */
export function defineCommand<A>(parts: Pick<Command<A>, 'use' | 'summary'> & Partial<Command<A>>): Command<A> {
  return {
    hidesFlags: false,
    description: '',
    examples: '',
    flags: {},
    sharedFlags: {},
    commands: [],
    arguments: null,
    action: null,
    ...parts,
  };
}

/** Returns the command `help`, which every program has. */
export function helpCommand(program: string): Command<never> {
  return defineCommand<never>({
    use: 'help [command]',
    summary: 'Shows the help of a command',
    description: `${program} help and the words of a command show its arguments and flags.`,
    action: 'help',
  });
}

export function nameOf(command: Command<unknown>): string {
  return command.use.split(' ', 1)[0] ?? '';
}

export function commandOf<A>(path: Path<A>): Command<A> {
  return path.at(-1) ?? path[0];
}

/** Returns the words that call a command, beginning with the program's name. */
export function pathText(path: Path<unknown>): string {
  return path.map(nameOf).join(' ');
}

/** Returns the line that shows how a command is used. */
export function usageLine(path: Path<unknown>): string {
  const command = commandOf(path);
  const line = [...path.slice(0, -1).map(nameOf), command.use].join(' ');
  return command.hidesFlags ? line : `${line} [flags]`;
}

/** Returns the flags that a command shares with those above it. */
export function inheritedFlags(path: Path<unknown>): FlagTable {
  return Object.assign({}, ...path.slice(0, -1).map((command) => command.sharedFlags));
}

/** Returns the flags that belong to a command itself. */
export function ownFlags(path: Path<unknown>): FlagTable {
  const command = commandOf(path);
  return { ...command.flags, ...command.sharedFlags };
}

/** Returns the flag --help of a command. */
export function helpFlag(path: Path<unknown>): FlagTable {
  return { help: boolFlag(false, `help for ${nameOf(commandOf(path))}`, { letter: 'h' }) };
}

/** Returns the commands below one, sorted by name. */
export function sortedCommands<A>(command: Command<A>): readonly Command<A>[] {
  return [...command.commands].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
}

/** Finds the command that the words mean. The error has cobra's text. */
export function findCommand<A>(root: Command<A>, words: readonly string[]): Result<Found<A>, string> {
  let [path, rest]: [Path<A>, readonly string[]] = [[root], words];
  while (true) {
    const flags = { ...inheritedFlags(path), ...ownFlags(path) };
    const positions = argumentPositions(flags, rest);
    const typed = positions[0] === undefined ? undefined : rest[positions[0]];
    const next = typed === undefined ? undefined : commandNamed(commandOf(path), typed);
    if (next === undefined) {
      const isUnknown = typed !== undefined && path.length === 1 && root.commands.length > 0;
      return isUnknown ? err(unknownCommand(root, typed)) : ok({ path, words: rest });
    }
    path = [...path, next];
    rest = rest.filter((_, i) => i !== positions[0]);
  }
}

/** Returns the places of the words before `--` that are neither flags nor their values. */
function argumentPositions(flags: FlagTable, words: readonly string[]): readonly number[] {
  const positions: number[] = [];
  for (let i = 0; i < words.length && words[i] !== '--'; i++) {
    const word = words[i] ?? '';
    if (takesNextWord(flags, word)) i++;
    else if (word !== '' && !word.startsWith('-')) positions.push(i);
  }
  return positions;
}

function takesNextWord(flags: FlagTable, word: string): boolean {
  if (word.includes('=')) return false;
  const name = word.startsWith('--') ? word.slice(2) : /^-.$/.test(word) ? flagOfLetter(flags, word.slice(1)) : null;
  return name !== null && !isSwitch(flags[name ?? '']);
}

/** Returns the command of this name, or the only one that begins with it. */
function commandNamed<A>(parent: Command<A>, typed: string): Command<A> | undefined {
  const exact = parent.commands.find((command) => nameOf(command) === typed);
  if (exact !== undefined) return exact;
  const begun = parent.commands.filter((command) => nameOf(command).startsWith(typed));
  return begun.length === 1 ? begun[0] : undefined;
}

function unknownCommand(root: Command<unknown>, typed: string): string {
  const near = root.commands.filter(({ action }) => action !== 'help').filter((one) => isNear(typed, nameOf(one)));
  const hint = near.length === 0 ? '' : `\n\nDid you mean this?\n${near.map((one) => `\t${nameOf(one)}\n`).join('')}`;
  return `unknown command ${goQuote(typed)} for ${goQuote(nameOf(root))}${hint}`;
}

/** How many letters may differ between what was typed and what is suggested. Two swapped letters count as two. */
const distanceMax = 2;

function isNear(typed: string, name: string): boolean {
  return name.startsWith(typed.toLowerCase()) || editDistance(typed.toLowerCase(), name, 2) <= distanceMax;
}
