/** Answers `__complete` for etcd's tools exactly as cobra does, so that the scripts of the real etcdctl work too. */
import {
  type Command,
  commandOf,
  findCommand,
  helpFlag,
  inheritedFlags,
  nameOf,
  ownFlags,
  type Path,
  sortedCommands,
} from '../../../base/cobra/command.ts';
import { type Completions, completionsText } from '../../../base/cobra/completions.ts';
import type { Flag, FlagTable } from '../../../base/cobra/flags.ts';
import { flagsOf } from '../../../base/cobra/interpret.ts';
import { flagOfLetter, isSwitch, type ParsedFlags, parseFlags } from '../../../base/cobra/parse-flags.ts';
import type { Host } from './host.ts';

const directiveNames = { files: 'Default', words: 'NoFileComp', folders: 'FilterDirs' } as const;

interface Answer extends Completions {
  readonly directive: keyof typeof directiveNames;
  /** What went wrong, or ''. */
  readonly problem?: string;
}

/** Prints the answers to what stands on the command line after `__complete`. Returns the exit code. */
export function printCompletions(root: Command<unknown>, given: readonly string[], host: Host): number {
  const [question = '', ...words] = given;
  const { lines, directive, problem } = complete(root, words.slice(0, -1), words.at(-1) ?? '');
  if (problem !== undefined) host.complain(`[Error] ${problem}\n`);
  const shown = question === '__completeNoDesc' ? lines.map((line) => line.split('\t', 1)[0] ?? '') : lines;
  host.print(completionsText({ lines: shown, directive }));
  host.complain(`Completion ended with directive: ShellCompDirective${directiveNames[directive]}\n`);
  return 0;
}

export function complete(root: Command<unknown>, words: readonly string[], typed: string): Answer {
  const found = findCommand(root, words);
  if (!found.ok) return failed(`unable to find a command for arguments: [${words.join(' ')}]`);
  const { path } = found.value;
  const hasEnded = found.value.words.includes('--');
  const awaiting = hasEnded ? null : awaitingFlag(flagsOf(path), found.value.words, typed);
  if (awaiting?.flag === undefined && awaiting !== null)
    return failed(`Subcommand '${nameOf(commandOf(path))}' does not support flag '${awaiting.name}'`);
  const before = awaiting === null || typed.startsWith('-') ? found.value.words : found.value.words.slice(0, -1);
  const parsed = parseFlags(flagsOf(path), before);
  if (!parsed.ok) return failed(`Error while parsing flags from args [${before.join(' ')}]: ${parsed.error}`);
  if (parsed.value.values['help'] === true) return { lines: [], directive: 'words' };
  if (awaiting !== null) return valuesOf(awaiting.flag);
  return typed.startsWith('-') && !typed.includes('=') && !hasEnded
    ? { lines: flagNames(path, parsed.value, typed), directive: 'words' }
    : argumentsOf(root, path, parsed.value, typed);
}

function failed(problem: string): Answer {
  return { lines: [], directive: 'files', problem };
}

interface Awaiting {
  readonly name: string;
  /** Undefined if there is no such flag. */
  readonly flag: Flag<unknown> | undefined;
}

/** Returns the flag whose value is being typed, after `=` or as a word of its own, or null if there is none. */
function awaitingFlag(flags: FlagTable, words: readonly string[], typed: string): Awaiting | null {
  const equals = typed.startsWith('-') ? typed.indexOf('=') : -1;
  const word = equals < 0 ? (typed.startsWith('-') ? '' : (words.at(-1) ?? '')) : typed.slice(0, equals);
  if (!/^(?:--.|-[^-])/.test(word) || word.includes('=')) return null;
  const name = word.startsWith('--') ? word.slice(2) : (flagOfLetter(flags, word.at(-1) ?? '') ?? word.slice(-1));
  const flag = Object.hasOwn(flags, name) ? flags[name] : undefined;
  return equals < 0 && isSwitch(flag) ? null : { name, flag };
}

function valuesOf(flag: Flag<unknown> | undefined): Answer {
  const values = flag?.values ?? [];
  return values === 'folders' ? { lines: [], directive: 'folders' } : { lines: values, directive: 'files' };
}

/** Returns the flags that may follow. Those that must, come alone. */
function flagNames(path: Path<unknown>, { given }: ParsedFlags, typed: string): readonly string[] {
  const required = requiredFlags(path, given, typed);
  if (required.length > 0) return required;
  const isOpen = (flags: FlagTable) => (name: string) => !given.has(name) || flags[name]?.type === 'stringSlice';
  return [inheritedFlags(path), { ...ownFlags(path), ...helpFlag(path) }].flatMap((flags) =>
    Object.keys(flags)
      .sort()
      .filter(isOpen(flags))
      .flatMap((name) => spellings(name, flags[name], typed)),
  );
}

function requiredFlags(path: Path<unknown>, given: ReadonlySet<string>, typed: string): readonly string[] {
  const flags = ownFlags(path);
  const names = Object.keys(flags).filter((name) => flags[name]?.isRequired === true && !given.has(name));
  return names.sort().flatMap((name) => spellings(name, flags[name], typed));
}

function spellings(name: string, flag: Flag<unknown> | undefined, typed: string): readonly string[] {
  const letter = flag === undefined || flag.letter === '' ? [] : [`-${flag.letter}`];
  return [`--${name}`, ...letter].filter((one) => one.startsWith(typed)).map((one) => `${one}\t${flag?.summary}`);
}

/** Returns the commands or arguments that may follow. */
function argumentsOf(root: Command<unknown>, path: Path<unknown>, { args, given }: ParsedFlags, typed: string): Answer {
  const command = commandOf(path);
  if (command.action === 'help') {
    const topic = findCommand(root, args);
    return { lines: topic.ok ? subcommands(commandOf(topic.value.path), typed) : [], directive: 'words' };
  }
  const isFirst = args.length === 0 && !Object.keys(command.flags).some((name) => given.has(name));
  const commands = isFirst ? subcommands(command, typed) : [];
  const lines = [...commands, ...requiredFlags(path, given, typed)];
  const words = command.arguments?.words ?? null;
  if (words !== null) {
    const fitting = args.length === 0 ? words.filter((word) => word.startsWith(typed)) : [];
    return { lines: [...lines, ...fitting], directive: args.length === 0 ? 'words' : 'files' };
  }
  return { lines, directive: isFirst && command.commands.length > 0 ? 'words' : 'files' };
}

function subcommands(command: Command<unknown>, typed: string): readonly string[] {
  const fitting = sortedCommands(command).filter((one) => nameOf(one).startsWith(typed));
  return fitting.map((one) => `${nameOf(one)}\t${one.summary}`);
}
