/** Finds out what a shell wants completed: which kind of word, judging by what stands before the cursor. */
import { type CommandLine, findFlag, parseArguments } from '../command-line/arguments.ts';
import { type CommandTable, listCommands } from '../command-line/command.ts';
import { listedFlags } from '../command-line/help.ts';
import { commonFlags, projectFlags } from '../command-line/shared-flags.ts';
import { type Candidate, files, type Kind, type Wanted } from './wanted.ts';

export interface CompletionRequest {
  readonly wanted: Wanted;
  /** The values of the flags typed so far, keyed by their long names. */
  readonly given: CommandLine['given'];
}

const beforeCommand = { procfile: projectFlags.procfile, basedir: projectFlags.basedir, version: commonFlags.version };

/** `typed` are the words between the program's name and `current`, the one that is being typed. Resolves to null if they make no sense. */
export async function whatIsWanted(
  table: CommandTable,
  typed: readonly string[],
  current: string,
): Promise<CompletionRequest | null> {
  const takesFlags = !typed.includes('--');
  const before = await parseArguments(table, typed.slice(0, -1));
  if (before.ok && takesFlags && !isVerbatim(before.value)) {
    const last = await flagAfter(table, before.value, typed.at(-1) ?? '');
    if (last !== null && last.text === undefined) return { wanted: kind(last.flag.value), given: before.value.given };
  }
  const parsed = await parseArguments(table, typed);
  if (!parsed.ok) return null;
  const line = parsed.value;
  const own = isVerbatim(line) ? kind(files) : line.command?.complete?.(line.words, current, table);
  const isFlag = takesFlags && current.startsWith('-');
  return {
    wanted: own ?? (await (isFlag ? flagOrValue(table, line, current) : nextWord(table, line))),
    given: line.given,
  };
}

function isVerbatim({ command, words: [first] }: CommandLine): boolean {
  return first !== undefined && command?.isVerbatim?.(first) === true;
}

function flagAfter(table: CommandTable, { path, command, words }: CommandLine, word: string) {
  return /^-./.test(word) ? findFlag(table, command, path.length === 0 ? null : words, word) : null;
}

async function nextWord(table: CommandTable, { path, command, words }: CommandLine): Promise<Wanted> {
  const below = path.length === 0 ? table : await command?.subcommands?.();
  if (below !== undefined && words.length === 0)
    return candidates((await listCommands(below)).map(([word, { summary }]) => ({ word, summary })));
  const operand = command?.operands?.[words.length] ?? command?.operands?.at(-1);
  return operand === undefined ? candidates([]) : kind(operand, '', words);
}

async function flagOrValue(table: CommandTable, line: CommandLine, current: string): Promise<Wanted> {
  const prefix = current.slice(0, current.indexOf('=') + 1);
  const flag = (await flagAfter(table, line, prefix))?.flag;
  if (flag !== undefined) {
    if (!flag.standsAlone || flag.value.type === 'words') return kind(flag.value, prefix);
    return candidates(['true', 'false'].map((word) => ({ word: prefix + word, summary: '' })));
  }
  const flags = { ...(line.path.length === 0 ? beforeCommand : line.command?.flags), help: commonFlags.help };
  return candidates(listedFlags(flags).map(([spelling, { summary }]) => ({ word: `--${spelling}`, summary })));
}

function kind(value: Kind, prefix = '', used: readonly string[] = []): Wanted {
  return { type: 'kind', kind: value, prefix, used };
}

function candidates(all: readonly Candidate[]): Wanted {
  return { type: 'candidates', candidates: all };
}
