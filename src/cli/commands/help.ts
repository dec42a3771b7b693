/** `clusterctl help` and `--help` print the overview, or the help of one command. */

import { defineCommand, listAllCommands, listCommands, loadCommand, namesIn } from '../command.ts';
import { commandHelp, overview, sectionText } from '../help.ts';
import { print } from '../output.ts';
import { variableSections } from '../variable-table.ts';

export const command = defineCommand({
  summary: 'Print help',
  usage: '[COMMAND]',
  flags: {},
  complete: (words, _, commands) => ({
    type: 'candidates',
    candidates: words.length > 0 ? [] : namesIn(commands).map((word) => ({ word, summary: '' })),
  }),
  async run({ words: [name = '', word = ''], commands }) {
    if (name === 'variables') return print(`${variableSections.map(sectionText).join('\n\n')}\n`);
    const named = await loadCommand(commands, name);
    if (named === null) return print(overview(await listAllCommands(commands)));
    const subcommands = (await named.subcommands?.()) ?? {};
    const subcommand = await loadCommand(subcommands, word);
    if (subcommand !== null) return print(commandHelp(`${name} ${word}`, subcommand));
    return print(named.helpFor?.(word) ?? commandHelp(name, named, await listCommands(subcommands)));
  },
});
