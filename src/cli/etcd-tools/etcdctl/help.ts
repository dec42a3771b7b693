/** The help pages of etcdctl, in the layout of 3.6. Pure. */

import {
  type Command,
  commandOf,
  helpFlag,
  inheritedFlags,
  nameOf,
  ownFlags,
  type Path,
  sortedCommands,
  usageLine,
} from '../../../base/cobra/command.ts';
import type { FlagTable } from '../../../base/cobra/flags.ts';
import { goQuote } from '../../../base/go/quote.ts';
import type { Release } from '../../../etcd/releases.ts';

const tabWidth = 8;

/** Returns the help page of a command. */
export function helpText(path: Path<unknown>, release: Release): string {
  const command = commandOf(path);
  const isProgram = path.length === 1;
  const name = isProgram ? nameOf(command) : path.slice(1).map(nameOf).join(' ');
  const hasCommands = command.commands.length > 0;
  const sections = [
    section('NAME', `${name} - ${command.summary}`),
    section('USAGE', usageLine(path)),
    isProgram ? section('VERSION', release.version) : '',
    hasCommands ? section('API VERSION', release.name) : '',
    command.examples === '' ? '' : section('Examples', command.examples),
    hasCommands ? section('COMMANDS', commandLines(command, '').join('\n')) : '',
    command.description === '' ? '' : section('DESCRIPTION', command.description),
    flagSection('OPTIONS', { ...ownFlags(path), ...helpFlag(path) }),
    flagSection('GLOBAL OPTIONS', inheritedFlags(path)),
  ];
  return alignColumns(`${sections.filter((text) => text !== '').join('\n')}\n`);
}

function section(title: string, text: string): string {
  return `${title}:\n${text.replace(/^/gm, '  ')}\n`;
}

/** Returns a line for each command that can run, with the words that lead to it. */
function commandLines(parent: Command<unknown>, before: string): readonly string[] {
  return sortedCommands(parent).flatMap((command) => {
    const words = before + nameOf(command);
    const own = command.action === null ? [] : [`${words}\t${command.summary}`];
    return [...own, ...commandLines(command, `${words} `)];
  });
}

function flagSection(title: string, flags: FlagTable): string {
  const names = Object.keys(flags).sort();
  if (names.length === 0) return '';
  const lines = names.map((name) => {
    const flag = flags[name];
    if (flag === undefined) return '';
    const letter = flag.letter === '' ? '    ' : `-${flag.letter}, `;
    const shown = flag.show(flag.initial);
    const initial = `=${flag.type === 'string' ? goQuote(shown) : shown}`;
    return `${letter}--${name}${flag.type === 'bool' ? `[${initial}]` : initial}\t${flag.summary}`;
  });
  return section(title, lines.join('\n'));
}

/** Adds tabs, so that what follows the tab begins in the same column in consecutive lines. No line has more than one tab. */
function alignColumns(text: string): string {
  const stopsIn = (cell: string): number => Math.floor([...cell].length / tabWidth);
  const firstCells = /^(.*)\t/gm;
  return text.replace(/(?:^.*\t.*\n)+/gm, (block) => {
    const stops = Math.max(...Array.from(block.matchAll(firstCells), ([, cell = '']) => stopsIn(cell)));
    return block.replace(firstCells, (_, cell: string) => cell + '\t'.repeat(stops + 1 - stopsIn(cell)));
  });
}
