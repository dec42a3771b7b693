/** Decides what a command line asks of a program built on cobra: to run a command, to show help, or nothing, because it is wrong. Pure. */
import { goQuote } from '../../../base/go/quote.ts';
import {
  type ArgumentRule,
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

export type Order<A> =
  | { readonly type: 'run'; readonly action: A; readonly path: Path<A>; readonly parsed: ParsedFlags }
  | { readonly type: 'help'; readonly path: Path<A> }
  /** The help was asked about something that does not exist. */
  | { readonly type: 'unknownTopic'; readonly message: string }
  | { readonly type: 'unknownCommand'; readonly message: string }
  /** Flags or arguments of the command are wrong. */
  | { readonly type: 'refused'; readonly message: string; readonly path: Path<A> };

export function interpret<A>(root: Command<A>, words: readonly string[]): Order<A> {
  const found = findCommand(root, words);
  if (!found.ok) return { type: 'unknownCommand', message: found.error };
  const { path } = found.value;
  const command = commandOf(path);
  const flags = flagsOf(path);
  const parsed = parseFlags(flags, found.value.words);
  if (!parsed.ok) return { type: 'refused', message: parsed.error, path };

  const { values, given, args } = parsed.value;
  if (values['help'] === true || command.action === null) return { type: 'help', path };
  if (command.action === 'help') return helpOn(root, args);
  const problem = argumentProblem(command.arguments, args, path) ?? missingFlags(flags, given);
  if (problem !== null) return { type: 'refused', message: problem, path };
  return { type: 'run', action: command.action, path, parsed: parsed.value };
}

/** Returns every flag that a command accepts. */
export function flagsOf(path: Path<unknown>): FlagTable {
  return { ...inheritedFlags(path), ...ownFlags(path), ...helpFlag(path) };
}

function helpOn<A>(root: Command<A>, words: readonly string[]): Order<A> {
  const topic = findCommand(root, words);
  if (topic.ok) return { type: 'help', path: topic.value.path };
  const shown = words.map((word) => (/[`\p{Cc}]/u.test(word) ? goQuote(word) : `\`${word}\``));
  return { type: 'unknownTopic', message: `Unknown help topic [${shown.join(' ')}]` };
}

function argumentProblem(rule: ArgumentRule | null, args: readonly string[], path: Path<unknown>): string | null {
  if (rule === null) return null;
  if (args.length !== rule.count) return `accepts ${rule.count} arg(s), received ${args.length}`;
  const wrong = rule.words === null ? undefined : args.find((word) => rule.words?.includes(word) === false);
  return wrong === undefined ? null : `invalid argument ${goQuote(wrong)} for ${goQuote(pathText(path))}`;
}

function missingFlags(flags: FlagTable, given: ReadonlySet<string>): string | null {
  const missing = Object.keys(flags).filter((name) => flags[name]?.isRequired === true && !given.has(name));
  return missing.length === 0 ? null : `required flag(s) "${missing.sort().join('", "')}" not set`;
}
