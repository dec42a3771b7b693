/** The help pages of etcdutl and of etcd's proxies, laid out as cobra does by default. */
import { goQuote } from '../go/quote.ts';
import {
  commandOf,
  helpFlag,
  inheritedFlags,
  nameOf,
  ownFlags,
  type Path,
  pathText,
  sortedCommands,
  usageLine,
} from './command.ts';
import type { Flag, FlagTable } from './flags.ts';

/** The width of the column of commands. Longer names widen it. */
const nameColumn = 11;

/** Returns the help page of a command. */
export function usageText(path: Path<unknown>): string {
  const command = commandOf(path);
  const hasCommands = command.commands.length > 0;
  const width = Math.max(nameColumn, ...command.commands.map((one) => nameOf(one).length));
  const inherited = inheritedFlags(path);
  const lines = ['Usage:'];
  if (command.action !== null) lines.push(`  ${usageLine(path)}`);
  if (hasCommands) {
    lines.push(`  ${pathText(path)} [command]`, '', 'Available Commands:');
    for (const one of sortedCommands(command)) lines.push(`  ${nameOf(one).padEnd(width)} ${one.summary}`);
  }
  lines.push('', 'Flags:', ...flagLines({ ...ownFlags(path), ...helpFlag(path) }));
  if (Object.keys(inherited).length > 0) lines.push('', 'Global Flags:', ...flagLines(inherited));
  if (hasCommands) lines.push('', `Use "${pathText(path)} [command] --help" for more information about a command.`);
  return `${lines.join('\n')}\n`;
}

export function flagLines(flags: FlagTable): readonly string[] {
  const rows = Object.entries(flags)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, flag]) => {
      const letter = flag.letter === '' ? '    ' : `-${flag.letter}, `;
      return { start: `  ${letter}--${name}${valueName(flag)}`, end: flag.summary + defaultText(flag) };
    });
  const width = Math.max(...rows.map(({ start }) => start.length));
  return rows.map(({ start, end }) => `${start.padEnd(width)}   ${end}`);
}

function valueName({ type }: Flag<unknown>): string {
  if (type === 'bool') return '';
  return type === 'stringSlice' ? ' strings' : ` ${type.replace('64', '')}`;
}

function defaultText(flag: Flag<unknown>): string {
  const shown = flag.show(flag.initial);
  if (['', '0', '0s', 'false', '[]'].includes(shown)) return '';
  return ` (default ${flag.type === 'string' ? goQuote(shown) : shown})`;
}
