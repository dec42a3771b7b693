/** Writes the texts of `clusterctl help` from what the commands declare. Pure. */
import type { Command } from './command.ts';
import type { Kind } from './completion/wanted.ts';
import type { Flag, Flags } from './flags.ts';

const columnsMax = 80;
const columnOfSummary = 32;
/** So many commands get a line of their own, so that the overview fits a screen of 80 by 24. */
const describedMax = 16;

/** Returns the overview of these commands. */
export function overview(commands: readonly (readonly [string, Command])[]): string {
  const lines = commands
    .slice(0, describedMax)
    .map(([name, { usage = '', summary }]) => `  ${`${name} ${usage}`.padEnd(21)}${summary}`);
  const others = commands.slice(describedMax).map(([name]) => name);
  return `Usage: clusterctl [flags] COMMAND [names] [flags]
Runs the processes of a Procfile, or a whole etcd cluster, in one terminal.
Commands (clusterctl help COMMAND shows the flags of one)
${[...lines, ...wrapped(`Also ${others.join(', ')}`).map((line) => `  ${line}`)].join('\n')}
Common flags: -f FILE (another Procfile), -m web=2 (two instances of web),
  --members 3 (an etcd cluster, without a Procfile), --etcd PATH (a real etcd)
Example: clusterctl start --members 3     New to etcd? clusterctl tour
`;
}

/** Returns the help of one command. `name` is what people type, such as `chaos run`. */
export function commandHelp(name: string, command: Command): string {
  if (command.help !== undefined) return command.help;
  const { usage = '', summary, example, operands: [first] = [] } = command;
  const listed = listedFlags(command.flags);
  const flags = listed.length === 0 ? '' : '[flags]';
  // Flags after the user's own command belong to that command.
  const rest = command.isVerbatim?.('') === true ? [flags, usage] : [usage, flags];
  return [
    ['Usage: clusterctl', name, ...rest].filter((part) => part !== '').join(' '),
    `${summary}.`,
    ...(first?.type === 'words' && usage.startsWith('WORD') ? [`WORD: ${first.words.join(', ')}`] : []),
    ...listed.map(([spelling, flag]) => flagLine(spelling, flag, command.flags)),
    ...(example === undefined ? [] : [`Example: ${example}`]),
    '',
  ].join('\n');
}

/** Returns the flags that help and completion offer, each with the spelling to offer. */
export function listedFlags(flags: Flags): (readonly [string, Flag<unknown>])[] {
  return Object.entries(flags).flatMap(([name, flag]) =>
    flag.isUnlisted === true ? [] : [[flag.spelling ?? name, flag] as const],
  );
}

function flagLine(
  spelling: string,
  { summary, value, standsAlone, aliases = [], localAliases = [] }: Flag<unknown>,
  all: Flags,
): string {
  const taken = Object.values(all).flatMap((flag) => flag.localAliases ?? []);
  const short = [...localAliases, ...aliases.filter((one) => !taken.includes(one))].find((one) => one.length === 1);
  const text = `  ${short === undefined ? '    ' : `-${short}, `}--${spelling}${standsAlone ? '' : ` ${valueWord(value)}`}`;
  const line = `${text.padEnd(columnOfSummary)}${summary}`;
  if (standsAlone || !isChoice(value)) return line;
  const choices = value.words.join(', ');
  const fits = line.length + choices.length + 2 <= columnsMax;
  return `${line}:${fits ? ' ' : `\n${' '.repeat(columnOfSummary)}`}${choices}`;
}

/** Whether the words are all that is allowed. Numbers are only examples. */
function isChoice(kind: Kind): kind is Extract<Kind, { readonly type: 'words' }> {
  return kind.type === 'words' && kind.words.every((word) => !/^\d+$/.test(word));
}

function valueWord(kind: Kind): string {
  if (kind.type === 'files') return 'FILE';
  if (kind.type === 'folders') return 'DIR';
  if (kind.type !== 'words') return 'VALUE';
  return isChoice(kind) ? 'WHICH' : 'N';
}

/** Breaks a text at blanks into lines that fit after an indent of two. */
function wrapped(text: string): string[] {
  return text.match(new RegExp(`\\S.{0,${columnsMax - 3}}(?= |$)`, 'g')) ?? [];
}
