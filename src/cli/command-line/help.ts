/** Generates the texts of `clusterctl help` from the declarations of commands and flags. Pure. */

import type { Kind } from '../completion/wanted.ts';
import type { Command, HelpSection } from './command.ts';
import { type Flag, type Flags, flagGroups } from './flags.ts';

const columnsMax = 80;
/** A longer term gets its description on the next line. */
const termLengthMax = 29;

type NamedCommands = readonly (readonly [string, Command])[];

/**
 * The commands that the overview describes, by job. It only names the others, in order to fit a screen of 80 by 24. `guide` is a page in
 * docs/guides, which `clusterctl help` prints by that name.
 */
const jobs = [
  { title: 'Run processes', guide: 'run-a-procfile', names: ['init', 'start', 'stop', 'status', 'logs', 'test'] },
  {
    title: 'Watch and break a cluster',
    guide: 'watch-an-election',
    names: ['tour', 'fault', 'wait', 'timeline', 'etcdctl'],
  },
  { title: 'Find bugs', guide: 'etcd-in-ci', names: ['chaos init', 'chaos explore', 'chaos run', 'chaos watch'] },
] as const;

export const guides: readonly string[] = jobs.map(({ guide }) => guide);

/** A guide's Markdown without the targets of its links, which a terminal cannot follow. */
export function guideText(markdown: string): string {
  return markdown.replace(/\[([^[\]]+)\]\([^)]+\)/g, '$1');
}

/** `commands` includes subcommands, under names such as `chaos run`. */
export function overview(commands: NamedCommands): string {
  const described: readonly string[] = jobs.flatMap(({ names }) => names);
  const terms = commandRows(described.flatMap((name) => commands.filter(([other]) => other === name)));
  // `[NAME|FILE]` would widen the column until summaries wrap, so only the first alternative is shown.
  const rows = rowLines(terms.map(([term, summary]) => [term.replace(/\|\w+/g, ''), summary]));
  const sections = jobs.flatMap(({ title, guide, names }) => [
    `${title} (guide: clusterctl help ${guide}):`,
    ...rows.slice(described.indexOf(names[0])).slice(0, names.length),
  ]);
  const others = commands.flatMap(([name]) => (described.includes(name) || name.includes(' ') ? [] : name));
  return `Usage: clusterctl COMMAND [names] [flags]
Runs a Procfile or an etcd cluster, injects faults, and searches for bugs.
${[...sections, ...wrap(`Also ${others.join(', ')}`, columnsMax)].join('\n')}
Try clusterctl start --members 3. More: clusterctl help COMMAND, help variables
`;
}

/** `name` is what users type, such as `chaos run`. */
export function commandHelp(name: string, command: Command, subcommands: NamedCommands = []): string {
  const { usage = '', summary, details, sections = [], example, operands: [first] = [] } = command;
  const flags = listedFlags(command.flags).length === 0 ? '' : '[flags]';
  // Flags after the user's own command belong to that command.
  const rest = command.isVerbatim?.('') === true ? [flags, usage] : [usage, flags];
  const choices = first?.type === 'words' && usage.startsWith('WORD') ? `WORD: ${first.words.join(', ')}` : undefined;
  return helpPage(
    [name, ...rest].filter((part) => part !== '').join(' '),
    [`${summary}.`, details, choices, example && `Example: ${example}`],
    [{ title: 'Commands', rows: commandRows(subcommands) }, ...sections, ...flagSections(command.flags)],
  );
}

/** Lays out one page. Missing paragraphs and sections without rows are left out. */
export function helpPage(
  usage: string,
  paragraphs: readonly (string | undefined)[],
  sections: readonly HelpSection[],
): string {
  const head = [`Usage: clusterctl ${usage}`, ...paragraphs.filter((text) => text !== undefined)];
  return `${[head.join('\n'), ...sections.filter(({ rows }) => rows.length > 0).map(sectionText)].join('\n\n')}\n`;
}

export function sectionText({ title, rows }: HelpSection): string {
  return [`${title}:`, ...rowLines(rows)].join('\n');
}

/** Returns the flags that help and completion offer, each with the spelling to offer. */
export function listedFlags(flags: Flags): (readonly [string, Flag<unknown>])[] {
  return Object.entries(flags).flatMap(([name, flag]) =>
    flag.isUnlisted === true ? [] : [[flag.spelling ?? name, flag] as const],
  );
}

function commandRows(commands: NamedCommands): HelpSection['rows'] {
  return commands.map(([name, { usage = '', summary }]) => [`${name} ${usage}`.trimEnd(), summary]);
}

function flagSections(flags: Flags): readonly HelpSection[] {
  return [undefined, ...flagGroups].map((group) => ({
    title: group ?? 'Flags',
    rows: listedFlags(flags)
      .filter(([, flag]) => flag.group === group)
      .map(([spelling, flag]) => flagRow(spelling, flag, flags)),
  }));
}

function flagRow(spelling: string, flag: Flag<unknown>, all: Flags): readonly [string, string] {
  const { summary, value, valueName = nameOfValue(value), standsAlone, aliases = [], localAliases = [] } = flag;
  const taken = Object.values(all).flatMap((other) => other.localAliases ?? []);
  const short = [...localAliases, ...aliases.filter((alias) => !taken.includes(alias))].find(
    ({ length }) => length === 1,
  );
  const optionalValue = isChoice(value) ? `[=${valueName}]` : '';
  return [
    `${short === undefined ? '    ' : `-${short}, `}--${spelling}${standsAlone ? optionalValue : ` ${valueName}`}`,
    isChoice(value) ? `${summary}: ${value.words.join(', ')}` : summary,
  ];
}

/** Whether the flag accepts only the listed values. Numbers are only examples. */
function isChoice(kind: Kind): kind is Extract<Kind, { readonly type: 'words' }> {
  return kind.type === 'words' && kind.words.every((word) => !/^\d+$/.test(word));
}

/** The default placeholder. A choice is followed by its words. */
function nameOfValue({ type }: Kind): string {
  if (type === 'files') return 'FILE';
  if (type === 'folders') return 'DIR';
  return type === 'words' || type === 'wordsOrFiles' ? 'NAME' : 'TEXT';
}

function rowLines(rows: HelpSection['rows']): readonly string[] {
  const width = Math.max(0, ...rows.map(([term]) => term.length).filter((length) => length <= termLengthMax));
  return rows.flatMap(([term, description]) => {
    const lines = [...(term.length > width ? [''] : []), ...wrap(description, columnsMax - width - 4)];
    return lines.map((line, index) => `  ${(index === 0 ? term : '').padEnd(width)}  ${line}`.trimEnd());
  });
}

/** Wraps text at spaces. */
function wrap(text: string, columns: number): readonly string[] {
  return text.match(new RegExp(`\\S.{0,${columns - 1}}(?= |$)|\\S+`, 'g')) ?? [];
}
