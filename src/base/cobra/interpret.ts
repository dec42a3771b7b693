/** Decides what a command line asks of a program built on cobra: to run a command, to show help, or nothing, because it is wrong. Pure. */
import { goQuote } from '../go/quote.ts';
import { err, ok, type Result } from '../result.ts';
import {
  type Command,
  commandOf,
  findCommand,
  helpFlag,
  inheritedFlags,
  ownFlags,
  type Path,
  pathText,
} from './command.ts';
import type { FlagTable } from './flags.ts';
import { type ParsedFlags, parseFlags } from './parse-flags.ts';

export type Invocation<A> =
  | { readonly type: 'run'; readonly action: A; readonly path: Path<A>; readonly parsed: ParsedFlags }
  | { readonly type: 'help'; readonly path: Path<A> }
  /** The help was asked about something that does not exist. */
  | { readonly type: 'unknownTopic'; readonly message: string }
  | { readonly type: 'unknownCommand'; readonly message: string }
  /** Flags or arguments of the command are wrong. */
  | { readonly type: 'refused'; readonly message: string; readonly path: Path<A> };

export function interpret<A>(root: Command<A>, words: readonly string[]): Invocation<A> {
  const found = findCommand(root, words);
  if (!found.ok) return { type: 'unknownCommand', message: found.error };
  const { path } = found.value;
  const command = commandOf(path);
  const parsed = parseFlags(flagsOf(path), found.value.words);
  if (!parsed.ok) return { type: 'refused', message: parsed.error, path };

  const { values, args } = parsed.value;
  if (values['help'] === true || command.action === null) return { type: 'help', path };
  if (command.action === 'help') return helpOn(root, args);
  const checked = checkCall(path, parsed.value);
  if (!checked.ok) return { type: 'refused', message: checked.error, path };
  return { type: 'run', action: command.action, path, parsed: parsed.value };
}

/** Returns every flag that a command accepts. */
export function flagsOf(path: Path<unknown>): FlagTable {
  return { ...inheritedFlags(path), ...ownFlags(path), ...helpFlag(path) };
}

function helpOn<A>(root: Command<A>, words: readonly string[]): Invocation<A> {
  const topic = findCommand(root, words);
  if (topic.ok) return { type: 'help', path: topic.value.path };
  const shown = words.map((word) => (/[`\p{Cc}]/u.test(word) ? goQuote(word) : `\`${word}\``));
  return { type: 'unknownTopic', message: `Unknown help topic [${shown.join(' ')}]` };
}

/** Checks that a command has the arguments and flags that it requires. */
function checkCall(path: Path<unknown>, { args, given }: ParsedFlags): Result<void, string> {
  const { count, words } = commandOf(path).arguments ?? { count: args.length, words: null };
  if (args.length !== count) return err(`accepts ${count} arg(s), received ${args.length}`);
  const wrong = args.find((word) => words?.includes(word) === false);
  if (wrong !== undefined) return err(`invalid argument ${goQuote(wrong)} for ${goQuote(pathText(path))}`);
  const flags = flagsOf(path);
  const missing = Object.keys(flags).filter((name) => flags[name]?.isRequired === true && !given.has(name));
  return missing.length === 0 ? ok(undefined) : err(`required flag(s) "${missing.sort().join('", "')}" not set`);
}
