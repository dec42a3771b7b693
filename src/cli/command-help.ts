/** Writes `clusterctl COMMAND --help` for the commands without a text in help.ts, from the catalogue. Pure. */
import { commandInfos, flagInfos, type Kind } from './catalogue.ts';
import { syntax } from './syntax.ts';

const columnsMax = 80;
const columnOfSummary = 32;

type FlagName = keyof typeof flagInfos;

/** Returns the help of a command, or null if there is no such command. */
export function commandHelp(command: string): string | null {
  const info = Object.hasOwn(commandInfos, command) ? commandInfos[command] : undefined;
  if (info === undefined) return null;
  const operands = info.usage === undefined ? info.operands.map(operandText) : [info.usage];
  const flags = info.flags.length === 0 ? [] : ['[flags]'];
  // Flags after the user's own command belong to that command.
  const rest = syntax.isVerbatim(command, '') ? [...flags, ...operands] : [...operands, ...flags];
  const words = info.operands.flatMap((kind) => (kind.type === 'words' && kind.words.length > 3 ? [kind.words] : []));
  return [
    `Usage: ${['clusterctl', command, ...rest].join(' ')}`,
    `${info.summary}.`,
    ...words.map((all) => `WORD: ${all.join(', ')}`),
    ...info.flags.map((flag) => flagLine(command, flag)),
    ...(info.example === undefined ? [] : [`Example: ${info.example}`]),
    '',
  ].join('\n');
}

function operandText(kind: Kind): string {
  switch (kind.type) {
    case 'words':
      return kind.words.length > 3 ? 'WORD' : kind.words.join('|');
    case 'entries':
    case 'processes':
      return '[NAME…]';
    case 'files':
      return '[FILE…]';
    case 'folders':
      return 'DIR';
    default:
      return '…';
  }
}

function flagLine(command: string, flag: FlagName): string {
  const { summary, value, spelling = flag } = flagInfos[flag];
  const short = shortOf(command, flag);
  const isSwitch = syntax.flags[flag].standsAlone || spelling.includes('=');
  const text = `  ${short === null ? '    ' : `-${short}, `}--${spelling}${isSwitch ? '' : ` ${valueWord(value)}`}`;
  const line = `${text.padEnd(columnOfSummary)}${summary}`;
  if (isSwitch || !isChoice(value)) return line;
  const choices = value.words.join(', ');
  const fits = line.length + choices.length + 2 <= columnsMax;
  return `${line}:${fits ? ' ' : `\n${' '.repeat(columnOfSummary)}`}${choices}`;
}

function shortOf(command: string, flag: FlagName): string | null {
  const names = { ...syntax.aliases, ...syntax.aliasesAfterCommand(command) };
  return Object.entries(names).find(([name, of]) => name.length === 1 && of === flag)?.[0] ?? null;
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
