/**
 * Parses the command line: a command, words, and flags before or after the command in Go's spelling (one dash or two).
 *
 * Only the command that is named gets loaded. A flag that neither that command nor the shared groups know loads all other commands, to tell the flag of
 * another command (a warning) from a typing mistake (an error).
 */
import { isDeepStrictEqual } from 'node:util';
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { repeatedFlagHint } from '../../base/notices/repeated-flag.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { editDistance, suggest } from '../../base/text/suggest.ts';
import { type Command, type CommandTable, listAllCommands, loadCommand } from './command.ts';
import type { Flag, Flags, Values } from './flags.ts';
import { commonFlags, runFlags, screenFlags } from './shared-flags.ts';

export interface CommandLine {
  /** The words that name the command, such as `chaos` and `run`. Empty if there is no word at all. */
  readonly path: readonly string[];
  /** Null if there is no command of that name. */
  readonly command: Command | null;
  readonly words: readonly string[];
  /** The values of the flags that were given, keyed by their long names. Flags of other commands are included. */
  readonly given: ReadonlyMap<string, unknown>;
  /** How these flags were typed, such as `-f`. */
  readonly typed: ReadonlyMap<string, string>;
  /** The long names of the flags for which a later value has replaced a different value. */
  readonly overridden: ReadonlySet<string>;
}

/** The flag that a word such as `-x`, `--x=text` or `--no-x` stands for. */
export interface FoundFlag {
  readonly name: string;
  readonly flag: Flag<unknown>;
  /** The value that the word itself gives. Undefined if the next word is the value. */
  readonly text: string | undefined;
}

type NamedFlags = readonly (readonly [string, Flag<unknown>])[];

const sharedFlags: NamedFlags = Object.entries({ ...commonFlags, ...runFlags, ...screenFlags });

/** goreman's flags stand before the command, so there these letters mean what they mean to goreman. */
const goremanSpellings = new Map([
  ['p', 'rpc-port'],
  ['f', 'procfile'],
]);

/** Parses the words after the program's name. The error is a sentence for the user. */
export async function parseArguments(
  table: CommandTable,
  argv: readonly string[],
): Promise<Result<CommandLine, string>> {
  const { path, command } = await findCommand(table, argv);
  const given = new Map<string, unknown>();
  const typed = new Map<string, string>();
  const overridden = new Set<string>();
  const words: string[] = [];
  const rest = [...argv];
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    if (!isFlag(word)) {
      words.push(word);
      if (words.length === path.length + 1 && command?.isVerbatim?.(word) === true) break;
      continue;
    }
    const ambiguity = ambiguousColorFlag(path, word, rest[0]);
    if (ambiguity !== null) return err(ambiguity);
    const found = await findFlag(table, command, words.length === 0 ? null : words.slice(path.length), word);
    const [dashed = word] = word.split('=');
    if (found === null && words.length > 0 && command?.ownsFlag !== undefined) words.push(word);
    else if (found === null) return err(unknownFlag(command, dashed));
    else {
      const text = found.text ?? rest.shift();
      if (text === undefined) return err(`flag ${dashed} needs a value`);
      const earlier = found.flag.isRepeatable ? given.get(found.name) : undefined;
      const parsed = found.flag.parse(text, earlier ?? found.flag.default);
      if (!parsed.ok) return err(`invalid value ${JSON.stringify(text)} for flag ${dashed}: ${parsed.error}`);
      const isReplacing = !found.flag.isRepeatable && given.has(found.name);
      if (isReplacing && !isDeepStrictEqual(given.get(found.name), parsed.value)) overridden.add(found.name);
      given.set(found.name, parsed.value);
      typed.set(found.name, dashed);
    }
  }
  return ok({ path, command, words: [...words, ...rest].slice(path.length), given, typed, overridden });
}

/**
 * Returns a qualifier for each flag on the command line that the command does not read, or that has lost a value.
 * `values` are the values of the command's own flags.
 */
export function flagWarnings(line: CommandLine, values: Values<Flags>): Qualifier[] {
  const { path, command, words, typed, overridden } = line;
  // Without its second word, such a command only reports the missing word.
  if (command === null || command.subcommands !== undefined) return [];
  const ignored = command.ignores?.(words, values);
  return [...typed].flatMap(([name, dashed]) => {
    if (ignored?.flags.includes(name)) return [qualifier('ignored-flag', `${dashed} has no effect on ${ignored.form}`)];
    const isRead = Object.hasOwn(command.flags, name) || Object.hasOwn(commonFlags, name);
    if (!isRead) return [qualifier('ignored-flag', `${dashed} has no effect on ${path.join(' ')}`)];
    return overridden.has(name) ? [repeatedFlagHint(dashed)] : [];
  });
}

/** Finds the command: the first word that is neither a flag nor the value of a flag, and the next such word if that word names a subcommand. */
async function findCommand(
  table: CommandTable,
  argv: readonly string[],
): Promise<Pick<CommandLine, 'path' | 'command'>> {
  const words = wordsIn(table, argv);
  const { value: name } = await words.next();
  if (name === undefined) return { path: [], command: null };
  const command = await loadCommand(table, name);
  if (command?.subcommands === undefined) return { path: [name], command };
  const { value: second = '' } = await words.next();
  const subcommand = await loadCommand(await command.subcommands(), second);
  return subcommand === null ? { path: [name], command } : { path: [name, second], command: subcommand };
}

async function* wordsIn(table: CommandTable, argv: readonly string[]): AsyncGenerator<string, undefined> {
  const rest = [...argv];
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    const found = isFlag(word) ? await findFlag(table, null, null, word) : null;
    if (!isFlag(word)) yield word;
    else if (found !== null && found.text === undefined) rest.shift();
  }
  yield* rest;
}

function isFlag(word: string): boolean {
  return word.length > 1 && word.startsWith('-');
}

/**
 * Resolves to the flag that `word` stands for, or to null if the flag is unknown or if the command parses the flag itself. `words` are the words between
 * the command and the flag; null means that the flag stands before the command.
 */
export async function findFlag(
  table: CommandTable,
  command: Command | null,
  words: readonly string[] | null,
  word: string,
): Promise<FoundFlag | null> {
  const [, written = '', text] = /^--?([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  if (words !== null && command?.ownsFlag?.(written, words) === true) return null;
  const spelling = (words === null ? goremanSpellings.get(written) : undefined) ?? written;
  const own = Object.entries(command?.flags ?? {});
  const local = own.flatMap(([name, flag]) =>
    flag.localAliases === undefined ? [] : [[name, { ...flag, aliases: flag.localAliases }] as const],
  );
  return lookUp([...local, ...own, ...sharedFlags], spelling, text) ?? lookUp(await allFlags(table), spelling, text);
}

/** Returns the first of the flags that has this spelling. */
function lookUp(flags: NamedFlags, spelling: string, text: string | undefined): FoundFlag | null {
  for (const [name, flag] of flags) {
    const spellings = spellingsOf(name, flag);
    if (spellings.includes(spelling)) return { name, flag, text: text ?? (flag.standsAlone ? 'true' : undefined) };
    if (flag.standsAlone && spellings.some((one) => `no-${one}` === spelling))
      return { name, flag, text: text ?? 'false' };
  }
  return null;
}

function spellingsOf(name: string, { isNameInternal = false, aliases = [] }: Flag<unknown>): readonly string[] {
  return isNameInternal ? aliases : [name, ...aliases];
}

async function allFlags(table: CommandTable): Promise<NamedFlags> {
  return [...sharedFlags, ...(await listAllCommands(table)).flatMap(([, { flags }]) => Object.entries(flags))];
}

/** Suggests only a flag of the command, and only if at least two thirds of the typed name is right. */
function unknownFlag(command: Command | null, dashed: string): string {
  const flags = command === null ? sharedFlags : Object.entries({ ...commonFlags, ...command.flags });
  const known = flags.flatMap(([name, flag]) => [...spellingsOf(name, flag), ...(flag.localAliases ?? [])]);
  const written = dashed.replace(/^--?/, '');
  const similar = known.filter((one) => one.length > 1 && 3 * editDistance(written, one, 1) <= written.length);
  const near = suggest(written, similar);
  return `unknown flag ${dashed}${near === null ? '' : `: did you mean --${near}?`}`;
}

/** `start -c NAME` means colours to foreman, an entry that may exit to overmind, and the formation to honcho. */
function ambiguousColorFlag(path: readonly string[], word: string, next: string | undefined): string | null {
  if (path[0] !== 'start' || word !== '-c' || next === undefined || next === 'start' || isFlag(next)) return null;
  return '-c before a name is ambiguous: write --color for colours, or -m web=2 for instances; any entry may exit without a flag';
}
